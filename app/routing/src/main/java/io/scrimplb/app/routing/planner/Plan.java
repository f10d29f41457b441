package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.routing.rollout.RolloutSnapshot;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.filter.SharedServer;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The result of the {@link Planner}: the proxy's spec, the status, the problems and the changes to the guards. Immutable. */
public final class Plan {

    private final PlanSettings settings;
    private final HeapLimit limit;
    private final Admission admission;
    private final SortedMap<String, MergedApplication> applications;
    private final RouteAssignment routes;
    private final Inheritance inheritance;
    private final Guards guards;
    private final List<Guard> guardChanges;
    private final Findings findings;
    private final Listeners listeners;
    private final Upstreams upstreams;
    private final ProxySpec spec;
    private final List<ApplicationStatus> statuses;
    private final List<Problem> problems;
    private final SortedMap<Route, ClosedRoute> closedRoutes;
    private final List<OutdatedDefinition> outdated;

    Plan(PlanSettings settings, Planner.Decisions decisions, List<Guard> guardChanges, Instant now) {
        this.settings = settings;
        this.limit = decisions.limit();
        this.admission = decisions.admission();
        this.applications = decisions.applications();
        this.routes = decisions.routes();
        this.inheritance = decisions.inheritance();
        this.guards = decisions.guards();
        this.guardChanges = settings.knownDefinitions()
                .map(known -> onRoutesOf(known, guardChanges, decisions))
                .orElse(guardChanges);
        this.findings = decisions.findings();
        listeners = new Listeners(settings, routes, findings);
        upstreams = new Upstreams(settings, listeners, findings);

        List<UpstreamSpec> specs = new ArrayList<>();
        for (MergedApplication application : applications.values()) {
            if (!routes.routesOf(application.name()).isEmpty()) {
                for (String key : settings.policy()
                        .claims()
                        .defaults()
                        .ignoredAccessKeys(application.first().application())) {
                    findings.add(
                            application, RegistryProblem.ACCESS_OVERRIDDEN.about(application.name(), arg("key", key)));
                }
                var logins = new AuthBinding(
                        settings.policy().forwarding().logins(),
                        application,
                        routes.hostsOf(application.name()),
                        findings);
                UpstreamSpec upstream =
                        logins.bind(withClosedDefaults(upstreams.build(application, maintenance(application, now))));
                boolean sharesServer =
                        routes.routesOf(application.name()).stream().anyMatch(routes::sharesServer);
                specs.add(sharesServer ? upstream.with(new SharedServer()) : upstream);
            }
        }
        spec = listeners.toSpec(
                specs,
                name -> !settings.knowsProtection()
                        || isUnknown(name)
                        || lacksGuards(name)
                        || lacksDefaults(name)
                        || admitsLostProxy(name));

        new RedirectLoops(routes, listeners).report(applications.values(), findings);

        statuses = describeApplications();
        problems = findings.all();
        closedRoutes = new ClosedRoutes(decisions, settings.policy().claims().tls()).describe();
        outdated = routes.outdated(admission.accepted());
    }

    /** The cluster's own guards for the other routes are still unknown, and must not be replaced. */
    private static List<Guard> onRoutesOf(KnownDefinitions known, List<Guard> changes, Planner.Decisions decisions) {
        Set<Route> routes = known.routesAmong(decisions.admission().accepted());
        return changes.stream()
                .filter(guard -> routes.contains(decisions.guards().resolved(guard.route())))
                .toList();
    }

    private boolean isUnknown(String name) {
        return settings.knownDefinitions()
                .flatMap(known -> application(name)
                        .filter(application -> !application.members().stream().allMatch(known::has)))
                .isPresent();
    }

    /** Maintenance stays with a route whose application is renamed. */
    private Optional<MaintenanceSpec> maintenance(MergedApplication application, Instant now) {
        SharedConfig shared = settings.policy().shared();
        Optional<MaintenanceSpec> own = shared.application(application.name()).maintenance(now);
        Optional<String> former = routes.routesOf(application.name()).stream()
                .flatMap(route -> guards.of(route).offline().stream())
                .map(Guard.Mark::application)
                .filter(name -> own.isEmpty() && routes.routesOf(name).isEmpty())
                .filter(name -> shared.application(name).maintenance(now).isPresent())
                .findFirst();
        former.ifPresent(
                name -> findings.add(application, RegistryProblem.OFFLINE_UNDER_FORMER_NAME.of(arg("former", name))));
        return own.or(() -> former.flatMap(name -> shared.application(name).maintenance(now)));
    }

