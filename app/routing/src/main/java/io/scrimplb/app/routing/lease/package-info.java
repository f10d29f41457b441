/**
 * Applications that servers announce through the admin API, without a backend process. An announcement is valid for the
 * duration of its lease and is renewed by sending it again.
 *
 * <p>{@link io.scrimplb.app.routing.lease.LeaseService} owns the worker thread and connects this package to the rest of
 * the load balancer. {@code LeaseTable} replicates the leases and ends them on time. The planner authorizes
 * leased applications in the same way as the applications of backends.
 */
@NullMarked
package io.scrimplb.app.routing.lease;

import org.jspecify.annotations.NullMarked;
