package io.scrimplb.app.roles.backend;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.cluster.ClusterProblems;
import io.scrimplb.app.platform.cluster.RefusalReports;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.platform.process.Version;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.planner.MemberStatus.Condition;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Builds the status reported by a backend's admin API. Thread-safe. */
final class BackendStatus implements MembershipEvents {

    private final Supplier<Announcement> announcement;
    private final boolean secured;
    private final Claims own;
    private final Instant start = Instant.now();
    private final Problems fromCluster = new Problems();
    /** Reasons why no load balancer has been found. Cleared once a load balancer appears. */
    private final Problems searching = new Problems();

    private final RefusalReports refusals = new RefusalReports();

    /**
     * @param secured whether the cluster has a secret
     * @param own the rights granted by this backend's certificate
     */
    BackendStatus(Supplier<Announcement> announcement, boolean secured, Claims own) {
        this.announcement = announcement;
        this.secured = secured;
        this.own = own;
    }

    @Override
    public void problemFound(ClusterProblem problem) {
        fromCluster.report(ClusterProblems.toProblem(problem));
    }

    /** Records why this backend cannot find a load balancer. */
    @Override
    public void notFound(ClusterProblem problem) {
        searching.report(ClusterProblems.toProblem(problem));
    }

    @Override
    public void viewChanged(ClusterView view) {
        refusals.viewChanged(view);
        if (!view.loadBalancers().isEmpty()) {
            searching.set(List.of());
        }
    }

    @Override
    public void reported(Member loadBalancer, List<String> problems) {
        refusals.reported(loadBalancer, problems);
    }

    Status adminStatus(ClusterView view, List<Problem> others) {
        return new Status(
                Version.current(),
                "backend",
                Duration.between(start, Instant.now()),
                secured,
                0,
                members(view),
                announcement.get().applications().stream()
                        .map(application -> application(application, view.self().name()))
                        .toList(),
                List.of(),
                List.of(),
                problems(others).stream()
                        .map(problem -> problem.withMachine(view.self().name()))
                        .sorted(Problem.ORDER)
                        .toList(),
                List.of());
    }

    private List<Problem> problems(List<Problem> others) {
        List<Problem> problems = new ArrayList<>(refusals.problems());
        problems.addAll(others);
        problems.addAll(searching.get());
        problems.addAll(fromCluster.get());

        return problems;
    }

    private List<MemberStatus> members(ClusterView view) {
        List<MemberStatus> members = new ArrayList<>();
        for (Member member : view.members()) {
            boolean self = member.id().equals(view.self().id());
            Condition condition = view.suspected().contains(member.id()) ? Condition.SUSPECTED : Condition.PRESENT;
            members.add(new MemberStatus(
                    member.id(),
                    member.name(),
                    member.name(),
                    member.role(),
                    member.address(),
                    condition,
                    self,
                    claims(member, self)));
        }
        return members;
    }

    /**
     * Returns the rights of this backend or of a load balancer. Returns null for any other backend, because backends do
     * not learn each other's rights.
     */
    private @Nullable Claims claims(Member member, boolean self) {
        if (self) {
            return own;
        }
        return member.role() == Role.LOAD_BALANCER ? Claims.UNLIMITED : null;
    }

    /**
     * Returns the status of an application. The endpoint list is empty for a running application. For a stopped one, it
     * holds a single placeholder that shows the stopped state.
     */
    private ApplicationStatus application(Application application, String self) {
        List<Route> routes = new ArrayList<>();
        int port = Objects.requireNonNullElse(application.listenPort(), Route.UNKNOWN_PORT);
        List<String> domains = application.domains().isEmpty() ? List.of("*") : application.domains();
        if (application.protocol().takesWholePort()) {
            routes.add(Route.wholePort(port, !application.protocol().usesTcp()));
        } else {
            // These routes are for display only, and should show the domains and paths exactly as announced. Kind.HTTP
            // preserves both, so use it even for a TLS passthrough application.
            domains.forEach(domain ->
                    application.paths().forEach(path -> routes.add(new Route(Route.Kind.HTTP, port, domain, path))));
        }
        List<EndpointStatus> stopped = application.isStopped()
                ? List.of(new EndpointStatus(
                        self,
                        Application.STOPPED,
                        application.weight(),
                        application.version(),
                        false,
                        0,
                        Map.of(EndpointFact.SLEEPING, start),
                        "",
                        EndpointStatus.Origin.NONE,
                        null))
                : List.of();
        return new ApplicationStatus(application.name(), application.protocol().label(), routes, stopped, null);
    }
}
