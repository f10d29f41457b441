package io.scrimplb.app.routing.lease;

import io.scrimplb.app.routing.registry.LeasedEndpoint;
import java.time.Duration;

/**
 * An endpoint that was announced through the admin API, and how long the announcement holds.
 *
 * @param length what was asked for
 * @param version grows with each renewal, and so does that of the same endpoint on another load balancer
 * @param by name of the caller who announced it last
 * @param endNanos when it ends, by {@link System#nanoTime} of this process
 */
record Lease(LeasedEndpoint endpoint, Duration length, long version, String by, long endNanos) implements LeaseEntry {
    @Override
    public String id() {
        return endpoint.id();
    }

    /** The same lease as if it had just been renewed. */
    Lease withFullTime(long now) {
        return new Lease(endpoint, length, version, by, now + length.toNanos());
    }

    /** Time left; negative if it is over. */
    long leftNanos(long now) {
        return endNanos - now;
    }
}
