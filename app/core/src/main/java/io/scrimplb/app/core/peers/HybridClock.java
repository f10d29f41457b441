package io.scrimplb.app.core.peers;

import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Gives timestamps to changes of shared state: a hybrid logical clock (Kulkarni et al., 'Logical Physical Clocks', 2014). Thread-safe.
 *
 * <p>A timestamp is later than all that the writer knew, whatever the clocks say. The physical part follows the fastest clock among the
 * load balancers, and keeps its pace in a partition. So changes on two sides keep their real order, also if one side's clock is slow.
 * Only raw clocks are compared, so a wrong one has no effect on new timestamps after it is corrected.
 */
public final class HybridClock {
    private final InstantSource wall;
    private final LongSupplier nanoTime;

    /** By load balancer: its clock minus the monotonic clock here, in ms. */
    private final Map<String, Long> offsets = new ConcurrentHashMap<>();

    /** @param nanoTime as {@link System#nanoTime} */
    public HybridClock(InstantSource wall, LongSupplier nanoTime) {
        this.wall = wall;
        this.nanoTime = nanoTime;
    }

    /**
     * The timestamp for a change, in ms since 1970.
     *
     * @param knownMillis the latest timestamp of what the change replaces or competes with; 0 for none
     */
    public long after(long knownMillis) {
        long monotonic = monotonicMillis();
        long fastest = wall.millis();
        for (long offset : offsets.values()) {
            fastest = Math.max(fastest, monotonic + offset);
        }
        return Math.max(fastest, knownMillis + 1);
    }

    /** The clock of this machine alone, in ms since 1970. */
    long wallMillis() {
        return wall.millis();
    }

    /** Another load balancer has sent its {@link #wallMillis}. */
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
