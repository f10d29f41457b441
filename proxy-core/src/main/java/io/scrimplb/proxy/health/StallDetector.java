package io.scrimplb.proxy.health;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Detects a stalled endpoint: one that has pending requests but sends no responses. A stalled endpoint is avoided where
 * possible, and is probed in the background after a short delay.
 *
 * <p>An endpoint that is working on one slow request also looks stalled, but it will answer the probe. Such a false
 * alarm is likely to recur, so detection is then suspended for a while. Each further false alarm lengthens the
 * suspension.
 *
 * <p>Thread-safe and lock-free. Times are {@link System#nanoTime()} values.
 */
public final class StallDetector {
    /**
     * A request must have waited at least this long before its endpoint counts as stalled. This keeps most garbage
     * collection pauses from being mistaken for stalls.
     */
    static final long MIN_WAIT_NANOS = 100_000_000L;

    /** Minimum wait that counts as a stall, as a multiple of the endpoint's typical response time. */
    static final int USUAL_FACTOR = 4;

    /**
     * How long stall detection is suspended after the first false alarm. A false alarm means that the endpoint seemed
     * stalled but answered a probe.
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

    /** Returns whether the endpoint seems to have stopped responding. */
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
     * @return true if the endpoint is stalled and the caller must start probing it. Probing must continue until {@link
     *     #endWatch} returns true
     */
    public boolean waiting(long waitedNanos, long usualNanos, long nowNanos) {
        if (!isStalled()
                && !isTrusted(nowNanos)
                && waitedNanos >= Math.max(MIN_WAIT_NANOS, USUAL_FACTOR * usualNanos)) {
            markStalled(nowNanos);
        }
        return beginWatch();
    }

    /** Records a response, which ends any stall. */
    public void answered() {
        broken = false;
        sinceNanos = 0;
    }

    /**
     * Records that an endpoint that seemed stalled has answered a probe, so it was merely slow. Clears the stall and
     * suspends stall detection for a while.
     */
    public void markResponsive(long nowNanos) {
        trustNanos = Math.min(MAX_TRUST_NANOS, Math.max(FIRST_TRUST_NANOS, 2 * trustNanos));
        trustedUntilNanos = nowNanos + trustNanos;
        answered();
    }

    /**
     * Records that the endpoint closed a connection without responding.
     *
     * @return true if the caller must start probing the endpoint
     */
    public boolean reset(long nowNanos) {
        if (!isTrusted(nowNanos)) {
            broken = true;
            if (!isStalled()) {
                markStalled(nowNanos);
            }
        }
        return beginWatch();
    }

    /** Returns whether the endpoint has unexpectedly closed a connection since its last response. */
    public boolean isBroken() {
        return broken;
    }

    /**
     * Tries to end the background probing of the endpoint.
     *
     * @return false if the endpoint is still stalled and the caller must keep probing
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

    private void markStalled(long nowNanos) {
        sinceNanos = notZero(nowNanos);
    }

    /** Avoids the timestamp 0, which means "not stalled". */
    private static long notZero(long nanos) {
        return nanos == 0 ? 1 : nanos;
    }
}
