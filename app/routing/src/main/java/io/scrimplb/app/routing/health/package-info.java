/**
 * Health checks in a cluster: {@link io.scrimplb.app.routing.health.SharedHealthChecks} divides those of the load balancers, and {@link
 * io.scrimplb.app.routing.health.ApplicationChecks} are those of a backend. The checks themselves are in {@code io.scrimplb.proxy.check}.
 */
@NullMarked
package io.scrimplb.app.routing.health;

import org.jspecify.annotations.NullMarked;
