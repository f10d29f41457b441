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
 * @param starting whether the application is known to be starting, so that {@link #MAX_ABSENCE} does not apply
 */
public record QueueSpec(int maxInFlight, int maxWaiting, Duration maxWait, boolean starting) {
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

    /**
     * How long an application may be without any endpoint before new requests get a 503 at once. An application that is
     * asleep or being deployed keeps a placeholder, so this limit does not apply to it.
     */
    public static final Duration MAX_ABSENCE = Duration.ofMinutes(2);

    public QueueSpec(int maxInFlight, int maxWaiting, Duration maxWait) {
        this(maxInFlight, maxWaiting, maxWait, false);
    }

    public QueueSpec withStarting(boolean isStarting) {
        return new QueueSpec(maxInFlight, maxWaiting, maxWait, isStarting);
    }

    /** Returns a copy with queueing disabled. */
    public QueueSpec withoutWaiting() {
        return new QueueSpec(maxInFlight, 0, maxWait, starting);
    }
}
