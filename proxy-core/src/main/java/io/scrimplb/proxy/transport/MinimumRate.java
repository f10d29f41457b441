package io.scrimplb.proxy.transport;

import java.util.concurrent.TimeUnit;

/**
 * Detects a client that transfers data too slowly. The client has a byte credit that grows with each transferred byte,
 * and shrinks at the minimum rate while the proxy waits for the client. A complete pause never counts as too slow,
 * because the idle timeout handles that case. Times are {@link System#nanoTime()} values. Not thread-safe.
 */
public final class MinimumRate {
    private static final double NANOS_PER_SECOND = 1e9;

    /**
     * At most this much time is counted against the client between two checks. A longer gap means that the proxy itself
     * was paused, which is not the client's fault.
     */
    private static final long LONGEST_STEP_NANOS = 4 * TimeUnit.MILLISECONDS.toNanos(Loop.SWEEP_MILLIS);

    private double credit;
    private long sinceNanos;
    private long seenBytes;
    private boolean waiting;

    /** Restores the full credit for a new exchange. */
    public void restart() {
        credit = Double.MAX_VALUE;
        waiting = false;
    }

    /** Suspends the measurement while the proxy is not waiting for the client. */
    public void pause() {
        waiting = false;
    }

    /**
     * Returns whether the client has used up its credit. Called on each sweep while the proxy waits for the client.
     *
     * @param bytes the total number of bytes transferred
     * @param perSecond the minimum rate
     * @param graceNanos how long the full credit lasts without any transfer
     */
    public boolean isTooSlow(long bytes, long perSecond, long graceNanos, long nowNanos) {
        long moved = bytes - seenBytes;
        long passedNanos = Math.min(nowNanos - sinceNanos, LONGEST_STEP_NANOS);
        seenBytes = bytes;
        sinceNanos = nowNanos;
        if (!waiting) {
            waiting = true;
            return false;
        }
        double full = perSecond * (graceNanos / NANOS_PER_SECOND);
        credit = Math.min(credit, full) + moved - perSecond * (passedNanos / NANOS_PER_SECOND);
        if (credit < 0 && moved == 0) {
            credit = 0;
        }
        return credit < 0;
    }
}
