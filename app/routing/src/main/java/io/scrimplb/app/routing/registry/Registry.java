package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Branch;
import io.scrimplb.app.model.application.Ending;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.certificates.TlsMaterial;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.DefaultsCheck;
import io.scrimplb.app.routing.planner.Definition;
import io.scrimplb.app.routing.planner.EndpointAddressRules;
import io.scrimplb.app.routing.planner.FileDefaults;
import io.scrimplb.app.routing.planner.Guard;
import io.scrimplb.app.routing.planner.GuardCommand;
import io.scrimplb.app.routing.planner.GuardTransfer;
import io.scrimplb.app.routing.planner.InquiryAnswer;
import io.scrimplb.app.routing.planner.KnownDefinitions;
import io.scrimplb.app.routing.planner.LeaseStatus;
import io.scrimplb.app.routing.planner.ListenPort;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.planner.Plan;
import io.scrimplb.app.routing.planner.PlanInputs;
import io.scrimplb.app.routing.planner.PlanSettings;
import io.scrimplb.app.routing.planner.Planner;
import io.scrimplb.app.routing.planner.RegistryPolicy;
import io.scrimplb.app.routing.planner.RegistryProblem;
import io.scrimplb.app.routing.planner.Source;
import io.scrimplb.app.routing.rollout.Rollouts;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects the inputs of the {@link Planner}, and keeps its latest result. The registry never blocks, and may be used
 * only on the control thread.
 *
 * <p>A method that changes an input returns true if the plan may have changed. The registry has no timer: the caller
 * must call {@link #expire()} after the delay that {@link #timeUntilDeadline()} returns.
 */
public final class Registry {

    /** Time between two checks of an absent member's endpoints, and the precision of its deadlines. */
    static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);

    /** Time between two reads of the network interfaces. */
    private static final Duration INTERFACE_INTERVAL = Duration.ofSeconds(10);

    /**
     * The result of applying a cluster view.
     *
     * @param members the joins, then the departures, then the changed suspicions
     */
    public record ViewOutcome(boolean changed, List<MemberChange> members) {}

    /** The inputs that change by the mere passing of time. */
    private record TimedInputs(
            List<Source> absent,
            List<KnownMember> missing,
            List<Set<String>> cached,
            Optional<Instant> maintenanceEnd) {}

    private final String machine;
    private final Clock clock;
    private final InstantSource monotonicClock;
    private final Supplier<Set<InetAddress>> interfaces;
    private final Members members;
    private final SortedMap<String, LeasedEndpoint> leases = new TreeMap<>();
    private final SortedMap<Route, Guard> guards = new TreeMap<>(Route.ORDER);
    private final Rollouts rollouts = new Rollouts();
    private final Set<InetSocketAddress> unreachable = new HashSet<>();

    /** The endpoints from which members have moved away. One check frees the requests that may still wait there. */
    private final Set<InetSocketAddress> formerAddresses = new HashSet<>();

    private RegistryPolicy policy;
    private EndpointAddressRules addresses;
    private TlsMaterial material;
    private List<StaticBackend> staticBackends = List.of();
    private List<Application> invalidStaticBackends = List.of();
    private Predicate<MemberFacts> admitted = facts -> true;
    private Consumer<List<Guard>> guardListener = changes -> {};
    private Consumer<FileDefaults> defaultsListener = entry -> {};
    private FileDefaults ownDefaults;
    private List<FileDefaults> allDefaults = List.of();

    /** The filters for all applications that the last reload would have lost, which is why it was refused. */
    private List<FileDefaults.Place> refusedLoss = List.of();

    private long heapLimitBytes = Long.MAX_VALUE;
    private boolean caughtUp = true;
    private Optional<KnownDefinitions> limit = Optional.empty();
    private boolean knowsGuards = true;
    private boolean accepting = true;
    private boolean viewed;
    private Instant nextInterfaceRead;
    private Instant nextCheck;

    /** Null if an input has changed. */
    private @Nullable Plan plan;

    private @Nullable TimedInputs planned;
    private ProxySpec spec = ProxySpec.empty();

    /** @param machine the name of this load balancer's machine */
    public Registry(String machine, RegistryPolicy policy, Clock clock, TlsMaterial material) {
        this(machine, policy, clock, System::nanoTime, material, EndpointAddressRules::readInterfaces);
    }

    /** @param interfaces reads the present addresses of this host */
    Registry(
            String machine,
            RegistryPolicy policy,
            Clock clock,
            LongSupplier nanoTime,
            TlsMaterial material,
            Supplier<Set<InetAddress>> interfaces) {
        Instant start = clock.instant();
        long startNanos = nanoTime.getAsLong();
        this.machine = machine;
        this.ownDefaults = FileDefaults.none("", machine);
        this.policy = policy;
        this.clock = clock;
        this.monotonicClock = () -> start.plusNanos(nanoTime.getAsLong() - startNanos);
        this.material = material;
        this.interfaces = interfaces;
        this.members = new Members(policy.retention(), clock, monotonicClock);
        this.addresses = new EndpointAddressRules(
                interfaces.get(),
                Set.copyOf(policy.forwarding().listenAddresses()),
                policy.forbiddenEndpoints(),
                Set.of(),
                Set.of());
        this.nextInterfaceRead = start.plus(INTERFACE_INTERVAL);
        this.nextCheck = start;
    }

    // ---- The plan

    /** Returns the plan for the present inputs, and computes it first if any of them has changed. */
    public Plan plan() {
        if (plan != null) {
            return plan;
        }
        planned = timedInputs();
        FileDefaults defaults = checkDefaults().entry(clock.instant());
        if (!defaults.equals(ownDefaults)) {
            ownDefaults = defaults;
            defaultsListener.accept(defaults);
        }
        Plan next = planFor(definitions(), policy, guards.values());
        rollouts.apply(next.rollouts());
        // Until it serves, a load balancer may lack guards, and would replace them by those of weaker definitions.
        if (accepting && caughtUp && !next.guardChanges().isEmpty()) {
            next.guardChanges().forEach(guard -> guards.put(guard.route(), guard));
            guardListener.accept(next.guardChanges());
        }
        if (!next.spec().withRevision(spec.revision()).equals(spec)) {
            spec = next.spec().withRevision(spec.revision() + 1);
        }
        Map<String, Boolean> needed = next.neededAbsentMembers();
        members.absent()
                .forEach(known -> known.setInUse(
                        needed.getOrDefault(known.handle(), false),
                        monotonicClock.instant(),
                        policy.retention().rememberFor()));
        Map<String, Set<String>> cached = next.cachedApplicationsOfAbsent();
        members.absent().forEach(known -> known.retainCached(cached.getOrDefault(known.handle(), Set.of())));
        unreachable.retainAll(next.addressesOf(definition -> definition.source().isAbsent()));
        plan = next;
        return next;
    }

    /** Returns whether the present inputs have been planned. They have not if planning has just failed. */
    public boolean hasPlan() {
        return plan != null;
    }

    Plan planFor(List<Definition> definitions, RegistryPolicy rules, Collection<Guard> known) {
        Instant now = clock.instant();
        return Planner.plan(definitions, settingsWith(rules), rollouts.input(allHaveAnnounced(), now), known, now);
    }

    /** Returns the present inputs, without planning. */
    public PlanInputs inputs() {
        return new PlanInputs(definitions(), settingsWith(policy), List.copyOf(guards.values()));
    }

    private PlanSettings settingsWith(RegistryPolicy rules) {
        Set<String> ownCluster = members.present()
                .filter(member -> !member.isBackend())
                .map(member -> Branch.nameOf(member.member()))
                .collect(Collectors.toSet());
        DefaultsCheck defaults = checkDefaults();
        return new PlanSettings(
                rules,
                addresses,
                material,
                ownCluster,
                Set.copyOf(unreachable),
                caughtUp,
                limit,
                knowsGuards,
                defaults.missing(),
                defaults.lostProxies(),
                heapLimitBytes,
                members.present()
                        .filter(known -> !known.isRevoked(admitted))
                        .flatMap(known ->
                                known
                                        .unreadProtectedHosts(rules.claims().defaults(), monotonicClock.instant())
                                        .stream())
                        .collect(Collectors.toSet()));
    }

    /** Returns the definitions of all sources, whether or not they are served. */
    public List<Definition> definitions() {
        List<Definition> definitions = new ArrayList<>();
        staticBackends.forEach(backend -> definitions.add(
                new Definition(backend.application(), staticSource(backend.application()), backend.addresses())));
        invalidStaticBackends.forEach(
                application -> definitions.add(new Definition(application, staticSource(application))));
        members.all()
                .flatMap(known -> known.definitions(monotonicClock.instant()))
                .forEach(definitions::add);
        for (LeasedEndpoint lease : leases.values()) {
            definitions.add(
                    new Definition(lease.application(), Source.ofLease(lease.id(), lease.address(), lease.facts())));
        }
        return definitions;
    }

    private Source staticSource(Application application) {
        return Source.ofStaticBackends(application.origin().kind() == Origin.Kind.DOCUMENT ? "" : machine);
    }

    /** Discards the plan, after a change that has failed halfway. */
    public boolean invalidate() {
        return invalidateIf(true);
    }

    private boolean invalidateIf(boolean changed) {
        if (changed) {
            plan = null;
        }
        return changed;
    }

    /** Returns the desired state of the proxy. Its revision increases only when its content changes. */
    public ProxySpec spec() {
        plan();
        return spec;
    }

    public RegistryStatus status() {
        Plan current = plan();
        Map<String, Boolean> needed = current.neededAbsentMembers();
        List<MemberStatus> shown = new ArrayList<>();
        List<Problem> problems = new ArrayList<>(current.problems());
        problems.addAll(problemsOfDefaults(current));
        for (KnownMember known :
                members.all().sorted(Comparator.comparing(KnownMember::handle)).toList()) {
            problems.addAll(known.refusals());
            Boolean inUse = needed.get(known.handle());
            if (!known.isAbsent() || inUse != null) {
                shown.add(known.status());
            }
            if (inUse != null && known.isMissing(monotonicClock.instant())) {
                RegistryProblem code = inUse ? RegistryProblem.BACKEND_MISSING : RegistryProblem.BACKEND_UNREACHABLE;
                problems.add(code.about(KnownMember.nameOf(known.member())));
            } else if (known.isMissing(monotonicClock.instant())
                    && known.hasSecret()
                    && members.present().noneMatch(known::isLike)) {
                // An invited backend is reported with its credential, and one with a token is expected to come and go.
                problems.add(RegistryProblem.BACKEND_LEFT.about(KnownMember.nameOf(known.member())));
            }
        }
        List<LeaseStatus> leased = leases.values().stream()
                .map(lease -> current.lease(lease.id(), lease.application().name()))
                .toList();
        return new RegistryStatus(
                shown,
                current.applications(),
                leased,
                problems,
                List.copyOf(current.closedRoutes().values()),
                current.definitionsInForce(),
                current.outdated(),
                current.inherited());
    }

    /** Returns the problems to report to each member that has announced, by member ID. */
    public Map<String, List<String>> refusals() {
        Plan current = plan();
        return members.present()
                .filter(KnownMember::hasAnnounced)
                .collect(Collectors.toMap(
                        known -> known.member().id(),
                        known -> Stream.concat(
                                        known.announcement().refusals().stream(),
                                        current.reportFor(known.handle()).stream())
                                .toList()));
    }

    /** Returns why some of a member's definitions are not even considered, such as lack of memory. */
    public List<String> excessOf(Member member) {
        return members.find(member)
                .map(known -> Stream.concat(
                                known.announcement().refusals().stream(), plan().excessOf(known.handle()).stream())
                        .toList())
                .orElse(List.of());
    }

    // ---- Members

    /** Returns the names of the applications that absent members last announced, by the name of their machine. */
    public Map<String, SortedSet<String>> applicationsOfAbsent() {
        return members.absent()
                .collect(Collectors.groupingBy(
                        known -> KnownMember.nameOf(known.member()),
                        Collectors.flatMapping(
                                known -> known.announcement().applications().stream()
                                        .map(Application::name),
                                Collectors.<String, SortedSet<String>>toCollection(TreeSet::new))));
    }

    public ViewOutcome applyView(ClusterView view) {
        List<MemberChange> changes = members.apply(view);
        if (changes.stream().anyMatch(change -> change.event() == MemberEvent.LEAVE)) {
            nextCheck = monotonicClock.instant();
        }
        boolean changed = setAddresses(addresses.withLoadBalancersOf(view)) || !viewed || !changes.isEmpty();
        viewed = true;
        return new ViewOutcome(invalidateIf(changed), List.copyOf(changes));
    }

    /**
     * Applies a member's announcement, unless the member is unknown or revoked, or the announcement is outdated.
     *
     * @param facts the member's verified address and rights
     */
    public boolean applyAnnouncement(Member member, Announcement announcement, MemberFacts facts) {
        KnownMember known = members.find(member).orElse(null);
        if (known == null || !(known.isSelf() || admitted.test(facts))) {
            return false;
        }
        boolean moved = !known.hasFacts(facts)
                || !Objects.equals(known.announcement().advertiseAddress(), announcement.advertiseAddress());
        if (moved && !known.announcement().applications().isEmpty()) {
            formerAddresses.addAll(tcpAddressesOf(source -> source.handle().equals(known.handle())));
        }
        return invalidateIf(members.apply(known, announcement, facts));
    }

    /**
     * Registers this load balancer as a member, so that its own applications are served before it joins the cluster.
     *
     * @param ports the internal ports of local directories and sockets, which other sources may not announce
     */
    public boolean registerSelf(Member self, Set<Integer> ports) {
        boolean isNew = members.find(self).isEmpty();
        if (isNew) {
            members.add(self, true);
        }
        return invalidateIf(setAddresses(addresses.withOwnPorts(ports)) || isNew);
    }

    private boolean setAddresses(EndpointAddressRules next) {
        boolean changed = !next.equals(addresses);
        addresses = next;
        return changed;
    }

    /** Returns whether all members have announced. One may never do so, so a caller that waits needs a timeout. */
    public boolean settled() {
        return viewed && allHaveAnnounced();
    }

    private boolean allHaveAnnounced() {
        return members.present().allMatch(KnownMember::hasAnnounced);
    }

    /** Maps the ID of each present or absent member to its handle, which is its name in the spec. */
    public Map<String, String> handles() {
        return members.all().collect(Collectors.toMap(known -> known.member().id(), KnownMember::handle));
    }

    /** Maps the handle of each present or absent member to the name of its machine. */
    public Map<String, String> machineNames() {
        return members.all()
                .collect(Collectors.toMap(KnownMember::handle, known -> KnownMember.nameOf(known.member())));
    }

    /** Returns the applications that are announced as drained, by member ID. Members that have none are omitted. */
    public Map<String, Set<String>> announcedDrains() {
        return members.all()
                .filter(known -> !known.announcement().drained().isEmpty())
                .collect(Collectors.toMap(
                        known -> known.member().id(),
                        known -> known.announcement().drained()));
    }

    /**
     * Drops the definitions whose credentials fail a check, and refuses them from now on. Their guards remain.
     *
     * @return the endpoint addresses that are no longer in use
     */
    public Set<InetSocketAddress> admitOnly(Predicate<MemberFacts> check) {
        admitted = check;
        List<KnownMember> revoked =
                members.all().filter(known -> known.isRevoked(check)).toList();
        if (revoked.isEmpty()
                && leases.values().stream().map(LeasedEndpoint::facts).allMatch(check)) {
            return Set.of();
        }
        Set<InetSocketAddress> unused = plan().addressesOf(definition -> true);
        revoked.forEach(known -> known.removeApplications(application -> true));
        members.forgetExpired();
        leases.values().removeIf(lease -> !check.test(lease.facts()));
        plan = null;
        unused.removeAll(plan().addressesOf(definition -> true));
        return unused;
    }

    // ---- Absent members

    /** Returns the members to {@linkplain #restore restore} in the next run. */
    public List<SavedBackend> backendsToSave() {
        return members.all().flatMap(known -> known.toSaved().stream()).toList();
    }

    /** Adds the members that the previous run saved, as absent. Call this before the first view. */
    public void restore(List<SavedBackend> backends) {
        backends.stream()
                .filter(saved -> admitted.test(saved.facts()))
                .forEach(saved -> members.addAbsent(saved, Duration.ZERO));
        plan = null;
    }

    /** Returns the absent members that still get requests and that another load balancer could reach. */
    public List<SavedBackend> awayInUse() {
        return members.absent()
                .filter(known -> plan().neededAbsentMembers().getOrDefault(known.handle(), false))
                .flatMap(known -> known.toSaved().stream())
                .filter(saved -> saved.announcement().tunnel() == TunnelMode.OFF)
                .map(SavedBackend::forOtherHosts)
                .toList();
    }

    /**
     * Adds a peer's {@link #awayInUse}. Their time counts from when they were last seen, or else two load balancers
     * could hand a member back and forth for ever.
     */
    public boolean adopt(List<SavedBackend> backends) {
        Instant now = clock.instant();
        backends.stream()
                .filter(saved -> admitted.test(saved.facts()))
                .forEach(saved -> members.addAbsent(
                        saved, Duration.between(Objects.requireNonNullElse(saved.lastSeen(), now), now)));
        return invalidateIf(!timedInputs().equals(planned));
    }

    /** Returns the endpoints of absent members to which the caller should connect now; see {@link #checked}. */
    public List<InetSocketAddress> takeEndpointsToCheck() {
        Instant now = monotonicClock.instant();
        if (formerAddresses.isEmpty() && (members.outdated().findAny().isEmpty() || now.isBefore(nextCheck))) {
            return List.of();
        }
        nextCheck = now.plus(CHECK_INTERVAL);
        Set<InetSocketAddress> due = tcpAddressesOf(source -> source.presence() == Source.Presence.ABSENT);
        due.addAll(formerAddresses);
        formerAddresses.clear();
        // Once a container has stopped answering, whatever answers at its address may be another container.
        plan().addressesOf(definition -> definition.application().hasContainerAddress()).stream()
                .filter(unreachable::contains)
                .forEach(due::remove);
        return List.copyOf(due);
    }

    private Set<InetSocketAddress> tcpAddressesOf(Predicate<Source> selected) {
        return plan().addressesOf(definition -> selected.test(definition.source())
                && definition.application().protocol().usesTcp());
    }

    /** Records whether an endpoint accepted a connection. */
    public boolean checked(InetSocketAddress endpoint, boolean reachable) {
        return invalidateIf(reachable ? unreachable.remove(endpoint) : unreachable.add(endpoint));
    }

    // ---- Other sources and settings

    /** Adds or replaces a lease. */
    public boolean leased(LeasedEndpoint lease) {
        return invalidateIf(!lease.equals(leases.put(lease.id(), lease)));
    }

    public boolean leaseEnded(String id) {
        return invalidateIf(leases.remove(id) != null);
    }

    /** Replaces the static backends of the configuration file and the shared configuration. */
    public boolean setStaticApplications(List<StaticBackend> next) {
        boolean changed = !next.equals(staticBackends);
        staticBackends = List.copyOf(next);
        return invalidateIf(changed);
    }

    /** Replaces the {@linkplain Application#closed placeholders} for invalid static backends. */
    public boolean setUnreadableStaticApplications(List<Application> closed) {
        invalidStaticBackends = List.copyOf(closed);
        return invalidateIf(true);
    }

    /** Replaces the operator's policy. Endpoints that were forbidden stay forbidden. */
    public boolean setPolicy(RegistryPolicy next) {
        policy = next;
        addresses = addresses
                .withForbidden(next.forbiddenEndpoints())
                .withListening(next.forwarding().listenAddresses());
        // The policy is also set when this load balancer's own address has appeared or changed.
        readInterfaces();
        return invalidateIf(true);
    }

    /** Sets how much heap the served applications may need together. Initially, there is no limit. */
    public boolean setHeapLimit(long bytes) {
        heapLimitBytes = bytes;
        return invalidateIf(true);
    }

    /** Replaces the certificates of TLS listeners. */
    public boolean setTlsMaterial(TlsMaterial next) {
        material = next;
        return invalidateIf(true);
    }

    /** Returns the rollout state of all applications. Call {@link #rolloutsChanged} after modifying it. */
    public Rollouts rollouts() {
        return rollouts;
    }

    public boolean rolloutsChanged() {
        return invalidateIf(true);
    }

    // ---- Guards

    /** @param listener receives the guards that a plan has changed, to save and replicate them; must not block */
    public void onGuardsChanged(Consumer<List<Guard>> listener) {
        guardListener = listener;
    }

    /** Adds guards from disk, from a peer or from {@link #guardChange}. They are merged with the known ones. */
    public boolean mergeGuards(Collection<Guard> received) {
        boolean changed = false;
        for (Guard guard : received) {
            Guard known = guards.get(guard.route());
            Guard merged = known == null ? guard : known.merge(guard);
            changed |= !merged.equals(known);
            guards.put(guard.route(), merged);
            merged.removal()
                    .filter(removal -> known == null || !known.removal().equals(merged.removal()))
                    .ifPresent(removal -> members.absent()
                            .filter(absent -> !absent.wasSeenAfter(Instant.ofEpochMilli(removal.millis())))
                            .forEach(absent -> absent.removeApplications(
                                    application -> application.name().equals(removal.application()))));
        }
        List<Guard> ended = guards.values().stream()
                .filter(Guard::hasEnded)
                .sorted(Comparator.comparingLong(Guard::stampMillis).reversed())
                .toList();
        ended.stream().skip(Guard.MAX_ENDED).forEach(guard -> guards.remove(guard.route()));
        return invalidateIf(changed);
    }

    /** @param listener receives this load balancer's entry when a plan changes it, to save and replicate it; must not block */
    public void onDefaultsChanged(Consumer<FileDefaults> listener) {
        defaultsListener = listener;
    }

    /** Sets this load balancer's entry, from disk or from {@link #defaultsReopening}. */
    public boolean setOwnDefaults(FileDefaults entry) {
        ownDefaults = entry;
        refusedLoss = List.of();
        return invalidateIf(true);
    }

    /** Sets the filters that the load balancers apply to all applications. */
    public boolean setAllDefaults(Collection<FileDefaults> entries) {
        allDefaults = List.copyOf(entries);
        return invalidateIf(true);
    }

    private DefaultsCheck checkDefaults() {
        return checkDefaults(ownDefaults, policy.claims().defaults());
    }

    private DefaultsCheck checkDefaults(FileDefaults own, ApplicationDefaults defaults) {
        return new DefaultsCheck(
                own, allDefaults, defaults, policy.shared(), policy.forwarding().trustedProxies());
    }

    /**
     * Returns the error with which other defaults would close the applications, unless they are closed already. Until the
     * next call, {@code scrimp reopen defaults} ends what they lack.
     */
    public Optional<Problem> lossWith(ApplicationDefaults next) {
        DefaultsCheck present = checkDefaults();
        DefaultsCheck trial = checkDefaults(present.entry(clock.instant()), next.with(policy.shared()));
        refusedLoss = present.error().isPresent() ? List.of() : trial.lost();
        return trial.refusal().filter(loss -> !refusedLoss.isEmpty());
    }

    /** Returns whether this load balancer's configuration has lost filters for all applications by omission. */
    public boolean hasLostOwnFilters() {
        return checkDefaults().hasLostOwnFilters();
    }

    /** Returns this load balancer's entry for the filters of all applications. */
    public FileDefaults ownDefaults() {
        plan();
        return ownDefaults;
    }

    /** Returns that entry once the console has ended some of the shared filters. */
    public FileDefaults ownDefaultsAfter(Ending ending) {
        plan();
        return checkDefaults().entryAfter(ending, clock.instant());
    }

    /** Returns that entry with the endings of an earlier one. */
    public FileDefaults ownDefaultsWithEndingsOf(FileDefaults earlier) {
        return checkDefaults().entryWithEndingsOf(earlier, clock.instant());
    }

    /** Returns the guards that change when the console ends protection of an application; see {@link GuardCommand#ending}. */
    public List<Guard> guardsAfter(String name, boolean ofOverride, Ending ending) {
        return commandOf(new InquiryAnswer(plan(), Source.ofStaticBackends(""))).ending(name, ofOverride, ending);
    }

    /** The result shares nothing that changes, so another thread may take it over. */
    public GuardTransfer guardTransfer() {
        return new GuardTransfer(plan(), guards.values());
    }

    public Optional<Guard> guardOf(Route stored) {
        return Optional.ofNullable(guards.get(stored));
    }

    private List<Problem> problemsOfDefaults(Plan current) {
        DefaultsCheck check = checkDefaults();
        List<Problem> problems = new ArrayList<>(check.error().stream().toList());
        current.applications().stream()
                .filter(application ->
                        current.lacksDefaults(application.name()) || current.lacksGuards(application.name()))
                .forEach(application -> problems.add(RoutingProblem.CLOSED_WITH_BALANCER.about(application.name())));
        current.applications().stream()
                .filter(application -> current.admitsLostProxy(application.name()))
                .forEach(application -> problems.add(check.lossOfProxies(application.name())));

        return problems;
    }

    /** Answers {@code scrimp reopen defaults}. Returns empty unless this load balancer itself asks and lacks filters. */
    public Optional<DefaultsCheck.Reopening> defaultsReopening(Member member) {
        return members.find(member)
                .filter(KnownMember::isSelf)
                .flatMap(self -> checkDefaults().reopening(refusedLoss, clock.instant()));
    }

    /** Sets whether this load balancer has ever had the shared state of its cluster. If not, all routes are closed. */
    public boolean setCaughtUp(boolean next) {
        caughtUp = next;
        return invalidateIf(true);
    }

    /** Serves no other definitions than these, until {@link #endLimit}. */
    public boolean limitTo(KnownDefinitions known) {
        limit = Optional.of(known);
        return invalidateIf(true);
    }

    public boolean endLimit() {
        limit = Optional.empty();
        return invalidateIf(true);
    }

    /** Sets whether the saved guards were complete, or have been made so. */
    public boolean setKnowsGuards(boolean next) {
        knowsGuards = next;
        return invalidateIf(true);
    }

    /** Sets whether the proxy has begun to accept clients. Before that, plans change no guards. */
    public boolean setAccepting(boolean next) {
        accepting = next;
        invalidateIf(true);
        // Clients see the present routes now, so their guards cannot wait for a plan that includes later changes.
        plan();
        return true;
    }

    /** See {@link #setAccepting}. */
    public boolean isAccepting() {
        return accepting;
    }

    // ---- Commands

    /** Returns whether a member is this load balancer. */
    public boolean isSelf(Member member) {
        return members.find(member).filter(KnownMember::isSelf).isPresent();
    }

    /**
     * Tells a member whether it could add an application, or where that application is served.
     *
     * @param isOpen tests whether the proxy listens on a port
     * @return empty if the member has not announced yet
     */
    public Optional<Placement> placement(Member member, Inquiry inquiry, Predicate<ListenPort> isOpen) {
        List<String> whyUnread = members.find(member)
                .map(KnownMember::announcement)
                .filter(announcement -> announcement.unread().isPresent())
                .map(Announcement::refusals)
                .orElse(List.of());
        // Rewriting a file may be the way to remove an application.
        if (!whyUnread.isEmpty() && inquiry.question() != Inquiry.Question.REWRITING) {
            return Optional.of(new Placement(inquiry.number(), Placement.State.REFUSED, whyUnread));
        }
        return answerTo(member).map(toMember -> {
            Announcement read = decode(inquiry, toMember);
            if (read.applications().isEmpty() || !read.refusals().isEmpty()) {
                return new Placement(inquiry.number(), Placement.State.REFUSED, read.refusals());
            }
            Application wanted = read.applications().get(0);
            InquiryAnswer answer = answerAbout(wanted, member, toMember);
            if (inquiry.question() == Inquiry.Question.REWRITING) {
                return answer.rewriting(inquiry.number(), wanted);
            }
            if (inquiry.question() == Inquiry.Question.SERVING) {
                return answer.serving(inquiry.number(), wanted, isOpen);
            }
            return new Trial(this).adding(inquiry.number(), wanted, answer);
        });
    }

    /** Returns why the key {@code public} cannot be used yet, if a load balancer would refuse it. */
    public Optional<String> obstacleToPublic() {
        return members.present()
                .filter(known -> !known.isBackend() && !known.isSelf())
                .filter(known -> !known.announcement().programVersion().isEmpty()
                        && !known.announcement().knowsPublic())
                .findFirst()
                .map(known -> RegistryProblem.ADD_NEEDS_UPGRADE
                        .of(arg("balancer", KnownMember.nameOf(known.member())))
                        .details());
    }

    private static Announcement decode(Inquiry inquiry, InquiryAnswer toMember) {
        return AnnouncementCodec.decode(
                new MemberDocument(0, inquiry.definition()),
                toMember.requester().claims());
    }

    private InquiryAnswer answerAbout(Application wanted, Member member, InquiryAnswer toMember) {
        boolean isDocument =
                member.role() == Role.LOAD_BALANCER && wanted.origin().kind() == Origin.Kind.DOCUMENT;
        return isDocument ? new InquiryAnswer(plan(), staticSource(wanted)) : toMember;
    }

    /** Answers a member's {@code scrimp remove} or {@code scrimp reopen}, or returns empty if it has not announced yet. */
    public Optional<GuardCommand.GuardChange> guardChange(Member member, Inquiry inquiry) {
        return answerTo(member).map(answer -> switch (inquiry.question()) {
            case REMOVING -> commandOf(answer).removal(inquiry.subject(), clock.instant());
            case UNDOING -> undoing(member, inquiry, answer);
            default -> commandOf(answer).reopening(inquiry.subject(), member.role() == Role.BACKEND, clock.instant());
        });
    }

    private GuardCommand.GuardChange undoing(Member member, Inquiry inquiry, InquiryAnswer toMember) {
        Announcement read = decode(inquiry, toMember);
        if (read.applications().isEmpty()) {
            return new GuardCommand.GuardChange(List.of(), read.refusals(), true);
        }
        Application refused = read.applications().get(0);
        InquiryAnswer answer = answerAbout(refused, member, toMember);
        return commandOf(answer)
                .undoing(
                        refused.name(),
                        new Trial(this).define(refused, answer).plan(),
                        inquiry.subject(),
                        member.role() == Role.BACKEND,
                        clock.instant());
    }

    /** Returns whether a member's credential is limited to certain domains or ports, or is not known. */
    public boolean isLimited(Member member) {
        return members.find(member)
                .flatMap(known -> known.toSource(monotonicClock.instant()))
                .map(Source::isLimited)
                .orElse(true);
    }

    /** Returns the view of this machine's application files, or empty until it has announced them. */
    Optional<InquiryAnswer> answerToSelf() {
        return members.present().filter(KnownMember::isSelf).findFirst().flatMap(self -> answerTo(self.member()));
    }

    GuardCommand commandOf(InquiryAnswer asker) {
        return new GuardCommand(asker, guards.values());
    }

    RegistryPolicy policy() {
        return policy;
    }

    Collection<Guard> guards() {
        return guards.values();
    }

    private Optional<InquiryAnswer> answerTo(Member member) {
        return members.find(member)
                .filter(known -> !known.isAbsent() && !known.isRevoked(admitted))
                .flatMap(known -> known.toSource(monotonicClock.instant()))
                .map(source -> new InquiryAnswer(plan(), source));
    }

    // ---- Time

    /** Applies the deadlines that have passed, and reads this host's addresses again. */
    public boolean expire() {
        members.forgetExpired();
        boolean changed = !timedInputs().equals(planned);
        Instant now = monotonicClock.instant();
        if (!now.isBefore(nextInterfaceRead)) {
            nextInterfaceRead = now.plus(INTERFACE_INTERVAL);
            changed |= readInterfaces();
        }
        return invalidateIf(changed);
    }

    /** Returns whether the addresses of this host have changed. They are kept while they cannot be read. */
    private boolean readInterfaces() {
        Set<InetAddress> local = interfaces.get();
        return !local.isEmpty() && setAddresses(addresses.withLocal(local));
    }

    /** Returns how long the caller may wait before it calls {@link #expire()}; negative if the call is overdue. */
    public Optional<Duration> timeUntilDeadline() {
        return Stream.concat(
                        members.outdated().limit(1).map(known -> Duration.between(monotonicClock.instant(), nextCheck)),
                        maintenanceEnd().map(end -> Duration.between(clock.instant(), end)).stream())
                .min(Comparator.naturalOrder());
    }

    private TimedInputs timedInputs() {
        Instant now = monotonicClock.instant();
        return new TimedInputs(
                members.outdated()
                        .flatMap(known ->
                                Stream.concat(known.toSource(now).stream(), known.sourceOfContainers(now).stream()))
                        .toList(),
                members.absent().filter(known -> known.isMissing(now)).toList(),
                members.absent().map(KnownMember::cached).toList(),
                maintenanceEnd());
    }

    private Optional<Instant> maintenanceEnd() {
        return policy.shared().applications().values().stream()
                .flatMap(override -> override.maintenance().flatMap(MaintenanceSpec::until).stream())
                .filter(clock.instant()::isBefore)
                .min(Comparator.naturalOrder());
    }
}
