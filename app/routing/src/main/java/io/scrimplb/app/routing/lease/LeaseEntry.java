package io.scrimplb.app.routing.lease;

/** An entry in the replicated table of leases: a lease, or the tombstone of a lease that has ended. */
sealed interface LeaseEntry permits Lease, LeaseEntry.Ended {
    String id();

    /** Returns the time of the change in epoch milliseconds. */
    long stampMillis();

    /**
     * Keeps a load balancer that missed the end of a lease from bringing it back. An expired lease passes its own stamp
     * on to its tombstone, so that any renewal wins.
     */
    record Ended(String id, long stampMillis) implements LeaseEntry {}
}
