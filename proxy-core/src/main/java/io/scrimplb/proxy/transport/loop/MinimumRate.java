package io.scrimplb.proxy.transport.loop;

import java.util.concurrent.TimeUnit;

/**
 * Detects a client that keeps transferring data, but too slowly. (A client that stops completely is caught by the idle
 * timeout instead.) The client earns credit for each byte and steadily loses credit while the proxy waits for it. It is
 * too slow when the credit runs out.
 *
 * <p>A client that resumes after a pause has its debt forgiven and gets some credit, because its first packets may be
 * small. This happens only a few times until the client has earned the full credit again. Otherwise a few bytes after
 * each pause would be enough to keep a transfer open.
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

    /** The shortest time without progress that counts as a pause. */
    private static final long MIN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** How many pauses in a row are forgiven if the client never catches up between them. */
    private static final int MAX_FORGIVEN_PAUSES = 3;

    /** The fraction of the full credit with which a client resumes after a forgiven pause. */
    private static final double RESUME_FRACTION = 0.25;

    private int forgivenPauses;
    private long pausedNanos;
    private double credit;
    private long sinceNanos;
    private long seenBytes;
    private boolean waiting;

    /** Restores the full credit for a new exchange. */
    public void restart() {
        credit = Double.MAX_VALUE;
        pausedNanos = 0;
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
        if (credit >= full) {
            credit = full;
            forgivenPauses = 0;
        }
        credit -= perSecond * (passedNanos / NANOS_PER_SECOND);
        if (moved == 0) {
            pausedNanos += passedNanos;
            return false;
        }
        double resumeCredit = full * RESUME_FRACTION;
        if (pausedNanos >= MIN_PAUSE_NANOS && credit < resumeCredit && forgivenPauses < MAX_FORGIVEN_PAUSES) {
            credit = resumeCredit;
            forgivenPauses++;
        }
        pausedNanos = 0;
        credit += moved;
        return credit < 0;
    }
}
