package io.scrimplb.app.routing.control;

/**
 * Limits how often the proxy gets a new spec. All times are {@link System#nanoTime} values.
 *
 * <p>The first change after an idle period is applied immediately. Further changes within the swap interval are applied
 * together when the interval ends. On average, changes use at most a fifth of a core.
 */
final class SwapThrottle {
    /** On average, changes may use {@code 1 / SHARE} of a core. */
    private static final int SHARE = 5;
    /** Extra processing time allowed for bursts, for example at startup or when many members join. */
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

    void request() {
        requested = true;
    }

    /** Returns whether a swap request is pending. */
    boolean requested() {
        return requested;
    }

    /**
     * Records a swap.
     *
     * @param complete false if the swap has to be retried
     */
    void swapped(long now, boolean complete) {
        requested = false;
        swapped = true;
        lastSwap = now;
        retry = !complete;
        retryAt = now + retryNanos;
    }

    /** Deducts the control thread's processing time from the budget. */
    void worked(long now, long nanos) {
        creditNanos = Math.max(-MAX_PAUSE_NANOS / SHARE, credit(now) - nanos);
        creditAt = now;
    }

    private long credit(long now) {
        return Math.min(CREDIT_NANOS, creditNanos + (now - creditAt) / SHARE);
    }

    /** Returns how much longer changes from members must be delayed, or 0 if they can be processed now. */
    long pauseLeft(long now) {
        return Math.max(0, -credit(now) * SHARE);
    }

    boolean due(long now) {
        return nanosUntilDue(now) <= 0;
    }

    /**
     * Returns the time until the next swap. The result is zero or negative if a swap is due, and {@link Long#MAX_VALUE}
     * if none is pending.
     */
    long nanosUntilDue(long now) {
        long wait = Long.MAX_VALUE;
        if (requested) {
            wait = swapped ? Math.max(lastSwap + intervalNanos - now, pauseLeft(now)) : 0;
        }
        return retry ? Math.min(wait, retryAt - now) : wait;
    }
}
