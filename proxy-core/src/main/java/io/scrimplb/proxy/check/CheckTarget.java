package io.scrimplb.proxy.check;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.upstream.Upstream;
import org.jspecify.annotations.Nullable;

/**
 * An endpoint to check, and how.
 *
 * @param upstream tells how requests connect to it; checks do the same
 * @param filters those of the upstream; null for none
 */
public record CheckTarget(
        Endpoint endpoint,
        HealthCheckSpec check,
        Upstream upstream,
        @Nullable FilterChain filters) {}
