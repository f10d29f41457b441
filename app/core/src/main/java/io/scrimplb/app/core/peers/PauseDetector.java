package io.scrimplb.app.core.peers;

import java.util.function.LongSupplier;

/**
 * Notices that this process was paused, as by a migration of its virtual machine. The other load balancers have gone on meanwhile, so what it
 * knows is stale until it has heard from them. Thread-safe.
 */
public final class PauseDetector {
    /** A gap of this length between two calls is a pause. */
    public static final long PAUSE_MILLIS = 5_000;

    /** If nobody answers for so long, the load balancer serves what it has. */
    static final long LONGEST_WAIT_MILLIS = 10_000;

    private final LongSupplier millis;
    private long calledAt;
    private long wokeAt;
    private boolean stale;

    /** @param millis a clock that only goes forward */
    public PauseDetector(LongSupplier millis) {
        this.millis = millis;
        this.calledAt = millis.getAsLong();
    }

    /** Whether it has been paused and has not caught up. Call it at least once a second. */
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

    /** The state is as new as this time of the clock. */
    public synchronized void caughtUpTo(long timeMillis) {
        stale = isStale() && timeMillis < wokeAt;
    }
}
