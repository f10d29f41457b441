package io.scrimplb.proxy.spec;

import java.time.Duration;

/**
 * The concurrency limit and request queue of an upstream.
 *
 * @param maxInFlight the maximum number of concurrent requests per endpoint, at least 1; {@link Integer#MAX_VALUE} for
 *     no limit
 * @param maxWaiting the maximum number of requests queued while no endpoint is available, or 0 to disable queueing;
 *     excess requests receive a 503
 * @param maxWait how long a request may be queued before it receives a 503
 */
public record QueueSpec(int maxInFlight, int maxWaiting, Duration maxWait) {
    /** No concurrency limit, and a queue of 100 requests that wait for up to 5 s. */
    public static final QueueSpec DEFAULT = new QueueSpec(Integer.MAX_VALUE, 100, Duration.ofSeconds(5));

    /**
     * The queue limit while an application is paused, asleep or switching versions. At 500 requests per second, the
     * queue can bridge a 20 s restart. Queued requests also count against the memory budget.
     */
    public static final int MAX_HELD = 10_000;

    /**
     * How long a request waits for a paused or sleeping application before getting a 503. Most clients and front
     * proxies would give up by then anyway.
     */
    public static final Duration MAX_HOLD = Duration.ofMinutes(1);

    /** Returns a copy with queueing disabled. */
    public QueueSpec withoutWaiting() {
        return new QueueSpec(maxInFlight, 0, maxWait);
    }
}
