package io.scrimplb.app.routing.registry;

import java.time.Duration;
import java.time.Instant;

/**
 * One reading of both clocks. Deadlines use the monotonic clock. The wall clock is only for dates that people or other
 * processes read or write.
 *
 * @param startedAt the date of {@link Uptime#START}. It changes only when the clock of the machine is set, so dates
 *     that are derived from it do not jitter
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
