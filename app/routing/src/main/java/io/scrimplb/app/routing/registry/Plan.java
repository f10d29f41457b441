package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.rollout.RolloutSnapshot;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The output of the {@link Planner}: the proxy's desired state, plus status and problem reports. A plan also records
 * its inputs and who owns each route, because the next plan builds on this information. Immutable and thread-safe.
 */
public final class Plan {
    private final Sources sources;
    private final PlanPolicy policy;
    private final Moment time;
    private final ApplicationTable applications;
    private final AssignedRoutes routes;
    private final OperatorDecisions decisions;
    private final ApplicationPlanner applicationPlanner;
    private final List<ApplicationPlanner.Planned> planned;
    private final CertificateQuota certificateQuota;
    private final ProxySpec spec;
    private final Map<String, Claims> certificateHosts;
    private final List<RouteSpec> localHttps;
    private final Map<String, Set<Problem>> refusals;
    private final RegistryStatus status;
    private final Optional<Uptime> deadline;

    /**
     * The upstreams to announce to parent load balancers. Computed lazily, because a load balancer without parents
     * never needs them.
     */
    private volatile @Nullable List<ExportedUpstream> served;

    /**
     * @param applications the registered applications. The caller must not modify the table afterwards
     * @param previous the previous plan, whose unchanged parts are reused; null for the first plan
     */
    Plan(Sources sources, PlanPolicy policy, ApplicationTable applications, @Nullable Plan previous, Moment now) {

        this.sources = sources;
        this.policy = policy;
        this.time = now;
        this.applications = applications;
        Map<String, RegisteredApplication> byName = applications.applications();
        ProblemFinder finder = new ProblemFinder(sources, byName, now.wall());
        applications.refusals().forEach((source, reasons) -> reasons.forEach(reason -> finder.add(reason, source)));
        finder.findMissingBackends(applications);

        routes = AssignedRoutes.assign(applications, policy, previous == null ? null : previous.routes);
        decisions = OperatorDecisions.of(policy.operator().shared(), sources, now.wall());
        SpecDerivation derivation = new SpecDerivation(policy.operator(), routes, applications, finder);
        // A tenant can cause the root to be created, but must not thereby expose the operator's names on another port.
        localHttps =
                policy.material().localRootPublished() ? derivation.addLocalHttps(applications.claims()) : List.of();
        applicationPlanner = new ApplicationPlanner(sources, policy, decisions, derivation.listeners(), now);
        List<ApplicationPlanner.Planned> memo = previous == null
                ? List.of()
                : applicationPlanner.reusable(previous.applicationPlanner, previous.planned);
        planned = applicationPlanner.planAll(applications, routes, memo);
        ProxySpec derived = derivation.derive(upstreams(), policy.material());
        spec = previous == null ? withRevision(derived, 1) : previous.nextRevision(derived);

        finder.findOpenPorts(spec);
        certificateQuota = previous == null ? new CertificateQuota() : previous.certificateQuota.next(now.uptime());
        certificateHosts = findCertificateHosts(finder);
        applications.closed().problems(routes, byName, now).forEach(finder::add);
        List<Problem> problems =
                finder.find(routes.assignment(), planned, previous == null ? List.of() : previous.status.problems());
        refusals = finder.bySource();
        status = describe(problems);
        deadline = Uptime.earliest(
                certificateQuota.deadline(),
                decisions.maintenanceEnd().map(now::toUptime),
                applications.closed().nextReport(applications.leftovers(), now));
    }

    Sources sources() {
        return sources;
    }

    PlanPolicy policy() {
        return policy;
    }

    Moment time() {
        return time;
    }

    ApplicationTable applications() {
        return applications;
    }

    List<Route> routesOf(String application) {
        return routes.of(application);
    }

    /** Returns whether an application's host on the unencrypted default port is also served on the HTTPS port. */
    boolean hasLocalHttps(String application, String host) {
        return localHttps.stream()
                .anyMatch(route -> route.host().equals(host) && route.upstream().equals(application));
    }

    /** Returns a note that says how to get HTTPS, if the local names of these applications only wait for that step. */
    public List<String> localHttpsNotes(Set<String> names) {
        boolean waiting = !policy.material().localRootPublished()
                && new LocalHttpsRoutes(policy.operator().claims(), routes.assignment(), applications.claims())
                        .derive().stream().anyMatch(route -> names.contains(route.upstream()));
        return waiting
                ? List.of("to serve local names over HTTPS as well, run 'scrimp ca' on a load balancer")
                : List.of();
    }

    AssignedRoutes routes() {
        return routes;
    }

    /**
     * Returns a supplier that serializes the route claims, so that {@link Registry#restoreClaims} can restore them
     * after a restart. Any thread may call the supplier.
     */
    public Supplier<String> claimsToSave() {
        return applications.claims()::toText;
    }

    ProxySpec spec() {
        return spec;
    }

    public RegistryStatus status() {
        return status;
    }

