package io.scrimplb.proxy.transport;

import java.util.concurrent.TimeUnit;

/**
 * Detects a client that keeps transferring data, but too slowly. (A client that stops completely is caught by the idle
 * timeout instead.) The client earns credit for each byte and steadily loses credit while the proxy waits for it. It is
 * too slow when the credit runs out.
 *
 * <p>A client that resumes after a long pause starts without debt, because its first packets may be small. It must then
 * earn the full credit before another pause is forgiven. Otherwise a few bytes after each pause would be enough to
 * keep a transfer open.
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

    /** Tracks the one long pause for which a client is not charged. */
    private enum FreePause {
        AVAILABLE,
        RUNNING,
        USED
    }

    private FreePause freePause = FreePause.AVAILABLE;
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
        // The total can fall, for example when the caller turns from the request body to the response.
        long moved = Math.max(0, bytes - seenBytes);
        long passedNanos = waiting ? Math.min(nowNanos - sinceNanos, LONGEST_STEP_NANOS) : 0;
        seenBytes = bytes;
        sinceNanos = nowNanos;
        waiting = true;

        double full = perSecond * (graceNanos / NANOS_PER_SECOND);
        credit = Math.min(credit, full) + moved - perSecond * (passedNanos / NANOS_PER_SECOND);
        if (credit >= full) {
            freePause = FreePause.AVAILABLE;
        } else if (freePause == FreePause.RUNNING || (freePause == FreePause.AVAILABLE && moved == 0 && credit < 0)) {
            credit = Math.max(credit, 0);
            freePause = moved == 0 ? FreePause.RUNNING : FreePause.USED;
        }
        credit = Math.max(credit, -full);
        return moved > 0 && credit < 0;
    }
}
