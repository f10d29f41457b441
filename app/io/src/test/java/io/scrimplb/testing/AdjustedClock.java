package io.scrimplb.testing;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.function.Supplier;

/** The clock of a machine that is ahead of another clock, or late. */
public final class AdjustedClock extends Clock {
    private final Clock right;
    private final Supplier<Duration> ahead;

    /** @param ahead negative if it is late; may change */
    public AdjustedClock(Clock right, Supplier<Duration> ahead) {
        this.right = right;
        this.ahead = ahead;
    }

    @Override
    public Instant instant() {
        return right.instant().plus(ahead.get());
    }

    @Override
    public ZoneId getZone() {
        return ZoneOffset.UTC;
    }

    @Override
    public Clock withZone(ZoneId zone) {
        return this;
    }
}
