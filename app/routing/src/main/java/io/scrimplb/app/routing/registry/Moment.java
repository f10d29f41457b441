package io.scrimplb.app.routing.registry;

import java.time.Duration;
import java.time.Instant;

/**
 * The current time on both the monotonic clock and the wall clock. Deadlines use the monotonic clock. The wall clock is
 * only for timestamps that leave or enter this process.
 *
 * @param startedAt the wall-clock time at which the uptime was zero. To keep converted timestamps stable, it changes
 *     only when the system clock is set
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