    /** Returns whether an application answers 503 because a lost guard might have closed it. */
    public boolean lacksGuards(String name) {
        return !settings.knowsGuards()
                && application(name)
                        .map(MergedApplication::first)
                        .filter(first -> !first.onlyRedirects()
                                && first.restrictions(settings.policy()).stream()
                                        .noneMatch(
                                                own -> first.routes().stream().allMatch(own::closes)))
                        .isPresent();
    }

    /** Returns whether an application answers 503 because it lacks a filter that all requests should meet. */
    public boolean lacksDefaults(String name) {
        return missingDefaults(name).anyMatch(missing -> !missing.coverage().namesPaths());
    }

    /** Returns the filters that all applications should have, and that this one lacks. */
    public Stream<Restriction> missingDefaults(String name) {
        ApplicationDefaults defaults = settings.policy().claims().defaults();
        return settings.missingDefaults().stream()
                .filter(missing -> application(name).stream()
                        .noneMatch(application -> defaults.accessHashes(
                                        application.first().application())
                                .contains(missing.hash())));
    }

    private UpstreamSpec withClosedDefaults(UpstreamSpec upstream) {
        return upstream.withOnly(Stream.concat(
                        missingDefaults(upstream.name())
                                .filter(missing -> missing.coverage().namesPaths())
                                .map(AccessRule::closing),
                        upstream.filters().stream())
                .toList());
    }

    /** Returns whether an application answers 503 because it would admit every client of a proxy that is no longer trusted. */
    public boolean admitsLostProxy(String name) {
        return !settings.lostProxies().isEmpty()
                && application(name).stream()
                        .flatMap(application -> application.first().admittedNetworks())
                        .anyMatch(admitted -> settings.lostProxies().stream()
                                .flatMap(proxy -> NetworkTypes.network(proxy).stream())
                                .anyMatch(admitted::overlaps));
    }

    /** Returns what the proxy should do. The revision is 0. */
    public ProxySpec spec() {
        return spec;
    }

    /** Returns the port of the applications that name none. */
    public int defaultPort() {
        return settings.policy().claims().defaultListenPort();
    }

    /** Returns whether an upstream's first filter is an allow list that stands in for the maintenance page of HTTP. */
    public boolean hasMaintenanceList(String name) {
        return upstreams.hasMaintenanceList(name);
    }

    /** Returns the guards that this plan sets, changes or ends. The caller must save and replicate them. */
    public List<Guard> guardChanges() {
        return guardChanges;
    }

    /** Returns the problems, sorted by subject and without a date. */
    public List<Problem> problems() {
        return problems;
    }

    /** Returns the routes that answer 503 because of a guard. */
    public SortedMap<Route, ClosedRoute> closedRoutes() {
        return Collections.unmodifiableSortedMap(closedRoutes);
    }

    /** Returns the filters that applications inherit, by name. */
    public Map<String, List<InheritedFilter>> inherited() {
        return Collections.unmodifiableMap(inheritance.inherited());
    }

    /** Returns the applications that inherit from closed routes, by the host and path of each such route. */
    public Map<String, Set<String>> closedHeirs() {
        Map<String, Set<String>> heirs = new HashMap<>();
        closedRoutes
                .keySet()
                .forEach(route -> heirs.computeIfAbsent(route.host() + route.path(), first -> new HashSet<>())
                        .addAll(inheritance.closedBy(route)));
        return heirs;
    }

    public List<OutdatedDefinition> outdated() {
        return outdated;
    }

    /** Returns one line for each problem that concerns the source with the given handle. */
    public List<String> reportFor(String handle) {
        return findings.of(handle).stream()
                .map(problem -> problem.object() + ": " + problem.details())
                .toList();
    }

    /** Returns why some applications of the source with the given handle do not fit into the memory, if that is so. */
    public List<String> excessOf(String handle) {
        return findings.of(handle).stream()
                .filter(problem -> problem.code() == RegistryProblem.TOO_MANY_APPLICATIONS
                        || problem.code() == RegistryProblem.PROTECTION_NOT_READ)
                .map(Problem::details)
                .toList();
    }

    /** Returns whether an application is defined, but is missing from {@link #applications} for lack of memory. */
    public boolean leavesOut(String name) {
        return limit.leavesOut(name);
    }

    /** Returns the status of all applications, sorted by name. */
    public List<ApplicationStatus> applications() {
        return statuses;
    }

    /**
     * Returns the hosts that need a certificate, each with the rights of its source. They can be wildcards, but never
     * {@code *}.
     */
    public Map<String, Claims> certificateHosts() {
        return listeners.certificateHosts();
    }

