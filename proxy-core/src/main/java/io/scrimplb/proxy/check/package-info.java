/**
 * Periodic health checks. {@link io.scrimplb.proxy.check.HealthChecks} keeps one {@link
 * io.scrimplb.proxy.check.CheckedEndpoint} per endpoint, which sends the checks and reports the results to {@link
 * io.scrimplb.proxy.health.EndpointHealth}. {@link io.scrimplb.proxy.health.HealthCheckState} decides when to check and
 * how to interpret the results.
 */
@NullMarked
package io.scrimplb.proxy.check;

import org.jspecify.annotations.NullMarked;
