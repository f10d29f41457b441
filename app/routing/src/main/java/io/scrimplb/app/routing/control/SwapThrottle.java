package io.scrimplb.app.routing.control;

/**
 * Decides when the proxy may get its next spec. All times are nanoseconds of {@link System#nanoTime}.
 *
 * <p>The first change after a quiet time is applied at once. Changes that follow within the interval are applied
 * together at its end. In the long run changes take at most a fifth of a core.
 */
final class SwapThrottle {
    /** Changes may take one part in this many of a core in the long run. */
    private static final int SHARE = 5;
    /** Additional time for bursts, for example after a start or when many members join. */
    private static final long CREDIT_NANOS = 1_000_000_000L;
    /** Longest pause after a burst. */
    private static final long MAX_PAUSE_NANOS = 2_000_000_000L;

    private final long intervalNanos;
    private final long retryNanos;
    private boolean requested = true;
    private boolean swapped;
    private long lastSwap;
    private long creditNanos = CREDIT_NANOS;
    private long creditAt;
    private boolean retry;
    private long retryAt;

    SwapThrottle(ControlLoop.Timing timing, long now) {
        this.intervalNanos = timing.swapInterval().toNanos();
        this.creditAt = now;
        this.retryNanos = timing.retryInterval().toNanos();
    }

    /** Asks for a swap. */
    void request() {
        requested = true;
    }

    /** Whether a swap was asked for since the last one. */
    boolean requested() {
        return requested;
    }

    /**
     * Takes note of a swap.
     *
     * @param complete whether nothing has to be tried again
     */
    void swapped(long now, boolean complete) {
        requested = false;
        swapped = true;
        lastSwap = now;
        retry = !complete;
        retryAt = now + retryNanos;
    }

    /** Takes note of how long the thread has just worked. */
    void worked(long now, long nanos) {
        creditNanos = Math.max(-MAX_PAUSE_NANOS / SHARE, credit(now) - nanos);
        creditAt = now;
    }

    private long credit(long now) {
        return Math.min(CREDIT_NANOS, creditNanos + (now - creditAt) / SHARE);
    }

    /** How long changes by members have to wait; 0 if they need not. */
    long pauseLeft(long now) {
        return Math.max(0, -credit(now) * SHARE);
    }

    boolean due(long now) {
        return nanosUntilDue(now) <= 0;
    }

    /** Time until a swap is due: 0 or less if it is, {@link Long#MAX_VALUE} if none is requested. */
    long nanosUntilDue(long now) {
        long wait = Long.MAX_VALUE;
        if (requested) {
            wait = swapped ? Math.max(lastSwap + intervalNanos - now, pauseLeft(now)) : 0;
        }
        return retry ? Math.min(wait, retryAt - now) : wait;
    }
}
