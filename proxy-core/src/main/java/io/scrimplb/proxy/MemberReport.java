package io.scrimplb.proxy;

import io.scrimplb.proxy.endpoint.EndpointLoad;
import io.scrimplb.proxy.health.Hold;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The endpoint status that a cluster member reports between spec updates. Upstreams are identified by their {@linkplain
 * io.scrimplb.proxy.spec.UpstreamSpec#localName local names}. A single endpoint is identified by the upstream name, a
 * slash and the {@linkplain io.scrimplb.proxy.spec.EndpointSpec#name endpoint name}.
 *
 * @param leaving whether the member is about to leave, in which case its endpoints are used only as a last resort
 * @param draining the upstreams in which the member's endpoints must receive no new requests
 * @param notReady the upstreams in which the member's endpoints fail the member's own health checks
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
