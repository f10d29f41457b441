package io.scrimplb.app.access.auth;

import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Adds routes for the {@linkplain Login#ownPaths paths that a login method serves itself}, such as an OIDC callback.
 * Each route leads to a protected application, whose {@link AuthGuard} handles the request.
 *
 * <p>Without these routes, an application that serves only {@code /shop} would never get its callback, and another
 * application could claim that path.
 */
final class LoginRoutes {

    private record Place(String listener, String host) {}

    private LoginRoutes() {}

    /**
     * Returns {@code routes} plus the routes for login paths, such as OIDC callbacks. Those paths are removed from any
     * existing route on the same listener and host.
     *
     * @param upstreams the upstreams, in which {@code AuthFilters} has already installed the executable filters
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
        // Several applications on a host may need the same login path, such as the OIDC callback, and the first one
        // gets the route. Its filters can then modify the login responses, so prefer the operator's applications to
        // those of tenants.
        for (boolean ofTenant : List.of(false, true)) {
            for (RouteSpec route : routes) {
                AuthGuard guard = guards.get(route.upstream());
                if (guard != null && guard.spec().ofTenant() == ofTenant) {
                    List<String> there = taken.computeIfAbsent(place(route), first -> new ArrayList<>());
                    List<String> free = guard.answering().stream()
                            .flatMap(login -> login.paths().stream())
                            .filter(path -> !there.contains(path))
                            .toList();
                    there.addAll(free);
                    copy(route, free, added);
                }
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
