package io.scrimplb.app.routing.registry;

import java.time.Duration;
import java.time.Instant;

/**
 * The current time on two clocks: monotonic uptime for deadlines, and wall-clock time for external timestamps.
 *
 * @param startedAt the wall-clock time at uptime zero. It changes only when the system clock is adjusted, so date
 *     conversions are repeatable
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
