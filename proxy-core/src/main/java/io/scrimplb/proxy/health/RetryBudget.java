package io.scrimplb.proxy.health;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits an application's retries so that they don't worsen an overload. As in Finagle and Linkerd, the budget is a
 * fifth of the requests plus a fixed allowance for quiet applications. Connection failures don't count, because the
 * application received nothing. Thread-safe and lock-free; a few extra retries may be allowed when a window ends.
 */
public final class RetryBudget {
    static final long WINDOW_NANOS = 10_000_000_000L;

    /** Number of retries per window that are always allowed, equal to 5 per second. */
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
     * @param requests number of requests to the application so far
     * @return false if it is used up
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
