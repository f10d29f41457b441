package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.proxy.spec.AdminState;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * The status of a lease, which is an endpoint registered through the admin API instead of by a backend process.
 *
 * @param id the ID of the {@link LeasedEndpoint}, which also serves as the endpoint's member name
 * @param application the name under which the application is registered; empty if it was rejected
 * @param hosts the hosts that the lease may serve, in lower case
 * @param allRoutes all routes of the application, including those requested by other endpoints; must not be modified
 * @param problems one line for each reason why the lease is not served as requested
 */
public record LeaseStatus(
        String id, String application, Set<String> hosts, List<Route> allRoutes, List<String> problems) {
    static LeaseStatus of(
            LeasedEndpoint known,
            ApplicationTable applications,
            AssignedRoutes routes,
            OperatorDecisions decisions,
            Map<String, Set<Problem>> problems) {
        String name = applications.names(known.id()).stream().findFirst().orElse("");
        RegisteredApplication application = applications.applications().get(name);
        Offer offer = applications.offer(known.id(), name);
        List<String> all = new ArrayList<>(ProblemFinder.lines(problems.getOrDefault(known.id(), Set.of())));
        Set<String> hosts = Set.of();
        if (application != null
                && offer != null
                && application.isInUse(offer)
                && application.admission().test(offer)) {
            AdminState state = offer.endpoints().stream()
                    .map(endpoint -> decisions.state(name, offer, endpoint))
                    .findFirst()
                    .orElse(AdminState.ENABLED);
            if (state != AdminState.ENABLED) {
                all.add(0, "an operator has set it to " + state.name().toLowerCase(Locale.ROOT));
            } else if (offer.answers()) {
                hosts = offer.routes().hosts();
            }
        }
        return new LeaseStatus(known.id(), name, hosts, routes.of(name), all);
    }

    public LeaseStatus {
        problems = List.copyOf(problems);
    }

    /** Returns the application's routes on this lease's hosts, such as {@code :443 shop.example.com/cart}. */
    public List<Route> routes() {
        return allRoutes.stream().filter(route -> hosts.contains(route.host())).toList();
    }
}
