package io.scrimplb.proxy.check;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.upstream.Upstream;
import org.jspecify.annotations.Nullable;

/**
 * An endpoint together with the settings for checking its health.
 *
 * @param upstream supplies the connection settings, which are the same as for client requests
 * @param filters the upstream's filters, or null if it has none
 */
public record CheckTarget(
        Endpoint endpoint,
        HealthCheckSpec check,
        Upstream upstream,
        @Nullable FilterChain filters) {}
