package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.certificates.TlsMaterial;
import io.scrimplb.app.core.process.ClockSteps;
import io.scrimplb.app.model.application.Effects;
import io.scrimplb.app.routing.rollout.Rollouts;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.seed.io.IpLiteral;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Turns events into changes of the {@link Sources} and the policy, passes them to the {@link Planner}, and holds the current
 * {@link Plan}. It never blocks. Only the control thread may use it.
 *
 * <p>Methods that take a change return whether the desired state or the problems may have changed. Time has effects only in
 * {@link #expire()}, which has to be called after {@link #timeUntilDeadline()}.
 */
public final class Registry {
    /**
     * How long members with join tokens wait after the first view, unless all backends have announced their applications
     * earlier. A load balancer that has just started remembers nobody, so the first member would get what belongs to others. If
     * the first view has no backend, the others may still come one by one, and the whole time has to pass.
     */
    static final Duration LIMITED_WAIT = Duration.ofSeconds(5);

    /** What holds for this load balancer as the source of its own applications. */
    public static final MemberFacts OWN = new MemberFacts(Claims.UNLIMITED, IpLiteral.parse("127.0.0.1"));

    /** Time between two reads of the network interfaces. */
    private static final Duration INTERFACE_INTERVAL = Duration.ofSeconds(10);

    private final Clock clock;
    private final LongSupplier nanoTime;
    private final long startNanos;
    private final Supplier<Set<InetAddress>> interfaces;
    private final ReachabilityChecks reachability = new ReachabilityChecks();
    private final Rollouts rollouts = new Rollouts();
    private final ClockSteps clockSteps;
    private Instant startedAt;
    private Uptime interfacesReadAt = Uptime.START;
    private Planner planner;

    /** Null if the planner has seen changes since the last plan. */
    private @Nullable Plan plan;

    private Runnable closedPathsListener = () -> {};
    private long closedPathsRevision;

    private Predicate<MemberFacts> admitted = facts -> true;
    private boolean leasesRestored;
    private boolean viewed;
    private boolean backendsInFirstView;
    /** When members with join tokens stop waiting; empty once they have. */
    private Optional<Uptime> limitedWaitEnd = Optional.empty();

    /** @param applicationHeapBytes heap that announced applications may take */
    public Registry(RegistryPolicy policy, Clock clock, TlsMaterial material, long applicationHeapBytes) {
        this(
                policy,
                clock,
                System::nanoTime,
                material,
                EndpointAddressRules::readInterfaces,
                new ApplicationQuota(applicationHeapBytes, Runtime.getRuntime().availableProcessors()));
    }

    /** @param interfaces reads the present addresses of this host */
    Registry(
            RegistryPolicy policy,
            Clock clock,
            LongSupplier nanoTime,
            TlsMaterial material,
            Supplier<Set<InetAddress>> interfaces,
            ApplicationQuota quota) {
        this.clock = clock;
        this.nanoTime = nanoTime;
        this.interfaces = interfaces;
        this.startNanos = nanoTime.getAsLong();
        this.startedAt = clock.instant();
        this.clockSteps = new ClockSteps(startedAt, startNanos);
        var addresses = new EndpointAddressRules(interfaces.get(), policy.forbiddenEndpoints(), Set.of(), Set.of());
        var first = new PlanPolicy(policy, TokenDomains.NONE, addresses, material, false);
        this.planner = new Planner(first, quota, now(), reachability::add);
    }

    /** Returns the plan for all events so far. */
    public Plan plan() {
        if (plan != null) {
            return plan;
        }
        update(planner.policy().withLimitedWait(limitedMembersWait()));
        Plan next = planner.finish(rollouts);
        planner = new Planner(next, reachability::add);
        plan = next;
        Set<InetSocketAddress> away = new HashSet<>();
        sources()
                .away()
                .forEach(known ->
                        away.addAll(applications().endpoints(known.handle()).tcp()));
        reachability.follow(away, applications().neededEndpoints(), next.time().uptime());
        record(applications().setUnreachable(reachability.unreachable()));
        return next;
    }

    /**
     * The effects of a view.
     *
     * @param changed whether the desired state or the problems may have changed
     * @param members joins, leaves and suspicions in order
     */
    public record ViewOutcome(boolean changed, List<MemberChange> members) {}

    /** Takes a new view of the cluster. */
    public ViewOutcome view(ClusterView view) {
        boolean firstView = !viewed;
        viewed = true;
        Uptime now = now().uptime();
        // The backends of an earlier run show who owns which names, so nobody has to wait.
        if (firstView && !leasesRestored && sources().away().isEmpty()) {
            limitedWaitEnd = Optional.of(now.plus(LIMITED_WAIT));
            backendsInFirstView = view.members().stream().anyMatch(member -> member.role() == Role.BACKEND);
        }
        List<MemberChange> changes = new ArrayList<>();
        boolean changed = update(sources().withView(view, retention(), now, changes));
        changed |= update(planner.policy().with(addresses().withLoadBalancersOf(view)));
        return new ViewOutcome(record(changed || firstView), List.copyOf(changes));
    }

    /**
     * Takes a member's announcement. Ignored if the member is not in the view, or has announced something newer.
     *
     * @param facts what the member's connection proves; applications that exceed its rights are refused and reported
     */
    public boolean announced(Member member, Announcement announcement, MemberFacts facts) {
        MemberSource known = sources().find(member);
        if (known == null) {
            return false;
        }
        if (known.isAway()) {
            return update(sources().withLateAnnouncement(known, announcement, retention(), now().uptime()));
        }
        return (known.self() || admitted.test(facts)) && update(sources().withAnnouncement(known, announcement, facts));
    }

    /**
     * Prepares for an announcement of this load balancer itself, which may come before the first view.
     *
     * @param ports those of its directories and sockets
     */
    public boolean self(Member self, Set<Integer> ports) {
        return update(sources().withSelf(self))
                | update(planner.policy().with(addresses().withOwnPorts(ports)));
    }

    /**
     * What happens to an application of a member, or would happen if it announced or removed it. Empty if the member has announced nothing yet.
     *
     * @param isOpen whether the listener of a port is bound
     */
    public Optional<Placement> placement(Member member, Inquiry inquiry, Predicate<ListenPort> isOpen) {
        MemberSource known = sources().find(member);
        MemberFacts facts = provenBy(known);
        if (known == null || facts == null) {
            return Optional.empty();
        }
        Placements placements = new Placements(plan(), now());
        return inquiry.question() == Inquiry.Question.REMOVING
                ? removals(member, inquiry.application())
                        .map(removals -> placements.ofRemoval(known, facts, inquiry, removals))
                : Optional.of(placements.of(known, facts, inquiry, isOpen));
    }

    /** Returns the facts of a member that may ask questions: one that is present and has a valid credential. */
    private @Nullable MemberFacts provenBy(@Nullable MemberSource known) {
        return known == null || known.isAway() || isRevoked(known) ? null : known.self() ? OWN : known.facts();
    }

    private boolean isRevoked(Source.Announcer source) {
        MemberFacts facts = source.facts();
        return facts != null && !(source instanceof MemberSource member && member.self()) && !admitted.test(facts);
    }

    /**
     * The entries that reopen the paths of an application which a member removes. They take effect with {@link #mergeClosedPaths}.
     *
     * @param application as in {@link Inquiry.Question#REOPENING}
     * @return empty if the member has announced nothing yet
     */
    public Optional<List<ClosedPath>> removals(Member member, Application application) {
        MemberSource known = sources().find(member);
        MemberFacts facts = provenBy(known);
        if (known == null || facts == null) {
            return Optional.empty();
        }
        ApplicationTable applications = applications();
        Claims rights = OfferIntake.comparable(facts.claims());
        boolean byName = application.isClosed();
        List<ClosedPath> removals = new ArrayList<>(applications
                .closed()
                .removals(
                        application.name(),
                        rights,
                        source -> !byName && source.equals(known.handle()),
                        name -> byName && applications.waitsForRemoval(name),
                        clock.instant()));
        if (!byName) {
            // A member that removes its own endpoint does not speak for the backends that are only away.
            removals.removeIf(entry -> !entry.rights().equals(rights)
                    || Optional.ofNullable(applications.applications().get(entry.name()))
                            .filter(shared -> !shared.retained().isEmpty())
                            .isPresent());
        }
        return Optional.of(removals);
    }

    /**
     * Merges closed paths from an earlier run, from another load balancer, or from {@link #removals}. If an entry is
     * already known, the newer copy wins.
     */
    public boolean mergeClosedPaths(List<ClosedPath> entries) {
        return record(currentPlanner().merge(entries));
    }

    /**
     * Records the protected paths of the backends of an earlier run, without serving them. For the first start after an upgrade from a
     * version that kept no closed paths. Call it after {@link #policy} and before the first announcement.
     */
    public void closePathsOf(List<SavedBackend> backends) {
        backends.forEach(currentPlanner().intake()::closePathsOf);
        record(true);
    }

    /** All entries, for the next run of this process and for the parents in a tree. */
    public List<ClosedPath> closedPaths() {
        return applications().closed().all();
    }

    /** The entries that another load balancer cannot learn from the members that are present. */
    public List<ClosedPath> closedPathsToShare() {
        return applications().closed().toShare();
    }

    /** @param listener runs during a change after which {@link #closedPaths} or {@link #closedPathsToShare} may differ */
    public void onClosedPathsChanged(Runnable listener) {
        closedPathsListener = listener;
    }

    /** Replaces the {@linkplain Application#closed routes} of the static backends whose documents cannot be read. */
    public boolean unreadableStaticApplications(List<Application> closed) {
        Source.Configuration before = sources().configuration();
        return update(
                sources().with(new Source.Configuration(before.backends(), before.complete(), List.copyOf(closed))));
    }

    /** What it would do to announce an application without a backend process. Changes nothing. */
    public Effects effectsOf(LeasedEndpoint application) {
        return Placements.needsPreview(application, planner.intake(), applications())
                ? new Placements(plan(), now()).ofLease(application)
                : Effects.NONE;
    }

    /** Adds or replaces an application that was announced without a backend process. */
    public boolean leased(LeasedEndpoint application) {
        return update(sources().with(new Source.Lease(application)));
    }

    /**
     * Adds such applications of an earlier run of this process. Call it before the first view. That run knew who owns which
     * names, so nobody has to wait.
     */
    public void restoreLeased(List<LeasedEndpoint> applications) {
        applications.forEach(this::leased);
        leasesRestored = !applications.isEmpty();
    }

    /**
     * Removes such an application. Its endpoint gets no more requests.
     *
     * @param deleted whether somebody ended it on purpose. Otherwise its routes are remembered for a while
     */
    public boolean leaseEnded(String id, boolean deleted) {
        return sources().get(id) instanceof Source.Lease && update(sources().without(id, deleted));
    }

    /**
     * Removes what was announced with a credential that no longer counts, and keeps it out from now on. Only its
     * {@link ClosedPaths} stay.
     *
     * @param check whether a credential counts. Call this again when its answers have changed
     * @return the endpoints that were removed, unless somebody else offers them too
     */
    public Set<InetSocketAddress> admitOnly(Predicate<MemberFacts> check) {
        admitted = check;
        List<Source.Announcer> revoked =
                sources().announcers().filter(this::isRevoked).toList();
        Set<InetSocketAddress> endpoints = new HashSet<>();
        revoked.forEach(source ->
                endpoints.addAll(applications().endpoints(source.handle()).all()));
        update(sources().withoutRevoked(revoked));
        endpoints.removeAll(applications().allEndpoints());
        return endpoints;
    }

    /**
     * Sets the domains of all valid tenant tokens. A tenant does not get a host that another tenant's token covers more
     * specifically.
     */
    public boolean tokenDomains(Set<String> domains) {
        return update(planner.policy().with(new TokenDomains(domains)));
    }

    /** Replaces the applications of the load balancer's own configuration file. Those that are missing were removed on purpose. */
    public boolean staticApplications(List<StaticBackend> fromFile) {
        return staticApplications(fromFile, true);
    }

    /** @param complete false if some may be missing by accident */
    public boolean staticApplications(List<StaticBackend> fromFile, boolean complete) {
        return update(sources().withStaticBackends(fromFile, complete));
    }

    /**
     * Replaces the operator's policy and checks all offers against it if that can matter. The retention stays as it was at the start, and
     * forbidden endpoints stay forbidden.
     */
    public boolean policy(RegistryPolicy next) {
        return update(planner.policy().with(next));
    }

    /** What the versions of applications do. Call {@link #rolloutsChanged} after a change of their status. */
    public Rollouts rollouts() {
        return rollouts;
    }

    public boolean rolloutsChanged() {
        return record(true);
    }

    /** Replaces the certificates of TLS listeners. */
    public boolean material(TlsMaterial next) {
        update(planner.policy().with(next));
        // Even equal material may supply a renewed self-signed certificate.
        return record(true);
    }

    /**
     * Adds backends that an earlier run of this process knew. Call it before the first view. Their applications are served
     * until the cluster says otherwise.
     */
    public void restore(List<SavedBackend> backends) {
        addAway(backends, false);
    }

    /** Away backends whose endpoints serve here. A load balancer that joins cannot find them by itself. */
    public List<SavedBackend> awayInUse() {
        if (sources().away().isEmpty()) {
            return List.of();
        }
        Moment now = now();
        Set<String> inUse = applications().leftovers().stream()
                .flatMap(application -> application.retained().inUse().stream())
                .map(Offer::source)
                .collect(Collectors.toSet());
        return sources().away().stream()
                .filter(known -> inUse.contains(known.handle()))
                .flatMap(known -> known.saved(now).stream())
                // With auto, only this load balancer has proved the direct way. From elsewhere it may cross the
                // Internet.
                .filter(saved -> saved.announcement().tunnel() == TunnelMode.OFF)
                .map(Registry::forOtherHosts)
                .toList();
    }

    /** A connection over loopback proves nothing elsewhere. There it would make the loopback endpoints of the backend valid. */
    private static SavedBackend forOtherHosts(SavedBackend saved) {
        boolean onlyHere =
                saved.facts().address().filter(InetAddress::isLoopbackAddress).isPresent()
                        && !saved.member().address().getAddress().isLoopbackAddress();
        return onlyHere
                ? new SavedBackend(
                        saved.member(), saved.announcement(), saved.facts().at(Optional.empty()), saved.lastSeen())
                : saved;
    }

    /** Adds those of another load balancer's {@link #awayInUse} that are not known here. */
    public boolean adopt(List<SavedBackend> backends) {
        // Counting from now would let load balancers keep a backend for each other indefinitely.
        return addAway(backends, true);
    }

    /** @param sinceLastSeen whether the retention counts from when a backend was last seen, rather than from now */
    private boolean addAway(List<SavedBackend> backends, boolean sinceLastSeen) {
        Moment now = now();
        Sources next = sources();
        for (SavedBackend saved : backends) {
            if (admitted.test(saved.facts())) {
                Uptime left = sinceLastSeen && saved.lastSeen() != null ? now.toUptime(saved.lastSeen()) : now.uptime();
                Duration kept = retention().afterLeaving(saved.announcement().leaving());
                next = next.withAway(saved, now.uptime(), left.plus(kept));
            }
        }
        return update(next);
    }

    /** The backends that the next run of this process should {@linkplain #restore know}. */
    public List<SavedBackend> backendsToSave() {
        Moment now = plan().time();
        return sources()
                .members()
                // The next run would take what they ask for as theirs.
                .filter(known -> known.isTrusted() || limitedWaitEnd.isEmpty())
                .sorted(Comparator.comparingInt(this::turnInNextRun))
                .flatMap(known -> known.saved(now).stream())
                .toList();
    }

    /** Of members with tokens, the first to ask for a name gets it. So those that surely have what they ask for come first. */
    private int turnInNextRun(MemberSource known) {
        if (known.isTrusted()) {
            return 0;
        }
        return known.isAway() ? 2 : plan().refusalsOf(known).isEmpty() ? 1 : 3;
    }

    /** Drops away backends and remembered applications whose time is over, and rereads the addresses of this host. */
    public boolean expire() {
        boolean changed = record(currentPlanner().expire() | (limitedWaitEnd.isPresent() && !limitedMembersWait()));
        Moment now = now();
        if (now.hasReached(interfacesReadAt.plus(INTERFACE_INTERVAL))) {
            interfacesReadAt = now.uptime();
            Set<InetAddress> local = interfaces.get();
            changed |=
                    !local.isEmpty() && update(planner.policy().with(addresses().withLocal(local)));
        }
        return changed;
    }

    /** Returns how long the caller may wait before it calls {@link #expire()}. The result is negative if the call is overdue. */
    public Optional<Duration> timeUntilDeadline() {
        return Uptime.earliest(planner.nextDeadline(), reachability.deadline(), limitedWaitEnd)
                .map(deadline -> deadline.sinceStart().minus(now().uptime().sinceStart()));
    }

    /** Endpoints of away backends that the caller should try to connect to now. Pass the outcome to {@link #checked}. */
    public List<InetSocketAddress> endpointsToCheck() {
        return reachability.due(now().uptime());
    }

    /** Takes the outcome of a check. */
    public boolean checked(InetSocketAddress endpoint, boolean reachable) {
        if (!reachability.checked(endpoint, reachable, now().uptime())) {
            return false;
        }
        // Even an endpoint that is not needed now may be needed in a preview.
        plan = null;
        return currentPlanner().applications().setUnreachable(reachability.unreachable());
    }

    /** The names that members have in the spec, by member id. Away members are included. */
    public Map<String, String> handles() {
        return sources()
                .members()
                .collect(Collectors.toMap(known -> known.member().id(), Source::handle));
    }

    /** Returns the machine names of the members, by handle. Away members are included. */
    public Map<String, String> machineNames() {
        return sources().members().collect(Collectors.toMap(Source::handle, MemberSource::name));
    }

    /** Number of applications, remembered ones included. */
    public int applicationCount() {
        return applications().applications().size();
    }

    /** Estimated heap of all applications, static and remembered ones included. Half is added for their history and announcements. */
    public long heapBytes() {
        return plan().heapBytes() * 3 / 2;
    }

    /** The desired state of the proxy. Its revision grows only if anything else in it changes. */
    public ProxySpec spec() {
        return plan().spec();
    }

    /**
     * Host names that are decrypted here and may have a certificate ordered. Wildcards are included, except {@code *}. Names
     * beyond the quota of members with join tokens are not. Each has the rights of its owner.
     */
    public Map<String, Claims> certificateHosts() {
        return plan().certificateHosts();
    }

    /** What the spec serves, for the parents in a tree. */
    public List<ExportedUpstream> served() {
        return plan().served();
    }

    /**
     * What backends offer and do not get, to be sent to them.
     *
     * @return lines by member id for each backend with an announcement; an empty list if it gets everything
     */
    public Map<String, List<String>> refusals() {
        return sources().present().stream()
                .filter(known -> known.announcement() != null)
                .collect(Collectors.toMap(
                        known -> known.member().id(), known -> ProblemFinder.lines(plan().refusalsOf(known))));
    }

    public RegistryStatus status() {
        return plan().status();
    }

    /**
     * Whether every other member has announced its applications. One that never does keeps this false, so
     * callers that wait for it need a timeout.
     */
    public boolean settled() {
        return viewed && sources().isSettled();
    }

    /** Never true again once it was false. */
    private boolean limitedMembersWait() {
        boolean allAnnounced = backendsInFirstView && settled();
        if (limitedWaitEnd.isPresent() && (allAnnounced || now().hasReached(limitedWaitEnd.get()))) {
            limitedWaitEnd = Optional.empty();
        }
        return limitedWaitEnd.isPresent();
    }

    private Sources sources() {
        return planner.sources();
    }

    private ApplicationTable applications() {
        return planner.applications();
    }

    private EndpointAddressRules addresses() {
        return planner.policy().addresses();
    }

    private RegistryPolicy.Retention retention() {
        return planner.policy().retention();
    }

    private boolean update(Sources next) {
        return update(next, planner.policy());
    }

    private boolean update(PlanPolicy next) {
        return update(sources(), next);
    }

    private boolean update(Sources sources, PlanPolicy policy) {
        Plan before = plan;
        // If the planner fails halfway, the plan has to count as outdated.
        plan = null;
        boolean changed = planner.advance(sources, policy, now());
        plan = before;
        return record(changed);
    }

    /** Returns the planner after telling it the time. */
    private Planner currentPlanner() {
        update(sources());
        return planner;
    }

    /** Records the outcome of an event, and returns {@code changed}. */
    private boolean record(boolean changed) {
        if (changed) {
            plan = null;
        }
        if (closedPathsRevision != applications().closed().revision()) {
            closedPathsRevision = applications().closed().revision();
            closedPathsListener.run();
        }
        return changed;
    }

    private Moment now() {
        Instant wall = clock.instant();
        long nanos = nanoTime.getAsLong();
        Duration uptime = Duration.ofNanos(nanos - startNanos);
        if (clockSteps.next(wall, nanos).map(ClockSteps::logged).isPresent()) {
            startedAt = wall.minus(uptime);
        }
        return new Moment(new Uptime(uptime), wall, startedAt);
    }
}
