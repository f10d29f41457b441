package io.scrimplb.app.routing.registry;

import java.time.Duration;
import java.time.Instant;

/**
 * A simultaneous reading of the monotonic clock and the wall clock. Deadlines use the monotonic clock. The wall clock
 * is only for timestamps exchanged with users or other processes.
 *
 * @param startedAt the wall-clock time of {@link Uptime#START}. It changes only when the system clock is set, so
 *     timestamps derived from it do not jitter
 */
record Moment(Uptime uptime, Instant wall, Instant startedAt) {
    boolean hasReached(Uptime deadline) {
        return !uptime.isBefore(deadline);
    }

    Instant toDate(Uptime time) {
        return startedAt.plus(time.sinceStart());
    }

    Uptime toUptime(Instant date) {
        return uptime.plus(Duration.between(wall, date));
    }
}
