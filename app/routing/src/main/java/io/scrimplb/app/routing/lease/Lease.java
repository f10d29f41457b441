package io.scrimplb.app.routing.lease;

import io.scrimplb.app.routing.registry.LeasedEndpoint;
import java.time.Duration;

/**
 * A time-limited announcement of an endpoint, made through the admin API.
 *
 * @param length the requested duration
 * @param version increases with each renewal, even if renewals go to different load balancers
 * @param by the name of the caller that last announced the endpoint
 * @param endNanos the expiry time, as a {@link System#nanoTime} value of this process
 */
record Lease(LeasedEndpoint endpoint, Duration length, long version, String by, long endNanos) implements LeaseEntry {
    @Override
    public String id() {
        return endpoint.id();
    }

    /** Returns a copy of this lease with its full duration remaining. */
    Lease withFullTime(long now) {
        return new Lease(endpoint, length, version, by, now + length.toNanos());
    }

    /** Returns the remaining time, which is negative if the lease has expired. */
    long leftNanos(long now) {
        return endNanos - now;
    }
}
