package io.scrimplb.app.platform.peers;

import java.util.function.LongSupplier;

/**
 * Detects that this process was paused, for example by a virtual machine migration. The other load balancers keep
 * running during a pause, so the local state is stale until it has been synchronized with them. Thread-safe.
 */
public final class PauseDetector {
    /** The shortest gap between {@code isStale()} calls that counts as a process pause. */
    public static final long PAUSE_MILLIS = 5_000;

    /**
     * How long to wait for the peers after a pause. On timeout, the load balancer carries on with its existing state.
     */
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

    /**
     * Returns whether the process was paused and has not yet caught up with its peers. Must be called at least every two
     * seconds, because a long gap between calls is taken to be a pause.
     */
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
     * Records that the local state was in sync with the peers at the given time. If the last pause had ended by then,
     * the state is no longer stale.
     */
    public synchronized void markCaughtUp(long timeMillis) {
        stale = isStale() && timeMillis < wokeAt;
    }
}
