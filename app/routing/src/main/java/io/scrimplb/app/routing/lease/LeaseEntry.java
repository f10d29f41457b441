package io.scrimplb.app.routing.lease;

import java.time.Duration;

/** An entry in the replicated table of leases: a lease, or the tombstone of a lease that has ended. */
sealed interface LeaseEntry permits Lease, LeaseEntry.Ended {
    String id();

    long version();

    /**
     * A tombstone, which records that a lease has ended. Without it, a load balancer that missed the end would
     * replicate the lease back to the others.
     *
     * @param forgetNanos when the tombstone is dropped, on the monotonic clock of this process
     */
    record Ended(String id, long version, long forgetNanos) implements LeaseEntry {
        /**
         * How long the record of an ended lease is kept. It outlasts any lease, so a peer's stale copy cannot bring the
         * lease back.
         */
        static final Duration LIFETIME = Duration.ofHours(2);

        static Ended at(long now, String id, long version) {
            return new Ended(id, version, now + LIFETIME.toNanos());
        }
    }
}
