package io.scrimplb.app.routing.control;

/**
 * Limits how often the proxy's configuration is replaced. All times are {@link System#nanoTime} values.
 *
 * <p>An isolated change is applied immediately. Rapid changes are batched, aiming to use at most 20% of the control
 * thread's time.
 */
final class SwapThrottle {
    /**
     * Limits the control thread's CPU use. On average, it may spend {@code 1 / SHARE} of its time processing changes.
     */
    private static final int SHARE = 5;
    /**
     * How much unused processing time the control thread can save up. This lets it handle a burst of changes without
     * being throttled, for example at startup.
     */
    static final long CREDIT_NANOS = 1_000_000_000L;
    /** The longest time for which changes are delayed after the control thread has exceeded its CPU budget. */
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

    /** Returns whether a change is waiting to be applied to the proxy. */
    boolean requested() {
        return requested;
    }

    /**
     * Records an attempt to apply a spec to the proxy.
     *
     * @param complete false if the attempt must be repeated later, for example because a port could not be bound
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

    /** Returns how many nanoseconds the control thread must pause to stay within its CPU budget, or 0 for no pause. */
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