    /** Returns a note that says how to get HTTPS, if the local names of these applications only wait for that step. */
    public List<String> localHttpsNotes(Set<String> names) {
        boolean waiting = !settings.material().localRootPublished()
                && names.stream().anyMatch(name -> !listeners.localHttpsOf(name).isEmpty());
        return waiting
                ? List.of("to serve local names over HTTPS as well, run 'scrimp certs ca' on a load balancer")
                : List.of();
    }

    /** Returns which versions get requests, for each application that has versions. */
    public Map<String, RolloutSnapshot> rollouts() {
        return applications.values().stream()
                .filter(application -> application.rollout() != RolloutSnapshot.NONE)
                .collect(Collectors.toMap(MergedApplication::name, MergedApplication::rollout));
    }

    /** Returns the definition that supplies the settings of each application, by name. */
    public Map<String, Definition> definitionsInForce() {
        return applications.values().stream()
                .collect(Collectors.toMap(
                        MergedApplication::name,
                        application -> application.first().definition()));
    }

    /** Returns the permitted endpoint addresses of the selected definitions, whether or not they are in use. */
    public Set<InetSocketAddress> addressesOf(Predicate<Definition> selected) {
        return admission.accepted().stream()
                .filter(candidate -> selected.test(candidate.definition()))
                .flatMap(candidate -> candidate.addresses().stream())
                .collect(Collectors.toCollection(HashSet::new));
    }

    /** Maps the handle of each absent member on which an application depends to whether any of its endpoints is in use. */
    public Map<String, Boolean> neededAbsentMembers() {
        return members()
                .filter(member -> member.source().presence() == Source.Presence.ABSENT)
                .collect(
                        Collectors.toMap(member -> member.source().handle(), Plan::seemsReachable, Boolean::logicalOr));
    }

    /**
     * Returns the names of the cached applications that depend on absent members, by the handle of each such member. An
     * application is left out if a present source has its name, or closes one of its routes with a refused definition.
     */
    public Map<String, Set<String>> cachedApplicationsOfAbsent() {
        List<Candidate> away = applications.values().stream()
                .filter(application -> application.first().isCached()
                        && !routes.routesOf(application.name()).isEmpty())
                .flatMap(application -> application.members().stream())
                .filter(member -> member.source().isAbsent() && member.isCached())
                .toList();
        if (away.isEmpty()) {
            return Map.of();
        }
        Set<String> presentNames = new HashSet<>();
        Set<Route> refusedRoutes = new HashSet<>();
        admission.accepted().stream()
                .filter(candidate -> !candidate.source().isAbsent())
                .forEach(candidate -> presentNames.add(candidate.name()));
        for (Admission.Refusal refusal : admission.refused()) {
            if (!refusal.definition().source().isAbsent()) {
                presentNames.add(refusal.definition().application().name());
                refusedRoutes.addAll(refusal.routes());
            }
        }
        return away.stream()
                .filter(member ->
                        !presentNames.contains(member.name()) && Collections.disjoint(refusedRoutes, member.routes()))
                .collect(Collectors.groupingBy(
                        member -> member.source().handle(), Collectors.mapping(Candidate::name, Collectors.toSet())));
    }

    /** A UDP port cannot be checked, but one behind a tunnel has gone with its backend. */
    private static boolean seemsReachable(Candidate member) {
        return member.endpoints().stream()
                .anyMatch(endpoint ->
                        member.application().protocol().usesTcp() || !TunnelAddress.is(endpoint.getAddress()));
    }

    private Stream<Candidate> members() {
        return applications.values().stream().flatMap(application -> application.members().stream());
    }

    /** Estimates the heap that a load balancer needs for these applications, in bytes. */
    public long heapBytes() {
        long endpoints = admission.accepted().stream()
                .mapToLong(candidate -> Math.max(1, candidate.addresses().size()))
                .sum();
        return applications.size() * HeapLimit.APPLICATION_BYTES
                + endpoints * HeapLimit.ENDPOINT_BYTES
                + routes.served().size() * HeapLimit.ROUTE_BYTES;
    }

    /** Returns the applications to announce to parent load balancers, sorted by name. */
    public List<ExportedUpstream> served() {
        var exports = new ExportedUpstreams(settings.policy(), routes, guards, upstreams);
        return spec.upstreams().stream()
                .flatMap(upstream ->
                        application(upstream.name()).map(application -> exports.of(application, upstream)).stream())
                .toList();
    }

    /** Returns placeholders for the closed routes, which parent load balancers must not send elsewhere either. */
    public List<Application> closed() {
        return new ExportedUpstreams(settings.policy(), routes, guards, upstreams).closed();
    }

