package io.scrimplb.proxy;

import io.scrimplb.proxy.endpoint.EndpointLoad;
import io.scrimplb.proxy.health.Hold;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A cluster member's report on its own endpoints. Reports take effect without reconfiguring the proxy.
 *
 * <p>The report refers to an upstream by the name that the member uses for it, such as {@code blog}, and to a single
 * endpoint in the form {@code blog/web1}.
 *
 * @param leaving whether the member is about to leave the cluster. If so, its endpoints are used only as a last resort
 * @param draining the upstreams or endpoints that should get no new requests
 * @param notReady the upstreams or endpoints that are failing the member's health checks
 * @param load the load of the member's host, or null if unknown
 * @param holds the state of each stopped upstream, such as paused or asleep
 */
public record MemberReport(
        boolean leaving,
        Set<String> draining,
        Set<String> notReady,
        @Nullable EndpointLoad load,
        Map<String, Hold> holds) {
    public MemberReport {
        draining = Set.copyOf(draining);
        notReady = Set.copyOf(notReady);
        holds = Map.copyOf(holds);
    }
}
