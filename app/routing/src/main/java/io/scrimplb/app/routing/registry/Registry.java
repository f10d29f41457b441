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
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the routing {@link Plan} up to date as backends join, leave and announce applications, and as the configuration
 * changes. It records announcements in {@link Sources}, and has the {@link Planner} compute the result. It never blocks
 * and may be used only on the control thread.
 *
 * <p>Mutating methods return whether the proxy's spec or the problems may have changed. Timeouts are processed only in
 * {@link #expire()}, which must be called once {@link #timeUntilDeadline()} has elapsed.
 */
public final class Registry {
    /**
     * How long tenants (members with join tokens) must wait for their routes after the first cluster view. A newly
     * started load balancer does not know who owns which routes, so the first tenant to announce could take another
     * owner's routes.
     *
     * <p>The wait normally ends early once all backends have announced their applications. If the first view had no
     * backends, the full time applies, because backends may still be joining.
     */
    static final Duration LIMITED_WAIT = Duration.ofSeconds(5);

    /** The rights and address that apply to this load balancer's own applications. */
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

    /** The cached plan, or null if something has changed and the plan must be recomputed. */
    private @Nullable Plan plan;

    private Runnable closedPathsListener = () -> {};
    private long closedPathsRevision;
    private @Nullable Consumer<Plan> claimsListener;
    private @Nullable AssignedRoutes reportedRoutes;

    private Predicate<MemberFacts> admitted = facts -> true;
    private boolean leasesRestored;
    private boolean viewed;
    private boolean backendsInFirstView;
    /**
     * Tenants get no routes for a short time after startup. This is when that wait ends, or empty if they are not
     * waiting.
     */
    private Optional<Uptime> limitedWaitEnd = Optional.empty();

    /** @param applicationHeapBytes the heap budget for announced applications */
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
        this.planner = new Planner(first, quota, now());
    }

    /** Returns the current routing plan, recomputing it first if anything has changed. */
    public Plan plan() {
        if (plan != null) {
            return plan;
        }
        update(planner.policy().withLimitedWait(limitedMembersWait()));
        Plan next = planner.finish(rollouts.input(sources().isSettled(), clock.instant()));
        rollouts.apply(next.rollouts());
        planner = new Planner(next);
        plan = next;
        reportClaims(next);
        Set<InetSocketAddress> away = new HashSet<>();
        sources()
                .away()
                .forEach(known ->
                        away.addAll(applications().endpoints(known.handle()).tcp()));
        reachability.follow(away, applications().neededEndpoints(), next.time().uptime());
        record(applications().setUnreachable(reachability.unreachable()));
        return next;
    }

    private void reportClaims(Plan next) {
        // While the routes of tenants are withheld, the plan does not show which tenant holds a port.
        if (claimsListener != null
                && next.routes() != reportedRoutes
                && !(next.policy().limitedWait() && applications().claims().hasLimitedClaims())) {
            reportedRoutes = next.routes();
            claimsListener.accept(next);
        }
    }

    /** @param listener receives each plan whose {@link Plan#claimsToSave} may have changed */
    public void onClaimsChanged(Consumer<Plan> listener) {
        claimsListener = listener;
    }

    /**
     * Restores the order in which applications claimed their routes in the previous run. Must be called before any
     * application is added. If the text is damaged, a runtime exception is thrown and nothing is restored.
     */
    public boolean restoreClaims(String text) {
        applications().claims().restore(text);
        return record(true);
    }

    /**
     * The result of applying a cluster view.
     *
     * @param changed whether the desired state or the problems may have changed
     * @param members the joins, leaves and suspicions, in that order
     */
    public record ViewOutcome(boolean changed, List<MemberChange> members) {}

    /** Applies a new cluster view. */
    public ViewOutcome view(ClusterView view) {
        boolean firstView = !viewed;
        viewed = true;
        Uptime now = now().uptime();
        // At startup, make tenants wait for their routes until it is clear who owns which route. Skip the wait if state
        // was restored from the previous run, because that state shows the owners.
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
     * Applies a member's announcement. It is ignored if the member is unknown or has already sent a newer announcement.
     *
     * @param facts the facts verified from the member's connection; applications that exceed its rights are rejected
     *     and reported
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
     * Adds this load balancer to the known members, so that it can serve the applications on its own machine before it
     * has joined the cluster.
     *
     * @param ports the internal ports through which it serves local files and Unix sockets. Containers and backends
     *     with join tokens may not use them as endpoints
     */
    public boolean self(Member self, Set<Integer> ports) {
        return update(sources().withSelf(self))
                | update(planner.policy().with(addresses().withOwnPorts(ports)));
    }

    /**
     * Reports how a member's application is routed, or what would happen if the member added or removed it. Returns
     * empty if the member has not sent an announcement yet.
     *
     * @param isOpen tests whether the listener of a port is bound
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

    /**
     * Returns the verified rights and address of a member. Returns null if the member is unknown, is absent or has no
     * valid credential.
     */
    private @Nullable MemberFacts provenBy(@Nullable MemberSource known) {
        return known == null || known.isAway() || isRevoked(known) ? null : known.self() ? OWN : known.facts();
    }

    private boolean isRevoked(Source.Announcer source) {
        MemberFacts facts = source.facts();
        return facts != null && !(source instanceof MemberSource member && member.self()) && !admitted.test(facts);
    }

    /**
     * Prepares to unblock the routes of an application that {@code member} is removing. Routes that had protective
     * filters would otherwise keep answering 503. Pass the result to {@link #mergeClosedPaths} to apply it.
     *
     * @param application the application, or a placeholder with its name; see {@link Inquiry.Question#REOPENING}
     * @return the changes to apply, or empty if the member has not sent an announcement yet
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
            // This backend is removing only its own endpoint, not the whole application. Do not unblock someone else's
            // routes, or routes that a temporarily absent backend may come back to.
            removals.removeIf(entry -> !entry.rights().equals(rights)
                    || Optional.ofNullable(applications.applications().get(entry.name()))
                            .filter(shared -> !shared.retained().isEmpty())
                            .isPresent());
        }
        return Optional.of(removals);
    }

    /**
     * Updates which routes are blocked while their application is gone. The {@code entries} come from disk, from
     * another load balancer, or from {@link #removals}. If one conflicts with a stored record, the newer record wins.
     */
    public boolean mergeClosedPaths(List<ClosedPath> entries) {
        return record(currentPlanner().merge(entries));
    }

    /**
     * Rebuilds the list of routes to block from the {@code backends} saved on disk, without restoring their endpoints.
     * This is needed after upgrading from a release that did not save that list. Call it after {@link #policy} and
     * before the first announcement.
     */
    public void closePathsOf(List<SavedBackend> backends) {
        backends.forEach(currentPlanner().intake()::closePathsOf);
        record(true);
    }

    /**
     * Returns the routes that must answer 503 whenever their application is gone, so that its filters cannot be
     * bypassed. The result is saved to disk and announced to parent load balancers.
     */
    public List<ClosedPath> closedPaths() {
        return applications().closed().all();
    }

    /**
     * Returns the {@code ClosedPath} records to send to other load balancers. Omits the records that they can derive
     * from the current cluster members.
     */
    public List<ClosedPath> closedPathsToShare() {
        return applications().closed().toShare();
    }

    /** @param listener called during any change that may affect {@link #closedPaths} or {@link #closedPathsToShare} */
    public void onClosedPathsChanged(Runnable listener) {
        closedPathsListener = listener;
    }

    /**
     * {@linkplain Application#closed Blocks} the routes of static backends whose configuration cannot be read, so that
     * their requests do not reach another application. Replaces the previous list.
     */
    public boolean unreadableStaticApplications(List<Application> closed) {
        Source.Configuration before = sources().configuration();
        return update(
                sources().with(new Source.Configuration(before.backends(), before.complete(), List.copyOf(closed))));
    }

    /** Predicts the effects of adding a leased endpoint, without adding it. */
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
     * Restores the leased applications of a previous run. Must be called before the first cluster view. Tenants
     * normally wait for their routes after startup. Restored leases already show who owns the routes, so that wait is
     * skipped.
     */
    public void restoreLeased(List<LeasedEndpoint> applications) {
        applications.forEach(this::leased);
        leasesRestored = !applications.isEmpty();
    }

    /**
     * Removes a leased endpoint, which then receives no more requests.
     *
     * @param deleted whether the lease was ended explicitly. If not, its routes are remembered for a while
     */
    public boolean leaseEnded(String id, boolean deleted) {
        return sources().get(id) instanceof Source.Lease && update(sources().without(id, deleted));
    }

    /**
     * Removes all endpoints that were announced with a credential that is no longer valid, and rejects such
     * announcements from now on. Routes that had protective filters stay blocked; see {@link ClosedPaths}.
     *
     * @param check tests whether a credential is valid. Call this method again whenever its results change
     * @return the addresses of the removed endpoints, except those that someone else still announces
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

    /** Replaces the static backends. Backends missing from the list are treated as deliberately removed. */
    public boolean staticApplications(List<StaticBackend> fromFile) {
        return staticApplications(fromFile, true);
    }

    /**
     * Replaces the static backends.
     *
     * @param complete whether {@code fromFile} is known to be the full list. If false, a missing backend is not treated
     *     as deleted, and its routes stay reserved for a while
     */
    public boolean staticApplications(List<StaticBackend> fromFile, boolean complete) {
        return update(sources().withStaticBackends(fromFile, complete));
    }

    /**
     * Replaces the operator's policy and revalidates the applications that it may affect. The retention settings keep
     * their startup values, and forbidden endpoints stay forbidden.
     */
    public boolean policy(RegistryPolicy next) {
        return update(planner.policy().with(next));
    }

    /** Returns the rollout state of all applications. Call {@link #rolloutsChanged} after modifying it. */
    public Rollouts rollouts() {
        return rollouts;
    }

    public boolean rolloutsChanged() {
        return record(true);
    }

    /** Replaces the certificates of TLS listeners. */
    public boolean material(TlsMaterial next) {
        update(planner.policy().with(next));
        // Always report a change. Even if the new TlsMaterial equals the old one, its self-signed certificate may have
        // been renewed.
        return record(true);
    }

    /**
     * Restores the backends saved by a previous run. Must be called before the first cluster view. Their applications
     * are served until the cluster provides newer information.
     */
    public void restore(List<SavedBackend> backends) {
        addAway(backends, false);
    }

    /**
     * Returns the backends that have left the cluster but whose endpoints still get requests. A newly joined load
     * balancer must be told about them, because it cannot discover them itself.
     */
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
                // Leave out backends that are configured for a tunnel, even if we reach them directly. Our own network
                // path to them is known to be private, but another load balancer's direct connection might cross the
                // Internet.
                .filter(saved -> saved.announcement().tunnel() == TunnelMode.OFF)
                .map(Registry::forOtherHosts)
                .toList();
    }

    /**
     * Prepares a backend's record for sending to other load balancers. If the backend connected to us over loopback,
     * that address is removed. A peer would otherwise take the backend for a local process, and let it announce the
     * peer's own loopback ports.
     */
    private static SavedBackend forOtherHosts(SavedBackend saved) {
        boolean onlyHere =
                saved.facts().address().filter(InetAddress::isLoopbackAddress).isPresent()
                        && !saved.member().address().getAddress().isLoopbackAddress();
        return onlyHere
                ? new SavedBackend(
                        saved.member(), saved.announcement(), saved.facts().at(Optional.empty()), saved.lastSeen())
                : saved;
    }

    /**
     * Adds the absent backends that another load balancer has reported; see {@link #awayInUse}. Backends that are
     * already known here are skipped.
     */
    public boolean adopt(List<SavedBackend> backends) {
        // Count each backend's retention period from when it was last seen, not from now. Otherwise, load balancers
        // could keep a dead backend forever by sending it back and forth.
        return addAway(backends, true);
    }

    /**
     * Adds backends that are not in the cluster now, so that their applications are served for a limited time.
     *
     * @param sinceLastSeen whether that time counts from when a backend was last seen, rather than from now
     */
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

    /** Returns the backends to save so that the next run can {@linkplain #restore restore} them. */
    public List<SavedBackend> backendsToSave() {
        Moment now = plan().time();
        return sources()
                .members()
                // Tenants' routes are withheld for a while after startup. Do not save tenants' backends during that
                // time, or the next run would immediately serve routes that were never granted.
                .filter(known -> known.isTrusted() || limitedWaitEnd.isEmpty())
                .sorted(Comparator.comparingInt(this::turnInNextRun))
                .flatMap(known -> known.saved(now).stream())
                .toList();
    }

    /**
     * Returns a member's position in the order in which backends are restored after a restart. The first tenant to
     * request a route gets it. To preserve the current assignment, tenants that got all their routes are restored
     * before other tenants.
     */
    private int turnInNextRun(MemberSource known) {
        if (known.isTrusted()) {
            return 0;
        }
        return known.isAway() ? 2 : plan().refusalsOf(known).isEmpty() ? 1 : 3;
    }

    /** Forgets backends and applications that have been gone for too long, and refreshes this host's addresses. */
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

    /**
     * Returns the endpoints of absent backends that the caller should probe now. Pass each result to {@link #checked}.
     */
    public List<InetSocketAddress> endpointsToCheck() {
        return reachability.due(now().uptime());
    }

    /** Records the result of a reachability check. */
    public boolean checked(InetSocketAddress endpoint, boolean reachable) {
        if (!reachability.checked(endpoint, reachable, now().uptime())) {
            return false;
        }
        // Invalidate the plan even if no application currently uses this endpoint. Previews start from the plan, and a
        // previewed change may bring the endpoint back into use.
        plan = null;
        return currentPlanner().applications().setUnreachable(reachability.unreachable());
    }

    /** Returns the names used for members in the spec, by member ID. Absent members are included. */
    public Map<String, String> handles() {
        return sources()
                .members()
                .collect(Collectors.toMap(known -> known.member().id(), Source::handle));
    }

    /** Returns the machine name of each member by handle, including backends that have recently left the cluster. */
    public Map<String, String> machineNames() {
        return sources().members().collect(Collectors.toMap(Source::handle, MemberSource::name));
    }

    /** Returns the number of applications, including stopped ones whose routes are still reserved. */
    public int applicationCount() {
        return applications().applications().size();
    }

    /** Returns the desired state of the proxy. Its revision increases only when its content changes. */
    public ProxySpec spec() {
        return plan().spec();
    }

    /**
     * Returns the rejection messages to send to the backends.
     *
     * @return the messages by member ID for every backend that has sent an announcement; the list is empty if nothing
     *     was rejected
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
     * Returns whether all other members have announced their applications. A member may never do so, so callers that
     * wait for this condition need a timeout.
     */
    public boolean settled() {
        return viewed && sources().isSettled();
    }

    /**
     * Returns whether tenants must still wait for their routes because this load balancer has just started. Once the
     * wait has ended, it never restarts.
     */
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
        // Clear the cached plan during the call, so that it is recomputed if the planner throws halfway.
        plan = null;
        boolean changed = planner.advance(sources, policy, now());
        plan = before;
        planner.takeAbandoned().forEach(reachability::add);
        return record(changed);
    }

    /** Returns the planner after advancing it to the current time. */
    private Planner currentPlanner() {
        update(sources());
        return planner;
    }

    /**
     * Discards the cached plan if {@code changed} is true, and returns {@code changed}. Also notifies the listener if
     * the list of routes to block may have changed.
     */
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
