package io.scrimplb.app.core.peers;

import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A hybrid logical clock (Kulkarni et al., 'Logical Physical Clocks', 2014) that timestamps changes to shared state. A
 * new timestamp is always later than every timestamp that the writer has seen. Thread-safe.
 *
 * <p>Wall clocks may disagree, so each load balancer tracks the offsets of its peers' clocks and uses the clock that is
 * furthest ahead. The offsets remain in use during a network partition. Changes made on opposite sides are therefore
 * still ordered correctly.
 *
 * <p>Load balancers report their own wall clock time to each other, without any offset. Otherwise a wrong time would
 * keep circulating after the faulty clock had been corrected.
 */
public final class HybridClock {
    private final InstantSource wall;
    private final LongSupplier nanoTime;

    /**
     * How far each peer's wall clock is ahead of the local monotonic clock, in milliseconds. Adding an offset to the
     * monotonic time gives the current time on that peer.
     */
    private final Map<String, Long> offsets = new ConcurrentHashMap<>();

    /**
     * Creates a clock.
     *
     * @param nanoTime a time source like {@link System#nanoTime}
     */
    public HybridClock(InstantSource wall, LongSupplier nanoTime) {
        this.wall = wall;
        this.nanoTime = nanoTime;
    }

    /**
     * Returns a timestamp for a new change, in epoch milliseconds. It is the time on whichever load balancer's clock is
     * furthest ahead, and always later than {@code knownMillis}.
     *
     * @param knownMillis the newest timestamp that the change has to override, or 0 if there is none
     */
    public long after(long knownMillis) {
        long monotonic = monotonicMillis();
        long fastest = wall.millis();
        for (long offset : offsets.values()) {
            fastest = Math.max(fastest, monotonic + offset);
        }
        return Math.max(fastest, knownMillis + 1);
    }

    /** Returns the unadjusted local wall clock time in epoch milliseconds. */
    long wallMillis() {
        return wall.millis();
    }

    /** Records the {@link #wallMillis} received from another load balancer. */
    void observe(String loadBalancer, long millis) {
        offsets.put(loadBalancer, millis - monotonicMillis());
    }

    void forget(String loadBalancer) {
        offsets.remove(loadBalancer);
    }

    private long monotonicMillis() {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong());
    }
}
