package io.scrimplb.app.core.peers;

import java.util.function.LongSupplier;

/**
 * Detects that this process was paused, for example by a virtual machine migration. The other load balancers keep
 * running during a pause, so the local state is stale until it has been synchronized with them. Thread-safe.
 */
public final class PauseDetector {
    /** If this much time passes between two calls of {@code isStale}, the process is assumed to have been paused. */
    public static final long PAUSE_MILLIS = 5_000;

    /** If no peer responds within this time after a pause, the load balancer continues with its existing state. */
    static final long LONGEST_WAIT_MILLIS = 10_000;

    private final LongSupplier millis;
    private long calledAt;
    private long wokeAt;
    private boolean stale;

    /**
     * Creates a detector.
     *
     * @param millis a monotonic clock
     */
    public PauseDetector(LongSupplier millis) {
        this.millis = millis;
        this.calledAt = millis.getAsLong();
    }

    /** Returns whether the process was paused and has not yet caught up. Must be called at least once a second. */
    public synchronized boolean isStale() {
        long now = millis.getAsLong();
        if (now - calledAt >= PAUSE_MILLIS) {
            wokeAt = now;
            stale = true;
        }
        calledAt = now;
        stale &= now - wokeAt < LONGEST_WAIT_MILLIS;
        return stale;
    }

    /**
     * Records that the peers' changes up to {@code timeMillis} have been fetched. The local state stops being stale,
     * unless that time lies before the end of the last pause.
     */
    public synchronized void caughtUpTo(long timeMillis) {
        stale = isStale() && timeMillis < wokeAt;
    }
}
