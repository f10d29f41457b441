package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.process.Difference;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.proxy.spec.RouteSpec;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Keeps the {@link RouteAssignment} up to date, and gives applications their routes when these have changed. Not thread-safe. */
final class AssignedRoutes {

    /** All that an assignment depends on. */
    private record Basis(
            long claims,
            RegistryPolicy.Forwarding forwarding,
            TokenDomains tokens,
            Map<String, Set<ClosedPaths.Key>> obstacles,
            boolean limitedWait) {}

    private @Nullable Basis basis;
    private @Nullable RouteAssignment assignment;
    private Map<String, List<Route>> connections = Map.of();

    /** Lets the copy of a registry begin with the routes of its original. */
    void copyFrom(AssignedRoutes original) {
        basis = original.basis;
        assignment = original.assignment;
        connections = original.connections;
    }

    /** @param limitedWait as in {@link RouteAssignment#of} */
    RouteAssignment update(ApplicationTable table, RegistryPolicy policy, TokenDomains tokens, boolean limitedWait) {
        Basis now = new Basis(
                table.claims().revision(),
                policy.forwarding(),
                tokens,
                table.closed().obstacles(),
                limitedWait);
        Map<Integer, List<RouteSpec>> before = assignment == null ? Map.of() : assignment.routesByPort();
        RouteAssignment next = assignment != null && now.equals(basis)
                ? assignment
                : RouteAssignment.of(table.claims(), policy, tokens, now.obstacles(), limitedWait, before);
        Map<String, List<Route>> nextConnections =
                RouteList.connections(next, table.claims().ports());
        Set<String> changed = Difference.keys(connections, nextConnections);
        for (int port : Difference.keys(before, next.routesByPort())) {
            changed.addAll(Difference.by(
                            RouteSpec::host,
                            before.getOrDefault(port, List.of()),
                            next.routesByPort().getOrDefault(port, List.of()))
                    .keys(RouteSpec::upstream));
        }
        table.applications().values().stream()
                .filter(RegisteredApplication::isNew)
                .forEach(one -> changed.add(one.name()));
        Map<String, List<RouteSpec>> routes = next.routesOf(changed);
        for (String name : changed) {
            RegisteredApplication application = table.applications().get(name);
            if (application != null) {
                application.routes(new RouteList(
                        nextConnections.getOrDefault(name, List.of()), routes.getOrDefault(name, List.of())));
            }
        }
        basis = now;
        assignment = next;
        connections = nextConnections;
        return next;
    }
}
