package io.scrimplb.app.routing.api;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.ClosedRoute;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Lists the closed routes in the API and in {@code scrimp doctor}. They are problems only if they hold somebody back.
 */
public final class ClosedRouteResource implements Feature {

    public static final String PATH = "/api/v1/closed-routes";

    /** The closed routes, sorted by port, host and path. */
    public record Listing(List<ClosedRoute> routes) {}

    private final Supplier<List<ClosedRoute>> routes;

    public ClosedRouteResource(Supplier<List<ClosedRoute>> routes) {
        this.routes = routes;
    }

    @Override
    public void open(FeatureContext context) {
        context.addResources(List.of(
                new Resource("GET", PATH, Access.READ, request -> Reply.jsonLine(200, new Listing(routes.get())))));
        context.addExamination(this);
    }

    @Override
    public List<Problem> examine() {
        List<ClosedRoute> all = routes.get();
        Stream<Problem> wanted = all.stream()
                .filter(ClosedRoute::holdsBack)
                .map(route -> RoutingProblem.ROUTE_CLOSED.about(route.url(), arg("description", route.description())));
        Stream<Problem> unused = ClosedRoute.summarizeUnused(all).stream()
                .map(line -> RoutingProblem.ROUTE_CLOSED.of(arg("description", line)));
        return Stream.concat(wanted, unused).toList();
    }
}
