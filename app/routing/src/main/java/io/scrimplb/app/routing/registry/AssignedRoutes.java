package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.process.Difference;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.proxy.spec.RouteSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A {@link RouteAssignment} together with the routes of each application. Immutable. */
record AssignedRoutes(
        Basis basis,
        RouteAssignment assignment,
        Map<String, List<Route>> connections,
        Map<String, RouteList> byApplication) {

    /** The inputs from which the routes were assigned. As long as they are unchanged, the assignment is reused. */
    record Basis(
            long claims,
            RegistryPolicy.Forwarding forwarding,
            TokenDomains tokens,
            Map<String, Set<ClosedPaths.Key>> obstacles,
            boolean limitedWait) {}

    /**
     * Assigns the routes. If an application's routes have not changed, its route list from {@code previous} is reused.
     */
    static AssignedRoutes assign(ApplicationTable table, PlanPolicy policy, @Nullable AssignedRoutes previous) {
        Basis basis = new Basis(
                table.claims().revision(),
                policy.operator().forwarding(),
                policy.tokens(),
                table.closed().obstacles(),
                policy.limitedWait());
        if (previous != null && basis.equals(previous.basis)) {
            return previous;
        }
        Map<Integer, List<RouteSpec>> before = previous == null ? Map.of() : previous.assignment.routesByPort();
        RouteAssignment next = RouteAssignment.of(
                table.claims(), policy.operator(), policy.tokens(), basis.obstacles(), policy.limitedWait(), before);
        Map<String, List<Route>> connections =
                RouteList.connections(next, table.claims().ports());
        Set<String> changed = Difference.keys(previous == null ? Map.of() : previous.connections, connections);
        for (int port : Difference.keys(before, next.routesByPort())) {
            changed.addAll(Difference.by(
                            RouteSpec::host,
                            before.getOrDefault(port, List.of()),
                            next.routesByPort().getOrDefault(port, List.of()))
                    .keys(RouteSpec::upstream));
        }
        Map<String, Map<Integer, List<RouteSpec>>> routes = next.routesOf(changed);
        Map<String, RouteList> byApplication = new HashMap<>(previous == null ? Map.of() : previous.byApplication);
        for (String name : changed) {
            var list = new RouteList(connections.getOrDefault(name, List.of()), routes.getOrDefault(name, Map.of()));
            byApplication.compute(name, (same, old) -> list.isEmpty() ? null : list);
        }
        return new AssignedRoutes(basis, next, connections, byApplication);
    }

    RouteList of(String application) {
        return byApplication.getOrDefault(application, RouteList.NONE);
    }
}
