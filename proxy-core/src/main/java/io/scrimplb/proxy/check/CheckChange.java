package io.scrimplb.proxy.check;

import io.scrimplb.proxy.endpoint.EndpointKey;

/**
 * Reports that an endpoint has become healthy or unhealthy.
 *
 * @param reason why the endpoint is unhealthy; empty if it is healthy
 * @param hinted whether the check ran because another load balancer reported the endpoint as unhealthy; see {@link
 *     HealthChecks#suspect}
 */
public record CheckChange(EndpointKey endpoint, boolean healthy, String reason, boolean hinted) {}
