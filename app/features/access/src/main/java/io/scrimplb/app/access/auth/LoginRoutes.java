package io.scrimplb.app.access.auth;

import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Adds routes for the URLs that a login needs. For example, the OIDC callback of an application at {@code /shop} lies
 * outside {@code /shop}. An extra route takes the callback to that application's {@link AuthGuard}.
 */
final class LoginRoutes {

    private record Place(String listener, String host) {}

    private LoginRoutes() {}

    /**
     * Returns {@code routes} with added routes for login paths, such as OIDC callbacks. If an existing route has the
     * same listener, host and path, the login route takes over that path.
     *
     * @param upstreams the upstreams, already processed by {@code AuthFilters}
     */
    static List<RouteSpec> add(List<RouteSpec> routes, List<UpstreamSpec> upstreams) {
        Map<String, AuthGuard> guards = new HashMap<>();
        for (UpstreamSpec upstream : upstreams) {
            if (!upstream.filters().isEmpty()
                    && upstream.filters().get(0) instanceof AuthGuard guard
                    && !guard.answering().isEmpty()) {
                guards.put(upstream.name(), guard);
            }
        }
        if (guards.isEmpty()) {
            return routes;
        }
        List<RouteSpec> added = new ArrayList<>();
        Map<Place, List<String>> taken = new HashMap<>();
        // If several applications on a host need the same login path, the first one gets the route.
        for (RouteSpec route : routes) {
            AuthGuard guard = guards.get(route.upstream());
            if (guard != null) {
                List<String> there = taken.computeIfAbsent(place(route), first -> new ArrayList<>());
                List<String> free = guard.answering().stream()
                        .flatMap(login -> login.paths().stream())
                        .filter(path -> !there.contains(path))
                        .toList();
                there.addAll(free);
                copy(route, free, added);
            }
        }
        List<RouteSpec> all = new ArrayList<>();
        for (RouteSpec route : routes) {
            List<String> there = taken.getOrDefault(place(route), List.of());
            if (route.pathPrefixes().stream().noneMatch(path -> AuthGuard.isWithin(path, there))) {
                all.add(route);
            } else {
                copy(
                        route,
                        route.pathPrefixes().stream()
                                .filter(path -> !AuthGuard.isWithin(path, there))
                                .toList(),
                        all);
            }
        }
        all.addAll(added);
        return all;
    }

    private static Place place(RouteSpec route) {
        return new Place(route.listener(), route.host());
    }

    private static void copy(RouteSpec route, List<String> paths, List<RouteSpec> to) {
        if (!paths.isEmpty()) {
            to.add(new RouteSpec(route.listener(), route.host(), paths, route.upstream(), route.plain()));
        }
    }
}
