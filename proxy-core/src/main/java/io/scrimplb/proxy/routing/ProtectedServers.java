package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The access filters of all applications, by the servers that they lead to. Immutable. */
final class ProtectedServers {
    private final Map<EndpointSpec.Server, List<FilterChain>> chains = new HashMap<>();

    ProtectedServers(Collection<Upstream> upstreams) {
        for (Upstream upstream : upstreams) {
            FilterChain filters = upstream.filters();
            if (filters != null && filters.decidesAccess()) {
                upstream.endpoints()
                        .forEach(endpoint -> chains.computeIfAbsent(endpoint.server(), first -> new ArrayList<>(1))
                                .add(filters));
            }
        }
    }

    /** Returns whether a server of an application also serves one that has more protection. */
    boolean haveMoreThan(Upstream application) {
        return !chains.isEmpty()
                && application.endpoints().stream()
                        .flatMap(endpoint -> chains.getOrDefault(endpoint.server(), List.of()).stream())
                        .anyMatch(other ->
                                other != application.filters() && other.protectsMoreThan(application.filters()));
    }
}
