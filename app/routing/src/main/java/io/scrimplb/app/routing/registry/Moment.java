package io.scrimplb.app.routing.registry;

import java.time.Duration;
import java.time.Instant;

/**
 * The current time on both the monotonic clock (the uptime) and the wall clock. Deadlines use the monotonic clock. The
 * wall clock is only for timestamps that leave or enter this process.
 *
 * @param startedAt the wall-clock time at which the uptime was zero, used to convert uptimes to dates. It is recomputed
 *     only after the system clock has been adjusted, so that repeated conversions give the same date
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
