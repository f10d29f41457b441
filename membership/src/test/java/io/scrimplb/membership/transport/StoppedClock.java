package io.scrimplb.membership.transport;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** A clock for {@link MemberNetwork#open} on which no time limit runs out until a test advances it. Thread-safe. */
public final class StoppedClock implements LongSupplier {
    private final AtomicLong nanos = new AtomicLong();
    private final Map<String, Integer> readings = new ConcurrentHashMap<>();

    public void advance(Duration by) {
        nanos.addAndGet(by.toNanos());
    }

    /** Returns how often the threads with the given name have read this clock. */
    public int readingsBy(String thread) {
        return readings.getOrDefault(thread, 0);
    }

    @Override
    public long getAsLong() {
        long now = nanos.get();
        readings.merge(Thread.currentThread().getName(), 1, Integer::sum);
        return now;
    }
}
