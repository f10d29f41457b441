package io.scrimplb.membership.transport;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** A clock for {@link MemberNetwork#open} on which no time limit runs out until a test advances it. Thread-safe. */
public final class StoppedClock implements LongSupplier {
    private final AtomicLong nanos = new AtomicLong();

    public void advance(Duration by) {
        nanos.addAndGet(by.toNanos());
    }

    @Override
    public long getAsLong() {
        return nanos.get();
    }
}
