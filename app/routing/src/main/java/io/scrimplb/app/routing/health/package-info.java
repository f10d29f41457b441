/**
 * Coordination of health checks in a cluster. {@link io.scrimplb.app.routing.health.SharedHealthChecks} distributes
 * checks across the load balancers, and {@link io.scrimplb.app.routing.health.ApplicationChecks} runs a backend's local
 * checks. The checks themselves are implemented in {@code io.scrimplb.proxy.check}.
 */
@NullMarked
package io.scrimplb.app.routing.health;

import org.jspecify.annotations.NullMarked;
