package io.scrimplb.proxy;

import io.scrimplb.proxy.endpoint.EndpointLoad;
import io.scrimplb.proxy.health.Hold;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a cluster member says about the current state of its own endpoints. A report takes effect without a new spec.
 *
 * <p>The report refers to an upstream by its {@linkplain io.scrimplb.proxy.spec.UpstreamSpec#localName local name},
 * such as {@code blog}. To refer to a single endpoint, it appends the {@linkplain
 * io.scrimplb.proxy.spec.EndpointSpec#name endpoint name}, as in {@code blog/web1}.
 *
 * @param leaving whether the member is about to leave, in which case its endpoints are used only as a last resort
 * @param draining the upstreams or endpoints for which the member wants no new requests
 * @param notReady the upstreams or endpoints that fail the member's own health checks
 * @param load the load of the member's host, or null if unknown
 * @param holds for each upstream name, the reason why requests must wait, such as that the application is paused or
 *     asleep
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