    /**
     * Returns the hosts that are eligible for a certificate, each mapped to its owner's permissions. This load balancer
     * must terminate TLS for the host, and the host must fit within its owner's quota. Wildcard hosts are eligible, but
     * a bare {@code *} is not.
     */
    public Map<String, Claims> certificateHosts() {
        return certificateHosts;
    }

    /** Returns the problems to report to a backend or lease, such as rejected domains or endpoints. */
    List<Problem> refusalsOf(Source source) {
        return List.copyOf(refusals.getOrDefault(source.handle(), Set.of()));
    }

    /** Returns the planner's decisions about versions, for each application that has a rollout. */
    Map<String, RolloutSnapshot> rollouts() {
        Map<String, RolloutSnapshot> rollouts = new HashMap<>();
        for (ApplicationPlanner.Planned result : planned) {
            RegisteredApplication application = result.application();
            if (application.rollout() != RolloutSnapshot.NONE) {
                rollouts.put(application.name(), application.rollout());
            }
        }
        return rollouts;
    }

    /**
     * Estimates how much heap this load balancer needs to keep track of all applications, including static backends and
     * recently stopped applications. The result includes an allowance of 50% for their traffic history and
     * announcements.
     */
    public long heapBytes() {
        return planned.stream().mapToLong(ApplicationPlanner.Planned::heapBytes).sum() * 3 / 2;
    }

    /** Returns the applications to announce to parent load balancers, with their routes and endpoints. */
    public List<ExportedUpstream> served() {
        if (served == null) {
            served = ExportedUpstreams.of(
                    spec,
                    routes,
                    applications.applications(),
                    policy.operator().claims().defaults(),
                    decisions);
        }
        return served;
    }

    /**
     * Returns when the plan must be recomputed even if its inputs do not change. This happens when certificate quota
     * becomes available, a maintenance period ends, or a warning about blocked routes is due.
     */
    Optional<Uptime> deadline() {
        return deadline;
    }

    /**
     * Returns whether this plan must be recomputed. That is the case when its deadline has passed, or when the system
     * clock has been adjusted, which makes the plan's dates wrong.
     */
    boolean isOutdated(Moment now) {
        return deadline.filter(now::hasReached).isPresent() || !now.startedAt().equals(time.startedAt());
    }

    private List<UpstreamSpec> upstreams() {
        List<UpstreamSpec> upstreams = new ArrayList<>(planned.size());
        for (ApplicationPlanner.Planned result : planned) {
            if (result.upstream() != null) {
                upstreams.add(result.upstream());
            }
        }
        return upstreams;
    }

    private RegistryStatus describe(List<Problem> problems) {
        Set<String> needed = applications.neededSources();
        List<MemberStatus> members = sources.members()
                .filter(known -> !known.isAway() || needed.contains(known.handle()))
                .map(MemberSource::status)
                .sorted(Comparator.comparing(MemberStatus::handle))
                .toList();
        List<LeaseStatus> leases = sources.leases()
                .map(lease -> LeaseStatus.of(lease.endpoint(), applications, routes, decisions, refusals))
                .toList();
        List<ApplicationStatus> statuses = new ArrayList<>(planned.size());
        Map<String, RegistryStatus.OwnSettings> ownSettings = new HashMap<>();
        for (ApplicationPlanner.Planned result : planned) {
            statuses.add(result.status());
            if (result.ownSettings() != null) {
                ownSettings.put(result.application().name(), result.ownSettings());
            }
        }
        return new RegistryStatus(members, statuses, leases, problems, ownSettings);
    }

    private Map<String, Claims> findCertificateHosts(ProblemFinder finder) {
        RouteAssignment assignment = routes.assignment();
        Set<String> decrypted = SpecDerivation.terminatedHosts(spec);
        assignment.withoutCertificate(certificateQuota).forEach((host, application) -> {
            if (decrypted.remove(host)) {
                finder.add(RegistryProblem.TOO_MANY_CERTIFICATE_NAMES.about(application, host));
            }
        });
        Map<String, Claims> rights = assignment.rightsByHost();
        rights.keySet().retainAll(decrypted);
        // Every HTTPS host must be in this map to get a certificate. Give a host with no known owner the permission for
        // just its own name.
        decrypted.forEach(host -> rights.computeIfAbsent(host, only -> new Claims(List.of(only), List.of())));
        return Collections.unmodifiableMap(rights);
    }

    /**
     * Returns {@code next}, numbered one higher than the current spec. If the two differ only in their revision
     * numbers, returns the current spec instead.
     */
    private ProxySpec nextRevision(ProxySpec next) {
        return withRevision(next, spec.revision()).equals(spec) ? spec : withRevision(next, spec.revision() + 1);
    }

    private static ProxySpec withRevision(ProxySpec spec, long revision) {
        return new ProxySpec(
                revision,
                spec.listeners(),
                spec.routes(),
                spec.upstreams(),
                spec.tls(),
                spec.limits(),
                spec.timeouts(),
                spec.trustedProxies(),
                spec.identity());
    }
}
