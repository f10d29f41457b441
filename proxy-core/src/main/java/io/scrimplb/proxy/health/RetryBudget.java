package io.scrimplb.proxy.health;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Keeps retries from worsening an application's overload. Each 10-second window allows 50 retries, plus one for every
 * five requests. Retrying a failed connection attempt is free.
 *
 * <p>Thread-safe and lock-free. A race may allow a few extra retries.
 */
public final class RetryBudget {
    static final long WINDOW_NANOS = 10_000_000_000L;

    /** The minimum retry budget for each 10-second window. */
    static final int FLOOR = 50;

    /** Number of requests that earn one retry. */
    static final int REQUESTS_PER_RETRY = 5;

    private final AtomicInteger used = new AtomicInteger();
    private volatile boolean begun;
    private volatile long begunNanos;
    private volatile long requestsBefore;

    /**
     * Takes one retry from the budget.
     *
     * @param requests the application's total number of requests so far
     * @return false if the budget is used up
     */
    public boolean take(long requests, long nowNanos) {
        if (!begun || nowNanos - begunNanos > WINDOW_NANOS) {
            begun = true;
            begunNanos = nowNanos;
            requestsBefore = requests;
            used.set(0);
        }
        // The difference can be negative, because the total request count drops when an endpoint is removed.
        long allowed = FLOOR + Math.max(0, requests - requestsBefore) / REQUESTS_PER_RETRY;
        if (used.incrementAndGet() <= allowed) {
            return true;
        }
        used.decrementAndGet();
        return false;
    }
}
