package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.certificates.TlsMaterial;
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
import java.util.HashMap;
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
 * Keeps the routing {@link Plan} up to date when backends, applications or the configuration change. Announcements are
 * stored in {@link Sources}, and the {@link Planner} computes the plan from them. The registry never blocks and may be
 * used only on the control thread.
 *
 * <p>A mutating method returns true if the proxy's configuration or the problem list may have changed.
 *
 * <p>The registry has no timer. To process timeouts, the caller must call {@link #expire()} after the delay returned by
 * {@link #timeUntilDeadline()}.
 */
public final class Registry {
    /**
     * After startup, tenants wait up to five seconds for their routes. This keeps a tenant from taking someone else's
     * route by announcing first.
     *
     * <p>The wait starts with the first cluster view, and can end early once all backends have announced their
     * applications.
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
     * At startup, tenants wait for their routes until this deadline at the latest. Empty when no wait is in progress.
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
        // Tell the listener to save who owns each route. Just after startup, wait until the tenants have their routes,
        // so that we do not save an incomplete list.
        if (claimsListener != null
                && next.routes() != reportedRoutes
                && !(next.policy().limitedWait() && applications().claims().hasLimitedClaims())) {
            reportedRoutes = next.routes();
            claimsListener.accept(next);
        }
    }

    /** @param listener called with the new plan whenever the route claims may need to be saved again */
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
     * @param changed whether the proxy configuration or the problem list may need updating
     * @param members the membership changes: first joins, then departures, then suspected failures
     */
    public record ViewOutcome(boolean changed, List<MemberChange> members) {}

    /** Applies a new cluster view. */
    public ViewOutcome view(ClusterView view) {
        boolean firstView = !viewed;
        viewed = true;
        Uptime now = now().uptime();
        // Right after startup, we do not know who owns which routes, so a tenant could take someone else's route by
        // announcing first. Hold back the tenants' routes for a while, unless ownership was restored from disk.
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
     * Applies a member's announcement, unless the member is unknown or the announcement is outdated.
     *
     * @param facts the member's verified address and permissions. Applications that exceed these permissions are
     *     rejected and reported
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
     * Registers this load balancer as a member, so that its local applications can be served before it joins the
     * cluster.
     *
     * @param ports the internal ports for serving local files and Unix sockets. Neither containers nor tenants may
     *     announce these ports as endpoints
     */
    public boolean self(Member self, Set<Integer> ports) {
        return update(sources().withSelf(self))
                | update(planner.policy().with(addresses().withOwnPorts(ports)));
    }

    /**
     * Reports how a member's application is routed. The inquiry can also ask for the effect of adding or removing the
     * application. Returns empty if the member has not sent an announcement yet.
     *
     * @param isOpen tests whether the proxy is listening on a port
     */
    public Optional<Placement> placement(Member member, Inquiry inquiry, Predicate<ListenPort> isOpen) {
        MemberSource known = sources().find(member);
        MemberFacts facts = provenBy(known);
        if (known == null || facts == null) {
            return Optional.empty();
        }
        return Optional.of(new InquiryAnswer(plan(), now()).of(known, facts, inquiry, isOpen));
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
     * Computes the changes that free an application's URLs after a member has removed it on purpose. A protected
     * application's URLs otherwise keep answering 503, as they do after a crash.
     * @param nameOrUrl the name of the application, or the URL of one of its routes
     * @return the changes to pass to {@link #mergeClosedPaths}, or empty if the member has not sent an announcement yet
     */
    public Optional<List<ClosedPath>> removals(Member member, String nameOrUrl) {
        MemberSource known = sources().find(member);
        MemberFacts facts = provenBy(known);
        if (known == null || facts == null) {
            return Optional.empty();
        }
        ApplicationTable applications = applications();
        Claims rights = OfferIntake.comparable(facts.claims());
        List<ClosedPath> removals = new ArrayList<>(applications
                .closed()
                .removals(
                        nameOrUrl,
                        rights,
                        source -> source.equals(known.handle()),
                        applications::waitsForRemoval,
                        clock.instant()));
        return Optional.of(removals);
    }

    /**
     * Merges entries into the list of protected routes, keeping the newer entry in a conflict.
     *
     * <p>Suppose that the application behind a protected {@code /admin} stops. The list makes that path answer 503
     * instead of falling through to an unprotected {@code /}.
     *
     * @param entries entries from disk, from another load balancer, or from {@link #removals}
     */
    public boolean mergeClosedPaths(List<ClosedPath> entries) {
        return record(currentPlanner().merge(entries));
    }

    /**
     * Rebuilds the list of protected routes from the saved backends, because older releases did not save that list. No
     * endpoints are restored. Call this after {@link #policy} and before the first announcement.
     */
    public void closePathsOf(List<SavedBackend> backends) {
        backends.forEach(currentPlanner().intake()::closePathsOf);
        record(true);
    }

    /**
     * Returns the protected routes, which answer 503 while their application is gone. This keeps {@code /admin} from
     * falling through to an unprotected {@code /}. The list is saved to disk and announced to parent load balancers.
     */
    public List<ClosedPath> closedPaths() {
        return applications().closed().all();
    }

    /**
     * Returns the entries of {@link #closedPaths} to send to other load balancers. An entry is left out if they can
     * derive it themselves from the backends' current announcements.
     */
    public List<ClosedPath> closedPathsToShare() {
        return applications().closed().toShare();
    }

    /** @param listener called during any change that may affect {@link #closedPaths} or {@link #closedPathsToShare} */
    public void onClosedPathsChanged(Runnable listener) {
        closedPathsListener = listener;
    }

    /**
     * Sets the list of static backends with an invalid configuration. Their routes are blocked, so that requests cannot
     * fall through to another application. See {@link Application#closed}.
     */
    public boolean unreadableStaticApplications(List<Application> closed) {
        Source.Configuration before = sources().configuration();
        return update(
                sources().with(new Source.Configuration(before.backends(), before.complete(), List.copyOf(closed))));
    }

    /**
     * Adds or replaces a leased endpoint, which is one that was registered through the admin API instead of being
     * announced by a backend.
     */
    public boolean leased(LeasedEndpoint application) {
        return update(sources().with(new Source.Lease(application)));
    }

    /**
     * Restores the applications that were registered through the admin API before a restart. Call this before passing
     * in the first list of cluster members.
     *
     * <p>After a restart, tenants' routes are normally delayed to give the previous owners time to reconnect. A
     * non-empty list turns this delay off.
     */
    public void restoreLeased(List<LeasedEndpoint> applications) {
        applications.forEach(this::leased);
        leasesRestored = !applications.isEmpty();
    }

    /**
     * Removes a leased endpoint, which then receives no more requests.
     *
     * @param deleted true if the lease was ended on purpose. If false, the endpoint may come back, so its routes are
     *     remembered for a while
     */
    public boolean leaseEnded(String id, boolean deleted) {
        return sources().get(id) instanceof Source.Lease && update(sources().without(id, deleted));
    }

    /**
     * Removes and rejects all endpoints with invalid credentials. Their protected routes stay blocked; see {@link
     * ClosedPaths}. Call this whenever the set of valid credentials changes.
     *
     * @param check tests whether a credential is valid
     * @return the endpoint addresses that are no longer in use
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
     * Sets the domains that are currently granted to tenants. If several domains cover a host, the most specific domain
     * determines who may use it.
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
     * Replaces the operator's policy and revalidates the affected applications. The retention settings stay unchanged,
     * and forbidden endpoints stay forbidden.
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
        // Comparing the old and new TlsMaterial does not detect a renewal of the self-signed certificate, so always
        // report a change.
        return record(true);
    }

    /**
     * Restores the backends saved by a previous run, and serves their applications until the cluster provides newer
     * information. Must be called before the first cluster view.
     */
    public void restore(List<SavedBackend> backends) {
        addAway(backends, false);
    }

    /**
     * Returns the backends that have left the cluster but still get requests. The list is sent to new load balancers,
     * which have no other way to learn of these backends.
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
                // This list goes to another load balancer, which cannot use our tunnels. Leave out tunnelled backends,
                // so that it does not try to reach them directly over the Internet.
                .filter(saved -> saved.announcement().tunnel() == TunnelMode.OFF)
                .map(Registry::forOtherHosts)
                .toList();
    }

    /**
     * Prepares a backend's record for sending to another load balancer. If the backend connected from a loopback
     * address, that address is removed. Otherwise the recipient would treat the backend as local and let it expose the
     * recipient's loopback ports.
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
     * Imports absent backends from a peer that is still sending traffic to them; see {@link #awayInUse}. Known backends
     * are skipped.
     */
    public boolean adopt(List<SavedBackend> backends) {
        // Measure each backend's time to expiry from when it was last seen, not from this import. Otherwise two load
        // balancers could keep a dead backend listed forever by importing it from each other.
        return addAway(backends, true);
    }

    /**
     * Adds backends that are currently missing from the cluster. Their applications are served until a retention period
     * ends.
     *
     * @param sinceLastSeen true if the period starts when the backend was last seen, false if it starts now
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
                // Saved routes are treated as approved after a restart. So do not save tenants' backends during
                // startup, while their routes are still awaiting approval.
                .filter(known -> known.isTrusted() || limitedWaitEnd.isEmpty())
                .sorted(Comparator.comparingInt(this::turnInNextRun))
                .flatMap(known -> known.saved(now).stream())
                .toList();
    }

    /**
     * Returns a sort key for restoring backends after a restart, lowest first. When two tenants want the same route,
     * the first to ask gets it. A tenant that was refused must therefore be restored after the route's owner.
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
            var current = addresses().withLocal(local);
            changed |= !local.isEmpty()
                    && !current.equals(addresses())
                    && update(planner.policy().with(current));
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
        // Invalidate the cached plan even if no route currently uses the endpoint. The plan is also the basis for
        // previews of configuration changes, and such a change might start using the endpoint.
        plan = null;
        return currentPlanner().applications().setUnreachable(reachability.unreachable());
    }

    /**
     * Maps each member's ID to its handle, which is the member's name in the proxy configuration. Absent members are
     * included.
     */
    public Map<String, String> handles() {
        return sources()
                .members()
                .collect(Collectors.toMap(known -> known.member().id(), Source::handle));
    }

    /** Returns the applications that are announced as drained, by member ID. Members that have none are omitted. */
    public Map<String, Set<String>> announcedDrains() {
        Map<String, Set<String>> drains = new HashMap<>();
        for (MemberSource known : sources().members().toList()) {
            Announcement announcement = known.announcement();
            if (announcement != null && !announcement.drained().isEmpty()) {
                drains.put(known.member().id(), announcement.drained());
            }
        }
        return drains;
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
     * Returns whether tenants must still wait for their routes after startup. This one-time wait lets the load balancer
     * learn who owns which routes.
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
     * Finishes an update. Discards the cached plan if anything changed, and notifies the listener if the blocked routes
     * may have changed. Returns its argument.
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
        if (Duration.between(startedAt, wall.minus(uptime)).abs().toSeconds() >= 2) {
            startedAt = wall.minus(uptime);
        }
        return new Moment(new Uptime(uptime), wall, startedAt);
    }
}
