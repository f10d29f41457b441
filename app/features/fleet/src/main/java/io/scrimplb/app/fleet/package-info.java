/**
 * Support for DNS, virtual IPs, load balancer trees, the orchestrator and PostgreSQL. {@link
 * io.scrimplb.app.fleet.FleetModule} registers these features.
 */
@NullMarked
package io.scrimplb.app.fleet;

import org.jspecify.annotations.NullMarked;