    /** Returns how the lease with the given ID, which defines the named application, is served. */
    public LeaseStatus lease(String id, String name) {
        List<String> lines = new ArrayList<>(reportFor(id));
        Set<String> hosts = Set.of();
        for (Candidate member :
                application(name).map(MergedApplication::members).orElse(List.of())) {
            if (member.source().handle().equals(id)) {
                AdminState state = stateOf(member);
                if (state == AdminState.ENABLED) {
                    hosts = routes.hostsOf(name);
                } else {
                    lines.add(0, "an operator has set it to " + state.name().toLowerCase(Locale.ROOT));
                }
            }
        }
        return new LeaseStatus(id, name, hosts, routes.routesOf(name), lines);
    }

    AdminState stateOf(Candidate member) {
        return member.endpoints().isEmpty()
                ? AdminState.ENABLED
                : upstreams.state(member, member.endpoints().get(0));
    }

    Optional<MergedApplication> application(String name) {
        return Optional.ofNullable(applications.get(name));
    }

    PlanSettings settings() {
        return settings;
    }

    HeapLimit limit() {
        return limit;
    }

    Admission admission() {
        return admission;
    }

    Guards guards() {
        return guards;
    }

    Inheritance inheritance() {
        return inheritance;
    }

    RouteAssignment routes() {
        return routes;
    }

    Listeners listeners() {
        return listeners;
    }

    Findings findings() {
        return findings;
    }

    private List<ApplicationStatus> describeApplications() {
        SortedMap<String, ApplicationStatus> described = new TreeMap<>();
        for (Admission.Refusal refusal : admission.refused()) {
            Application refused = refusal.definition().application();
            if (!refused.isClosed()) {
                var status = new ApplicationStatus(refused.name(), null, List.of(), List.of(), null);
                described.put(refused.name(), status.withTitle(titleOf(refused)));
            }
        }
        applications.forEach((name, application) -> described.put(name, describe(application)));
        return withDistinctTitles(described.values());
    }

    /** The title follows the definition, so that an application keeps it while its routes are not served. */
    private static String titleOf(Application defined) {
        return ApplicationStatus.titleOf(defined.name(), defined.domains(), defined.paths());
    }

    /** Adds the name to a title that several applications have, for example on different ports. */
    private static List<ApplicationStatus> withDistinctTitles(Collection<ApplicationStatus> all) {
        Map<String, Long> uses =
                all.stream().collect(Collectors.groupingBy(ApplicationStatus::title, Collectors.counting()));
        return all.stream()
                .map(application -> uses.getOrDefault(application.title(), 0L) > 1
                        ? application.withTitle(application.title() + " (" + application.name() + ")")
                        : application)
                .toList();
    }

    private ApplicationStatus describe(MergedApplication application) {
        List<EndpointStatus> endpoints = new ArrayList<>();
        for (Candidate member : application.members()) {
            // Behind a redirect, a server gets no requests, so its state says nothing about the application.
            if (member.onlyResponds() || application.first().alwaysResponds()) {
                endpoints.add(describe(member, null));
            } else if (!member.isDownAtChild()) {
                member.endpoints().forEach(address -> endpoints.add(describe(member, address)));
            }
        }
        endpoints.sort(Comparator.comparing(EndpointStatus::member).thenComparing(EndpointStatus::address));
        Candidate first = application.first();
        return new ApplicationStatus(
                first.name(),
                titleOf(first.application()),
                first.application().protocol().label(),
                routes.routesOf(first.name()),
                endpoints,
                endpoints.isEmpty() ? first.source().forgottenAt() : null,
                0,
                application.rollout().status());
    }

    /** @param address null if a filter responds in place of an endpoint */
    private EndpointStatus describe(Candidate member, @Nullable InetSocketAddress address) {
        Source source = member.source();
        String machine = source.kind() == Source.Kind.MEMBER && address != null ? source.machine() : "";
        var origin = new EndpointStatus.Origin(
                machine, "", member.application().options().definedIn());
        if (address == null) {
            return new EndpointStatus(
                    source.handle(),
                    EndpointStatus.RESPONDS,
                    member.application().weight(),
                    null,
                    false,
                    0,
                    Map.of(),
                    "",
                    origin,
                    null);
        }
        String version = member.version().text();
        String name = Upstreams.endpointName(member);
        return new EndpointStatus(
                source.handle(),
                AddressText.of(address),
                upstreams.weight(member, address),
                version.isEmpty() ? null : version,
                source.presence() == Source.Presence.SUSPECTED || source.presence() == Source.Presence.LEAVING,
                0,
                Map.of(),
                name.equals(Integer.toString(address.getPort())) ? "" : name,
                origin,
                address);
    }
}
