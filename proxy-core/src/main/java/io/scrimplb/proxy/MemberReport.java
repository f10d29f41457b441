package io.scrimplb.proxy;

import io.scrimplb.proxy.endpoint.EndpointLoad;
import io.scrimplb.proxy.health.Hold;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a member says about its endpoints between two specs. It calls upstreams by their {@linkplain
 * io.scrimplb.proxy.spec.UpstreamSpec#localName local names}. In place of an upstream it may name one endpoint: the upstream, a slash,
 * and the {@linkplain io.scrimplb.proxy.spec.EndpointSpec#name name} of the endpoint.
 *
 * @param leaving whether it is about to leave. Its endpoints are then used only if there is no other one
 * @param draining names of upstreams for which its endpoints get no new requests at all
 * @param notReady names of upstreams for which its endpoints don't answer its own health checks
 * @param load load of its host; null if unknown
 * @param holds by the names of upstreams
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
