package io.scrimplb.app.core.peers;

import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Creates timestamps for ordering changes, even when the load balancers' clocks disagree. This is a hybrid logical
 * clock (Kulkarni et al., 'Logical Physical Clocks', 2014). Thread-safe.
 *
 * <p>A new timestamp is later than all known ones, and follows the clock that is furthest ahead. For example, if a peer
 * is five seconds ahead, we add five seconds even while that peer is unreachable.
 *
 * <p>We tell peers only our unadjusted time. Otherwise, those five seconds could keep circulating after the wrong clock
 * has been fixed.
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
     * Returns a timestamp for a new change, in epoch milliseconds. If the load balancers' clocks disagree, the latest
     * time is used.
     *
     * @param knownMillis a timestamp that the result must exceed, or 0 for none
     */
    public long after(long knownMillis) {
        long monotonic = monotonicMillis();
        long fastest = wall.millis();
        for (long offset : offsets.values()) {
            fastest = Math.max(fastest, monotonic + offset);
        }
        return Math.max(fastest, knownMillis + 1);
    }

    /**
     * Returns the time from which new shared deadlines are counted, in epoch milliseconds. This is the median of all
     * known clocks, so a minority of wrong clocks has no effect. Of two middle values, the later one is used, so that a
     * slow clock cannot set a deadline that has already passed.
     */
    public long medianMillis() {
        List<Long> times = sortedMillis();
        return times.get(times.size() / 2);
    }

    /**
     * Returns the time against which shared deadlines are checked, in epoch milliseconds. This is also the median, but
     * of two middle values, the one nearer to the local clock is used. Only a majority can thus overrule the local clock.
     */
    public long nearestMedianMillis() {
        List<Long> times = sortedMillis();
        long earlier = times.get((times.size() - 1) / 2);
        long later = times.get(times.size() / 2);
        return Math.max(earlier, Math.min(wall.millis(), later));
    }

    /** Returns the time of the clock that is furthest behind. Use it to decide when expired state may be deleted. */
    public long earliestMillis() {
        return sortedMillis().get(0);
    }

    private List<Long> sortedMillis() {
        long monotonic = monotonicMillis();
        List<Long> times = new ArrayList<>();
        times.add(wall.millis());
        for (long offset : offsets.values()) {
            times.add(monotonic + offset);
        }
        Collections.sort(times);
        return times;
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
