package io.scrimplb.proxy.transport;

import java.util.concurrent.TimeUnit;

/**
 * Detects a client that keeps transferring data, but too slowly. (A client that stops completely is caught by the idle
 * timeout instead.) The client earns credit for each byte and steadily loses credit while the proxy waits for it. It is
 * too slow when the credit runs out.
 *
 * <p>Times are {@link System#nanoTime()} values. Not thread-safe.
 */
public final class MinimumRate {
    private static final double NANOS_PER_SECOND = 1e9;

    /**
     * If the proxy itself freezes, every client seems slow. To avoid disconnecting them, the time between two checks
     * counts as at most one second.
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
     * Returns whether the client has fallen too far behind the minimum rate. Called periodically while the proxy waits
     * for the client.
     *
     * @param bytes the total number of bytes transferred
     * @param perSecond the minimum rate in bytes per second
     * @param graceNanos how far the client may fall behind, expressed as transfer time at the minimum rate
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
