package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.certificates.CertificateNames;
import io.scrimplb.proxy.spec.RouteSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Copies the routes of local names from the default port to the HTTPS port, for a load balancer that has a local CA but
 * no other source of certificates. Plain HTTP keeps working, because not every client trusts the local CA. Applications
 * that ask for the HTTPS port themselves always take precedence over a copy.
 */
record LocalHttpsRoutes(ClaimPolicy policy, RouteAssignment assignment, ClaimTable claims) {
    List<RouteSpec> derive() {
        int port = policy.tls().httpsPort();
        if (policy.tls().on() || !isAvailable(port)) {
            return List.of();
        }
        Set<String> taken = new HashSet<>();
        routesAt(port).forEach(route -> taken.add(route.host()));
        assignment
                .passthroughsByPort()
                .getOrDefault(port, List.of())
                .forEach(passthrough -> taken.add(passthrough.host()));
        Set<String> coveringTaken = new HashSet<>();
        taken.forEach(host -> coveringTaken.addAll(RouteAssignment.covering(host)));

        List<RouteSpec> copies = new ArrayList<>();
        for (RouteSpec route : routesAt(policy.defaultListenPort())) {
            String host = route.host();
            // If a host is left out, so are the wildcards that cover it. They would receive its protected paths.
            if (CertificateNames.isLocal(host)
                    && !coveringTaken.contains(host)
                    && Collections.disjoint(taken, RouteAssignment.covering(host))) {
                // A tenant has to ask for the port, so that its token and its certificate quota are checked.
                String upstream = belongsToTenant(route) ? RouteSpec.NOBODY : route.upstream();
                copies.add(new RouteSpec(Integer.toString(port), host, route.pathPrefixes(), upstream));
            }
        }
        return copies.stream().allMatch(route -> route.upstream().equals(RouteSpec.NOBODY)) ? List.of() : copies;
    }

    private boolean isAvailable(int port) {
        PortUsage usage = claims.ports().get(ListenPort.tcp(port));
        return port != policy.defaultListenPort()
                && !policy.tls().plainPorts().contains(port)
                && (usage == null || usage.decrypts())
                && !(policy.tls().http3() && claims.ports().containsKey(new ListenPort(port, true)));
    }

    private boolean belongsToTenant(RouteSpec route) {
        return claims.at(route.host()).stream()
                .map(RouteClaim::claimant)
                .anyMatch(claimant -> claimant.application().equals(route.upstream())
                        && claimant.rank().limited());
    }

    private List<RouteSpec> routesAt(int port) {
        return assignment.routesByPort().getOrDefault(port, List.of());
    }
}
