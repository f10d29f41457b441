package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import java.util.List;
import java.util.Set;

/**
 * The status of a lease, which is an endpoint registered through the admin API instead of by a backend process.
 *
 * @param id the ID of the {@link LeasedEndpoint}, which also serves as the endpoint's member name
 * @param application the application's name
 * @param hosts the hosts that the lease may serve, in lower case
 * @param allRoutes all routes of the application, including those requested by other endpoints; must not be modified
 * @param problems one line for each reason why the lease is not served as requested
 */
public record LeaseStatus(
        String id, String application, Set<String> hosts, List<Route> allRoutes, List<String> problems) {
    public LeaseStatus {
        problems = List.copyOf(problems);
    }

    /** Returns the application's routes on this lease's hosts, such as {@code :443 shop.example.com/cart}. */
    public List<Route> routes() {
        return allRoutes.stream().filter(route -> hosts.contains(route.host())).toList();
    }
}
