package io.scrimplb.proxy.health;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Detects that an endpoint is stalled, meaning that requests are waiting and no responses are arriving. Event loops
 * report long waits and every response. New requests avoid a stalled endpoint where possible, and after a short delay
 * it is probed in the background.
 *
 * <p>A healthy endpoint also looks stalled if its only request is slow, but it answers the probe. (A single-worker
 * server answers once the slow request is done.) After a successful probe, stall detection is suspended for a period
 * that grows each time.
 *
 * <p>Thread-safe and lock-free. Times are {@link System#nanoTime()} values.
 */
public final class StallDetector {
    /** Minimum wait that counts as a stall. Most garbage collection pauses are shorter. */
    static final long LEAST_WAIT_NANOS = 100_000_000L;

    /**
     * A request must wait at least this many times the endpoint's typical response time before the endpoint counts as
     * stalled.
     */
    static final int USUAL_FACTOR = 4;

    /**
     * If an endpoint seems stalled but answers a probe, stall detection is suspended for a while. This is the length of
     * the first suspension.
     */
    static final long FIRST_TRUST_NANOS = 1_000_000_000L;

    static final long MAX_TRUST_NANOS = 60_000_000_000L;

    /** When the stall was detected, or 0 if the endpoint is responding. */
    private volatile long sinceNanos;

    /**
     * Whether a background task is already probing this stalled endpoint. Only one task may do so, so that probes do
     * not pile up at a busy endpoint.
     */
    private final AtomicBoolean watched = new AtomicBoolean();

    private volatile boolean broken;

    private volatile long trustNanos;
    private volatile long trustedUntilNanos;

    /** Returns whether requests have been waiting without any response arriving from the endpoint. */
    public boolean isStalled() {
        return sinceNanos != 0;
    }

    /** Returns whether the current stall began at or before {@code nanos}. */
    public boolean isStalledSince(long nanos) {
        long since = sinceNanos;
        return since != 0 && since - nanos <= 0;
    }

    /**
     * Records how long a request has been waiting for its response.
     *
     * @param usualNanos the endpoint's typical response time, or 0 if unknown
     * @return true if the endpoint is stalled and nobody is probing it yet. The caller must then have it probed until
     *     {@link #endWatch} returns true
     */
    public boolean waiting(long waitedNanos, long usualNanos, long nowNanos) {

        if (!isStalled()
                && !isTrusted(nowNanos)
                && waitedNanos >= Math.max(LEAST_WAIT_NANOS, USUAL_FACTOR * usualNanos)) {
            stallAt(nowNanos);
        }
        return beginWatch();
    }

    /** Records a response, which ends any stall. */
    public void answered() {
        broken = false;
        sinceNanos = 0;
    }

    /** Records a successful probe, which shows that the endpoint's requests are merely slow. */
    public void works(long nowNanos) {
        trustNanos = Math.min(MAX_TRUST_NANOS, Math.max(FIRST_TRUST_NANOS, 2 * trustNanos));
        trustedUntilNanos = nowNanos + trustNanos;
        answered();
    }

    /**
     * Records that the endpoint closed a connection without responding.
     *
     * @return whether the caller must have the endpoint probed, as for {@link #waiting}
     */
    public boolean reset(long nowNanos) {
        if (!isTrusted(nowNanos)) {
            broken = true;
            if (!isStalled()) {
                stallAt(nowNanos);
            }
        }
        return beginWatch();
    }

    /** Whether a connection was {@link #reset} since the last response. */
    public boolean isBroken() {
        return broken;
    }

    /**
     * Called by the task that probes a stalled endpoint when it wants to finish. Returns true if it may, or false if
     * the endpoint is still stalled and the task must continue.
     */
    public boolean endWatch() {
        watched.set(false);
        return !beginWatch();
    }

    private boolean beginWatch() {
        return isStalled() && !watched.get() && watched.compareAndSet(false, true);
    }

    private boolean isTrusted(long nowNanos) {
        return trustNanos != 0 && nowNanos - trustedUntilNanos < 0;
    }

    private void stallAt(long nowNanos) {
        sinceNanos = notZero(nowNanos);
    }

    /** Avoids the timestamp 0, which means "not stalled". */
    private static long notZero(long nanos) {
        return nanos == 0 ? 1 : nanos;
    }
}
