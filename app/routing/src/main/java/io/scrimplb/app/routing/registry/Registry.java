package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.certificates.TlsMaterial;
import io.scrimplb.app.core.process.Difference;
import io.scrimplb.app.core.process.Problem;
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
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Knows the members of the cluster and their applications, and derives the desired state of the proxy. Never blocks. Not
 * thread-safe: only the control thread uses it.
 *
 * <p>Methods that take a change return whether the desired state or the problems may have changed. Time has effects only in
 * {@link #expire()}, which has to be called at {@link #nextDeadline()}.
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

    private final Clock clock;
    private final MemberTable members;
    private final ApplicationTable applications;
    private final ApplicationQuota quota;
    private final EndpointAddressRules addresses;
    private final OfferIntake intake;
    private final StaticOffers statics;
    private final ReachabilityChecks reachability;
    private final RoutingTable table;
    /** Applications that were announced without a backend process, by id. */
    private final Map<String, LeasedEndpoint> leased = new TreeMap<>();

    private RegistryPolicy policy;
    private TlsMaterial material;
    private TokenDomains tokens = TokenDomains.NONE;

    /** Whether {@link #table} has to be updated. */
    private boolean stale = true;

    private Predicate<MemberFacts> admitted = facts -> true;
    private boolean leasesRestored;
    private boolean viewed;
    private boolean backendsInFirstView;
    /** When members with join tokens stop waiting; empty once they have. */
    private Optional<Instant> limitedWaitEnd = Optional.empty();

    /** @param applicationHeapBytes heap that announced applications may take */
    public Registry(RegistryPolicy policy, Clock clock, TlsMaterial material, long applicationHeapBytes) {
        this(
                policy,
                clock,
                material,
                EndpointAddressRules::readInterfaces,
                new ApplicationQuota(applicationHeapBytes, Runtime.getRuntime().availableProcessors()));
    }

    /** @param interfaces reads the present addresses of this host */
    Registry(
            RegistryPolicy policy,
            Clock clock,
            TlsMaterial material,
            Supplier<Set<InetAddress>> interfaces,
            ApplicationQuota quota) {
        this.policy = policy;
        this.clock = clock;
        this.material = material;
        this.quota = quota;
        this.reachability = new ReachabilityChecks();
        this.addresses = new EndpointAddressRules(interfaces, clock.instant());
        addresses.forbid(policy.forbiddenEndpoints());
        this.members = new MemberTable(policy.retention(), quota);
        this.applications =
                new ApplicationTable(policy.claims(), policy.retention().rememberFor(), quota, reachability);
        this.intake = new OfferIntake(policy.claims(), tokens, addresses, quota, applications);
        this.table = new RoutingTable(members, leased.values(), applications, reachability, addresses, true);
        this.statics = new StaticOffers(intake, applications);
    }

    private Registry(Registry original) {
        this.policy = original.policy;
        this.clock = original.clock;
        this.material = original.material;
        this.tokens = original.tokens;
        this.admitted = original.admitted;
        this.leased.putAll(original.leased);
        this.quota = new ApplicationQuota(original.quota);
        this.reachability = new ReachabilityChecks(original.reachability);
        this.addresses = new EndpointAddressRules(original.addresses);
        this.members = new MemberTable(original.members, quota);
        this.applications = new ApplicationTable(original.applications, quota, reachability);
        this.intake = new OfferIntake(policy.claims(), tokens, addresses, quota, applications);
        this.table = new RoutingTable(members, leased.values(), applications, reachability, addresses, false);
        table.reuse(original.table);
        this.statics = new StaticOffers(original.statics, intake, applications);
    }

    /** A copy on which a change can be tried, on any one thread. It shares nothing that changes. Its versions keep doing what they do now. */
    public Registry copy() {
        refresh();
        return new Registry(this);
    }

    /**
     * Makes a change, and tells what it has done to the routes and their protection. For a {@link #copy}.
     *
     * @param changed the applications that the change is about
     */
    public Effects effectsOf(Set<String> changed, Consumer<Registry> change) {
        ProxySpec before = spec();
        change.accept(this);
        return RouteChanges.of(before, spec(), changed);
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
        intake.view(view);
        // The backends of an earlier run show who owns which names, so nobody has to wait.
        if (firstView && !leasesRestored && members.away().isEmpty()) {
            limitedWaitEnd = Optional.of(clock.instant().plus(LIMITED_WAIT));
            backendsInFirstView = view.members().stream().anyMatch(member -> member.role() == Role.BACKEND);
        }
        MemberTable.Update update = members.view(view, clock.instant());
        update.gone().forEach(this::remove);
        retain(update.away());
        update.back().forEach(this::updateOffers);
        useFreedRoom();
        if (addresses.loadBalancersChanged(view)) {
            updateAllOffers();
        }
        boolean changed = firstView || !update.changes().isEmpty();
        stale |= changed;
        return new ViewOutcome(changed, List.copyOf(update.changes()));
    }

    /**
     * Takes a member's announcement. Ignored if the member is not in the view, or has announced something newer.
     *
     * @param facts what the member's connection proves; applications that exceed its rights are refused and reported
     */
    public boolean announced(Member member, Announcement announcement, MemberFacts facts) {
        RegisteredMember known = members.present(member.id());
        if (known == null) {
            Optional<RegisteredMember> gone = members.lateAnnouncement(member, announcement, clock.instant());
            gone.ifPresent(this::remove);
            stale |= gone.isPresent();
            return gone.isPresent();
        }
        if (!known.self && !admitted.test(facts)) {
            return false;
        }
        Announcement before = known.announcement;
        boolean same = announcement.equals(before) && facts.equals(known.facts);
        if (same || (before != null && announcement.revision() < before.revision())) {
            return false;
        }
        boolean newFacts = !facts.equals(known.facts);
        known.announcement = announcement;
        known.facts = facts;
        Set<InetSocketAddress> endpointsBefore = applications.tcpEndpoints(known.handle);
        updateOffers(known);
        checkAddressBefore(endpointsBefore, applications.endpoints(known.handle));
        // Also later, because a backend may begin in its tunnel and only then show the address of its last run.
        if (newFacts) {
            members.replacedBy(known).ifPresent(this::remove);
        }
        useFreedRoom();
        stale = true;
        return true;
    }

    /**
     * Prepares for an announcement of this load balancer itself, which may come before the first view.
     *
     * @param ports those of its directories and sockets
     */
    public boolean self(Member self, Set<Integer> ports) {
        members.addSelf(self);
        boolean changed = addresses.ownPortsChanged(ports);
        if (changed) {
            updateAllOffers();
        }
        stale |= changed;
        return changed;
    }

    /**
     * What happens to an application of a member, or would happen if it announced or removed it. Empty if the member has announced nothing yet.
     *
     * @param isOpen whether the listener of a port is bound
     */
    public Optional<Placement> placement(Member member, Inquiry inquiry, Predicate<ListenPort> isOpen) {
        RegisteredMember known = members.present(member.id());
        MemberFacts facts = factsOf(known);
        if (known == null || facts == null) {
            return Optional.empty();
        }
        refresh();
        return Optional.of(
                inquiry.question() == Inquiry.Question.REMOVING
                        ? placements()
                                .ofRemoval(
                                        known,
                                        facts,
                                        inquiry,
                                        removals(member, inquiry.application()).orElseThrow())
                        : placements().of(known, facts, inquiry, isOpen));
    }

    private static @Nullable MemberFacts factsOf(@Nullable RegisteredMember known) {
        return known == null ? null : known.self ? OWN : known.facts;
    }

    /**
     * The entries that reopen the paths of an application which a member removes. They take effect with {@link #mergeClosedPaths}.
     *
     * @param application as in {@link Inquiry.Question#REOPENING}
     * @return empty if the member has announced nothing yet
     */
    public Optional<List<ClosedPath>> removals(Member member, Application application) {
        RegisteredMember known = members.present(member.id());
        MemberFacts facts = factsOf(known);
        if (known == null || facts == null || (!known.self && !admitted.test(facts))) {
            return Optional.empty();
        }
        Claims rights = OfferIntake.comparable(facts.claims());
        boolean byName = application.isClosed();
        List<ClosedPath> removals = new ArrayList<>(applications
                .closed()
                .removals(
                        application.name(),
                        rights,
                        source -> !byName && source.equals(known.handle),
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
        List<ClosedPath> taken = applications.closed().merge(entries, clock.instant());
        taken.stream()
                .filter(entry -> entry.removed() && entry.places().isEmpty())
                .forEach(this::forgetRemoved);
        stale |= !taken.isEmpty();
        return !taken.isEmpty();
    }

    /**
     * Records the protected paths of the backends of an earlier run, without serving them. For the first start after an upgrade from a
     * version that kept no closed paths. Call it after {@link #policy} and before the first announcement.
     */
    public void closePathsOf(List<SavedBackend> backends) {
        backends.forEach(backend -> intake.closePathsOf(backend, clock.instant()));
    }

    /**
     * Forgets everything that is remembered about a removed application, including the last offers of backends that are
     * away.
     */
    private void forgetRemoved(ClosedPath entry) {
        for (RegisteredMember known : members.away()) {
            Announcement last = known.announcement;
            MemberFacts facts = known.facts;
            if (last != null && facts != null) {
                List<Application> others = last.applications().stream()
                        .filter(application -> !intake.isAbout(entry, application, facts))
                        .toList();
                if (others.size() < last.applications().size()) {
                    known.announcement = last.via(last.advertiseAddress(), others, last.tunnel());
                    applications.removeRetained(known.handle, entry.name(), clock.instant());
                }
            }
        }
        RegisteredApplication application = applications.applications().get(entry.name());
        if (application != null && application.tenant().equals(entry.rights().tenant())) {
            applications.forgetIfOnlyRemembered(entry.name(), clock.instant());
        }
    }

    /** All entries, for the next run of this process and for the parents in a tree. */
    public List<ClosedPath> closedPaths() {
        return applications.closed().all();
    }

    /** The entries that another load balancer cannot learn from the members that are present. */
    public List<ClosedPath> closedPathsToShare() {
        return applications.closed().toShare();
    }

    /** @param listener runs during a change after which {@link #closedPaths} or {@link #closedPathsToShare} may differ */
    public void onClosedPathsChanged(Runnable listener) {
        applications.closed().onChange(listener);
    }

    /** Replaces the {@linkplain Application#closed routes} of the static backends whose documents cannot be read. */
    public boolean unreadableStaticApplications(List<Application> closed) {
        statics.replaceUnreadable(closed, clock.instant());
        stale = true;
        return true;
    }

    /** What it would do to announce an application without a backend process. Changes nothing. */
    public Effects effectsOf(LeasedEndpoint application) {
        return placements().ofLease(application);
    }

    private Placements placements() {
        return new Placements(intake, applications, table, this::copy);
    }

    /** Adds or replaces an application that was announced without a backend process. */
    public boolean leased(LeasedEndpoint application) {
        if (application.equals(leased.put(application.id(), application))) {
            return false;
        }
        updateOffers(application);
        useFreedRoom();
        stale = true;
        return true;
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
        if (leased.remove(id) == null) {
            return false;
        }
        intake.remove(id, deleted, clock.instant());
        useFreedRoom();
        stale = true;
        return true;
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
        Predicate<RegisteredMember> out = known -> !known.self && known.facts != null && !check.test(known.facts);
        List<RegisteredMember> gone = new ArrayList<>(members.removeAway(out));
        Set<InetSocketAddress> endpoints = new HashSet<>();
        gone.forEach(known -> endpoints.addAll(known.endpoints));
        members.present().stream().filter(out).forEach(gone::add);
        List<String> leases = leased.values().stream()
                .filter(known -> !check.test(known.facts()))
                .map(LeasedEndpoint::id)
                .toList();
        Stream.concat(gone.stream().map(known -> known.handle), leases.stream())
                .forEach(source -> endpoints.addAll(applications.endpoints(source)));
        applications.withoutRemembering(
                () -> {
                    gone.forEach(this::remove);
                    leases.forEach(id -> leaseEnded(id, true));
                },
                clock.instant());
        for (RegisteredMember known : gone) {
            // The offers of a machine that cannot be reached have ended before. A tenant could have announced the names
            // of others.
            Claims claims = known.claims();
            Announcement last = known.announcement;
            if (claims != null && claims.isOperator() && last != null) {
                last.applications().forEach(one -> applications.forgetIfOnlyRemembered(one.name(), clock.instant()));
            }
            known.announcement = Announcement.NONE;
        }
        endpoints.removeAll(applications.allEndpoints());
        stale = true;
        return endpoints;
    }

    /**
     * Sets the domains of all valid tenant tokens. A tenant does not get a host that another tenant's token covers more
     * specifically.
     */
    public boolean tokenDomains(Set<String> domains) {
        if (domains.equals(tokens.domains())) {
            return false;
        }
        tokens = new TokenDomains(domains);
        intake.policy(policy.claims(), tokens);
        // A tenant's application is named after the hosts that it may claim, and those may have changed.
        applications.rename(this::updateAllOffers, clock.instant());
        stale = true;
        return true;
    }

    /** Replaces the applications of the load balancer's own configuration file. Those that are missing were removed on purpose. */
    public boolean staticApplications(List<StaticBackend> fromFile) {
        return staticApplications(fromFile, true);
    }

    /** @param complete false if some may be missing by accident */
    public boolean staticApplications(List<StaticBackend> fromFile, boolean complete) {
        boolean changed = statics.replace(fromFile, complete, clock.instant());
        stale |= changed;
        return changed;
    }

    /**
     * Replaces the operator's policy and checks all offers against it if that can matter. The retention stays as it was at the start, and
     * forbidden endpoints stay forbidden.
     */
    public boolean policy(RegistryPolicy next) {
        RegistryPolicy before = policy;
        policy = new RegistryPolicy(
                next.claims(), policy.retention(), next.forwarding(), next.forbiddenEndpoints(), next.shared());
        Optional<Set<String>> concerned = next.judgesOtherwise(before);
        boolean sameOffers = concerned.filter(Set::isEmpty).isPresent();
        Set<String> decided =
                Difference.keys(before.shared().applications(), next.shared().applications());
        if (concerned.isEmpty() || !next.forwarding().equals(before.forwarding())) {
            applications.forgetDerived();
        } else if (sameOffers
                && decided.isEmpty()
                && next.shared().members().equals(before.shared().members())) {
            return false;
        }
        applications.forgetDerived(decided);
        stale = true;
        if (sameOffers) {
            return true;
        }
        intake.policy(next.claims(), tokens);
        if (concerned.isPresent() && members.away().isEmpty()) {
            applications.claims().otherSettings(next.claims());
            updateOffersOf(concerned.get());
            return true;
        }
        applications.policy(next.claims());
        addresses.forbid(next.forbiddenEndpoints());
        concerned.ifPresent(applications::forgetDerived);
        statics.check(name -> concerned.map(names -> names.contains(name)).orElse(true), clock.instant());
        boolean renames = !next.claims().names().equals(before.claims().names());
        if (renames) {
            applications.rename(this::updateAllOffers, clock.instant());
        } else {
            updateAllOffers();
        }
        return true;
    }

    /** What the versions of applications do. Call {@link #rolloutsChanged} after a change of their status. */
    public Rollouts rollouts() {
        return table.rollouts();
    }

    public boolean rolloutsChanged() {
        stale = true;
        return true;
    }

    /** Replaces the certificates of TLS listeners. */
    public boolean material(TlsMaterial next) {
        material = next;
        stale = true;
        return true;
    }

    /**
     * Adds backends that an earlier run of this process knew. Call it before the first view. Their applications are served
     * until the cluster says otherwise.
     */
    public void restore(List<SavedBackend> backends) {
        List<RegisteredMember> restored = backends.stream()
                .filter(backend -> admitted.test(backend.facts()))
                .map(backend -> members.restore(backend, clock.instant()))
                .toList();
        restored.forEach(this::updateOffers);
        retain(restored);
        stale = true;
    }

    /** Away backends whose endpoints serve here. A load balancer that joins cannot find them by itself. */
    public List<SavedBackend> awayInUse() {
        if (members.away().isEmpty()) {
            return List.of();
        }
        Set<String> inUse = applications.leftovers().stream()
                .flatMap(application -> application.retained().inUse().stream())
                .map(Offer::source)
                .collect(Collectors.toSet());
        return members.away().stream()
                .filter(known -> inUse.contains(known.handle))
                .flatMap(known -> known.saved().stream())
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
        List<RegisteredMember> adopted = backends.stream()
                .filter(backend -> admitted.test(backend.facts()))
                .flatMap(backend -> members.adopt(backend, clock.instant()).stream())
                .toList();
        adopted.forEach(this::updateOffers);
        retain(adopted);
        stale |= !adopted.isEmpty();
        return !adopted.isEmpty();
    }

    /** The backends that the next run of this process should {@linkplain #restore know}. */
    public List<SavedBackend> backendsToSave() {
        refresh();
        return Stream.concat(members.away().stream(), members.present().stream())
                // The next run would take what they ask for as theirs.
                .filter(known -> known.isTrusted() || limitedWaitEnd.isEmpty())
                .sorted(Comparator.comparingInt(this::turnInNextRun))
                .flatMap(known -> known.saved().stream())
                .toList();
    }

    /** Of members with tokens, the first to ask for a name gets it. So those that surely have what they ask for come first. */
    private int turnInNextRun(RegisteredMember known) {
        if (known.isTrusted()) {
            return 0;
        }
        return members.present(known.member.id()) == null ? 2 : table.isRefusedSomething(known) ? 3 : 1;
    }

    /** Drops away backends and remembered applications whose time is over, and rereads the addresses of this host. */
    public boolean expire() {
        Instant now = clock.instant();
        List<RegisteredMember> gone = new ArrayList<>(members.expire(now));
        if (!members.away().isEmpty()) {
            Set<String> needed =
                    applications.neededRetained().map(Offer::source).collect(Collectors.toSet());
            gone.addAll(members.removeAway(known -> isUseless(known, needed, now)));
        }
        gone.forEach(this::remove);
        boolean waited = (limitedWaitEnd.isPresent() && !limitedMembersWait())
                || table.deadline().filter(due -> !due.isAfter(now)).isPresent();
        boolean moved = addresses.interfacesChanged(now);
        if (moved) {
            applications.forgetDerived();
            updateAllOffers();
        }
        boolean changed =
                waited | moved | members.markMissing(now) | applications.expire(now) | !gone.isEmpty() | useFreedRoom();
        stale |= changed;
        return changed;
    }

    /**
     * The clock was set. What began before goes on for as long as it would have.
     *
     * @param step negative if it was set back
     */
    public void clockSet(Duration step) {
        members.clockSet(step);
        applications.clockSet(step);
        reachability.clockSet(step);
        table.clockSet(step);
        limitedWaitEnd = limitedWaitEnd.map(end -> end.plus(step));
        stale = true;
    }

    /** When {@link #expire()} has to be called next. */
    public Optional<Instant> nextDeadline() {
        return Stream.of(
                        members.deadline(),
                        applications.deadline(),
                        reachability.deadline(),
                        limitedWaitEnd,
                        table.deadline())
                .flatMap(Optional::stream)
                .min(Comparator.naturalOrder());
    }

    /** Endpoints of away backends that the caller should try to connect to now. Pass the outcome to {@link #checked}. */
    public List<InetSocketAddress> endpointsToCheck() {
        return reachability.due(clock.instant());
    }

    /** Takes the outcome of a check. */
    public boolean checked(InetSocketAddress endpoint, boolean reachable) {
        Instant now = clock.instant();
        boolean changed =
                reachability.checked(endpoint, reachable, now) && applications.reachabilityChanged(endpoint, now);
        stale |= changed;
        return changed;
    }

    /** The names that members have in the spec, by member id. Away members are included. */
    public Map<String, String> handles() {
        return Stream.concat(members.present().stream(), members.away().stream())
                .collect(Collectors.toMap(known -> known.member.id(), known -> known.handle, (one, same) -> one));
    }

    /** Number of applications, remembered ones included. */
    public int applicationCount() {
        return applications.applications().size();
    }

    /** Estimated heap of all applications, static and remembered ones included. Half is added for their history and announcements. */
    public long heapBytes() {
        return applications.applications().values().stream()
                        .mapToLong(application -> application.bytes(quota.cost()))
                        .sum()
                * 3
                / 2;
    }

    /** The desired state of the proxy. Its revision grows only if anything else in it changes. */
    public ProxySpec spec() {
        refresh();
        return table.spec();
    }

    /**
     * Host names that are decrypted here and may have a certificate ordered. Wildcards are included, except {@code *}. Names
     * beyond the quota of members with join tokens are not. Each has the rights of its owner.
     */
    public Map<String, Claims> certificateHosts() {
        refresh();
        return table.certificateHosts();
    }

    /** What the spec serves, for the parents in a tree. */
    public List<ExportedUpstream> served() {
        refresh();
        return table.served(policy);
    }

    /** Problems that a person has to fix. */
    public List<Problem> problems() {
        refresh();
        return table.problems();
    }

    /**
     * What backends offer and do not get, to be sent to them.
     *
     * @return lines by member id for each backend with an announcement; an empty list if it gets everything
     */
    public Map<String, List<String>> refusals() {
        refresh();
        return table.refusals();
    }

    public RegistryStatus status() {
        refresh();
        return table.status(policy.retention().rememberFor());
    }

    /**
     * Whether every other member has announced its applications. One that never does keeps this false, so
     * callers that wait for it need a timeout.
     */
    public boolean settled() {
        return viewed && members.present().stream().allMatch(RegisteredMember::isSettled);
    }

    /** Makes the next spec derive everything again. For tests: the result must be the same. */
    void forgetDerived() {
        applications.applications().values().forEach(application -> application.routes(null));
        table.forgetRoutes();
        stale = true;
    }

    private void refresh() {
        if (stale) {
            table.update(policy, tokens, material, limitedMembersWait(), clock.instant());
            // Last, so that an exception does not lose the change.
            stale = false;
        }
    }

    /** Never true again once it was false. */
    private boolean limitedMembersWait() {
        boolean allAnnounced = backendsInFirstView && settled();
        if (limitedWaitEnd.isPresent() && (allAnnounced || !clock.instant().isBefore(limitedWaitEnd.get()))) {
            limitedWaitEnd = Optional.empty();
        }
        return limitedWaitEnd.isPresent();
    }

    /** Turns a member's announcement into offers. */
    private void updateOffers(RegisteredMember known) {
        Announcement announcement = known.announcement;
        MemberFacts facts = known.facts;
        if (announcement == null || facts == null) {
            return;
        }
        boolean away = members.present(known.member.id()) == null;
        intake.replace(known.handle, known.member.address().getAddress(), announcement, facts, away, clock.instant());
    }

    private void updateOffers(LeasedEndpoint known) {
        intake.replace(known.id(), known.address(), known.announcement(), known.facts(), false, clock.instant());
    }

    /** For applications whose settings have changed. One that was left out may fit now. */
    private void updateOffersOf(Set<String> names) {
        applications.forgetDerived(names);
        statics.check(names::contains, clock.instant());
        Predicate<String> offersOne = source -> applications.refusals().containsKey(source)
                || names.stream().anyMatch(applications.names(source)::contains);
        members.present().stream().filter(known -> offersOne.test(known.handle)).forEach(this::updateOffers);
        leased.values().stream().filter(known -> offersOne.test(known.id())).forEach(this::updateOffers);
        useFreedRoom();
    }

    private void updateAllOffers() {
        members.away().forEach(this::updateOffers);
        retain(members.away());
        members.present().forEach(this::updateOffers);
        leased.values().forEach(this::updateOffers);
        useFreedRoom();
    }

    /** Updates members that were refused something while the quota was full. @return whether there were any */
    private boolean useFreedRoom() {
        Set<String> waiting = Set.copyOf(quota.waitingForRoom());
        if (waiting.isEmpty()) {
            return false;
        }
        stale = true;
        members.present().stream()
                .filter(known -> waiting.contains(known.handle))
                .forEach(this::updateOffers);
        leased.values().stream().filter(known -> waiting.contains(known.id())).forEach(this::updateOffers);
        return true;
    }

    private void remove(RegisteredMember known) {
        intake.remove(known.handle, false, clock.instant());
        applications.removeRetained(known.handle, clock.instant());
    }

    /** Keeps the offers of backends that went away. */
    private void retain(Collection<RegisteredMember> away) {
        if (away.isEmpty()) {
            return;
        }
        for (RegisteredMember known : away) {
            known.endpoints = applications.endpoints(known.handle);
            known.tcpEndpoints = applications.tcpEndpoints(known.handle);
            // Checked even if nobody needs them, because requests may be waiting for an answer from there.
            known.tcpEndpoints.forEach(reachability::add);
            quota.remove(known.handle);
        }
        applications.away(away.stream().map(known -> known.handle).collect(Collectors.toSet()), clock.instant());
    }

    /** Requests may be waiting for an answer from the address that a host had before. */
    private void checkAddressBefore(Set<InetSocketAddress> before, Set<InetSocketAddress> now) {
        Set<InetAddress> present =
                now.stream().map(InetSocketAddress::getAddress).collect(Collectors.toSet());
        if (!present.isEmpty()) {
            before.stream()
                    .filter(endpoint -> !present.contains(endpoint.getAddress()))
                    .forEach(reachability::add);
        }
    }

    /**
     * Whether an away backend can be forgotten: it has been away for some time and others offer its applications, or all
     * its TCP endpoints have been unreachable for that time. Nothing shows that of UDP endpoints, but those in a tunnel are gone with it.
     */
    private boolean isUseless(RegisteredMember known, Set<String> needed, Instant now) {
        Instant limit = now.minus(policy.retention().rememberFor());
        return needed.contains(known.handle)
                ? (known.tcpEndpoints.isEmpty() == known.endpoints.isEmpty()
                                || (known.hadOnlyTunnel() && !known.awaySince.isAfter(limit)))
                        && known.tcpEndpoints.stream()
                                .allMatch(endpoint -> reachability
                                        .unreachableSince(endpoint)
                                        .filter(since -> !since.isAfter(limit))
                                        .isPresent())
                : !known.awaySince.isAfter(limit);
    }
}
