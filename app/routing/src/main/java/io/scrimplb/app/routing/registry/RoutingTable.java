package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.certificates.TlsMaterial;
import io.scrimplb.app.core.config.SharedConfig;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.rollout.Rollouts;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What follows from the present members and their offers: the spec, the problems, and the hosts that need certificates.
 * {@link #update} replaces all of it. Not thread-safe.
 */
final class RoutingTable {
    private final MemberTable members;
    private final Collection<LeasedEndpoint> leased;
    private final ApplicationTable applications;
    private final ReachabilityChecks reachability;
    private final EndpointAddressRules addresses;
    private final boolean plansVersions;
    private final CertificateQuota certificateQuota = new CertificateQuota();
    private final AssignedRoutes routes = new AssignedRoutes();
    private final Rollouts rollouts = new Rollouts();
    private final ProblemFinder problemFinder = new ProblemFinder();

    private OperatorDecisions decisions = OperatorDecisions.NONE;
    /** Null until somebody asks, which only a child in a tree does. */
    private @Nullable List<ExportedUpstream> served;

    private long revision;
    private ProxySpec spec = ProxySpec.empty();
    private List<Problem> problems = List.of();

    private Map<String, Claims> certificateHosts = Map.of();

    /**
     * @param leased a live view
     * @param plansVersions false to leave the versions as they are
     */
    RoutingTable(
            MemberTable members,
            Collection<LeasedEndpoint> leased,
            ApplicationTable applications,
            ReachabilityChecks reachability,
            EndpointAddressRules addresses,
            boolean plansVersions) {
        this.plansVersions = plansVersions;
        this.addresses = addresses;
        this.members = members;
        this.leased = leased;
        this.applications = applications;
        this.reachability = reachability;
    }

    /** Lets a copy share the routes of its original. */
    void reuse(RoutingTable original) {
        routes.copyFrom(original.routes);
    }

    void forgetRoutes() {
        routes.copyFrom(new AssignedRoutes());
    }

    /** The revision grows only if anything else in the spec changes. */
    ProxySpec spec() {
        return spec;
    }

    Rollouts rollouts() {
        return rollouts;
    }

    List<Problem> problems() {
        return problems;
    }

    /** As {@link Registry#refusals}. */
    Map<String, List<String>> refusals() {
        Map<String, List<String>> refusals = new HashMap<>();
        for (RegisteredMember known : members.present()) {
            if (known.announcement != null) {
                refusals.put(
                        known.member.id(), List.copyOf(problemFinder.bySource().getOrDefault(known.handle, Set.of())));
            }
        }
        return refusals;
    }

    /** What a member is told about one of its applications. */
    List<String> refusals(RegisteredMember known, String application) {
        String subject = Subject.application(application).toString();
        return problemFinder.bySource().getOrDefault(known.handle, Set.of()).stream()
                .filter(line ->
                        line.startsWith(subject + " ") || line.startsWith(subject + ":") || line.startsWith("member "))
                .toList();
    }

    /** The routes that an application has got. */
    List<Route> routes(String application) {
        return applications.routes(application);
    }

    /** Whether a listener at the port of an endpoint would get what is sent to that endpoint. */
    boolean wouldListenAt(InetSocketAddress endpoint) {
        return spec.listeners().stream()
                .limit(1)
                .anyMatch(any -> addresses.isBoundAt(
                        new InetSocketAddress(any.address().getAddress(), endpoint.getPort()), endpoint));
    }

    /** Whether a member does not get all that it offers. */
    boolean isRefusedSomething(RegisteredMember known) {
        return !problemFinder.bySource().getOrDefault(known.handle, Set.of()).isEmpty();
    }

    /** @param rememberFor how long applications without endpoints keep their routes */
    RegistryStatus status(Duration rememberFor) {
        List<LeaseStatus> leases = leased.stream()
                .map(known -> LeaseStatus.of(known, applications, decisions, problemFinder.bySource()))
                .toList();
        return RegistryStatus.of(members, applications, decisions, rollouts, leases, problems, rememberFor);
    }

    /** As {@link Registry#served}. */
    List<ExportedUpstream> served(RegistryPolicy policy) {
        if (served == null) {
            served = ExportedUpstreams.of(
                    spec, applications.applications(), policy.claims().defaults(), decisions);
        }
        return served;
    }

    Map<String, Claims> certificateHosts() {
        return certificateHosts;
    }

    /** When an update is needed although nothing changed: another host may need a certificate, a maintenance ends, or a closed path has to be reported. */
    Optional<Instant> deadline() {
        return Stream.of(
                        certificateQuota.deadline(),
                        decisions.maintenanceEnd(),
                        applications.closed().nextReport())
                .flatMap(Optional::stream)
                .min(Comparator.naturalOrder());
    }

    /** As {@link Registry#clockSet}. */
    void clockSet(Duration step) {
        certificateQuota.clockSet(step);
    }

    /** @param limitedWait whether members with join tokens get nothing yet */
    void update(RegistryPolicy policy, TokenDomains tokens, TlsMaterial material, boolean limitedWait, Instant now) {
        List<ProblemFinder.Finding> findings = new ArrayList<>();
        served = null;
        applications
                .refusals()
                .forEach((source, message) ->
                        findings.add(new ProblemFinder.Finding(new Subject("member", source), message, source)));
        applications.leftovers().forEach(RegisteredApplication::forgetDerived);
        rollouts.applications().stream()
                .map(applications.applications()::get)
                .filter(Objects::nonNull)
                .forEach(application -> application.derived().planned = false);
        // Plan twice. The version plan decides whose filters are in force, and therefore which offers are rivals. New
        // rivals can in turn change the plan.
        planVersions(now);
        applications.closed().followRivals(applications.applications(), now);
        planVersions(now);
        followAwayBackends(findings, now);
        // Once more, because other endpoints may count as reachable now.
        applications.leftovers().forEach(RegisteredApplication::forgetDerived);
        RouteAssignment assignment = routes.update(applications, policy, tokens, limitedWait);
        Map<ListenPort, PortUsage> ports = applications.claims().ports();
        decisions = OperatorDecisions.of(policy.shared(), members, now);
        ProxySpec next = new SpecDerivation(policy, decisions, addresses)
                .derive(
                        assignment,
                        ports,
                        applications,
                        handles(known -> known.suspected),
                        handles(RegisteredMember::saidGoodbye),
                        material,
                        findings);
        if (revision == 0 || !next.equals(withRevision(spec, 0))) {
            spec = withRevision(next, ++revision);
        }
        findings.addAll(
                ProblemFinder.openPorts(spec, applications.applications(), handles(RegisteredMember::hasTunnel)));
        findCertificateHosts(assignment, findings, now);
        findUnusedSettings(policy.shared(), findings);
        findings.addAll(applications.closed().findings(assignment, applications.applications(), now));

        problems = problemFinder.find(assignment, applications.applications(), findings, now);
    }

    private void planVersions(Instant now) {
        if (!plansVersions) {
            return;
        }
        boolean settled = members.present().stream().allMatch(RegisteredMember::isSettled);
        applications.applications().values().forEach(application -> {
            if (!application.derived().planned) {
                application.planVersions(rollouts, settled, now);
            }
        });
        rollouts.keepOnly(applications.applications().keySet(), now);
    }

    private Set<String> handles(Predicate<RegisteredMember> condition) {
        return members.present().stream()
                .filter(condition)
                .map(known -> known.handle)
                .collect(Collectors.toSet());
    }

    /** Checks the endpoints of away backends that are needed, and reports backends that are missing. */
    private void followAwayBackends(List<ProblemFinder.Finding> findings, Instant now) {
        Set<InetSocketAddress> away = new HashSet<>();
        members.away().forEach(known -> away.addAll(known.tcpEndpoints));
        Set<InetSocketAddress> needed = new HashSet<>();
        Set<String> sources = new HashSet<>();
        applications.neededRetained().forEach(offer -> {
            sources.add(offer.source());
            needed.addAll(offer.protocol().usesTcp() ? offer.endpoints() : List.of());
        });
        reachability.follow(away, needed, now);
        for (RegisteredMember known : members.away()) {
            // A load balancer that is gone is listed as such.
            if (known.missing && known.isBackend() && sources.contains(known.handle)) {
                // A tenant chooses its name, and must not pass for another machine.
                String name = known.isTrusted() ? known.name() : known.handle;
                List<InetSocketAddress> checked =
                        known.tcpEndpoints.stream().filter(needed::contains).toList();
                boolean unreachable = checked.isEmpty()
                        ? known.hadOnlyTunnel()
                        : checked.stream().noneMatch(reachability::isReachable);
                findings.add(new ProblemFinder.Finding(
                        new Subject("backend", name),
                        unreachable
                                ? "left the cluster without saying goodbye, and its applications cannot be reached: check"
                                        + " whether that host runs, and start Scrimp there"
                                : "left the cluster without saying goodbye; its applications are served as long as they"
                                        + " answer: start its backend process again",
                        null,
                        problem -> problem.called(Problem.AWAY, name + " is gone")));
            }
        }
    }

    private void findCertificateHosts(RouteAssignment assignment, List<ProblemFinder.Finding> findings, Instant now) {
        Set<String> decrypted = SpecDerivation.terminatedHosts(spec);
        assignment.withoutCertificate(certificateQuota, now).forEach((host, application) -> {
            if (decrypted.remove(host)) {
                findings.add(new ProblemFinder.Finding(
                        Subject.application(application),
                        "no certificate is ordered for " + host
                                + ", because members with join tokens have too many names:"
                                + " give them separate tokens, or configure a certificate file"));
            }
        });
        Map<String, Claims> rights = assignment.rightsByHost();
        rights.keySet().retainAll(decrypted);
        // A host without a known holder has the right to nothing else.
        decrypted.forEach(host -> rights.computeIfAbsent(host, only -> new Claims(List.of(only), List.of())));
        certificateHosts = Collections.unmodifiableMap(rights);
    }

    /** Settings for a plain name that only tenants use may be meant to protect one of them. */
    private void findUnusedSettings(SharedConfig shared, List<ProblemFinder.Finding> findings) {
        for (String name : applications.qualifiedNames()) {
            String plain = UpstreamSpec.localName(name);
            if (shared.applications().containsKey(plain)
                    && shared.application(plain).owner().isEmpty()
                    && !hasOwnSettings(shared, name, plain)
                    && !applications.applications().containsKey(plain)) {
                findings.add(new ProblemFinder.Finding(
                        Subject.application(name),
                        "is served without the settings of applications/" + plain + ", because the name " + plain
                                + " is the operator's: if they are meant for this tenant, "
                                + ApplicationNames.howToGive(name)));
            }
        }
    }

    /** A drain or a maintenance also makes a document, but does not take the place of filters. */
    private static boolean hasOwnSettings(SharedConfig shared, String qualified, String plain) {
        return shared.application(plain).settings().hasFilters()
                ? shared.application(qualified).settings().hasFilters()
                : shared.applications().containsKey(qualified);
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
