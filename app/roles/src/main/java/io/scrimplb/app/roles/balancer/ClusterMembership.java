package io.scrimplb.app.roles.balancer;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.cluster.ClusterAddress;
import io.scrimplb.app.platform.cluster.ClusterIdentity;
import io.scrimplb.app.platform.cluster.ClusterSetup;
import io.scrimplb.app.platform.cluster.CredentialRenewal;
import io.scrimplb.app.platform.cluster.KnownSeeds;
import io.scrimplb.app.platform.cluster.MovingMembership;
import io.scrimplb.app.platform.config.ClusterConfig;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.LateAddresses;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.store.credentials.CredentialStore;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.status.ClusterMetrics;
import io.scrimplb.app.routing.status.SeedStatus;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Role;
import io.scrimplb.seed.Seed;
import io.scrimplb.seed.SeedProvider;
import io.scrimplb.seed.SeedPublisher;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Manages a load balancer's cluster membership. Also publishes its address in the seed source, where other machines
 * look for a member to join. Messages to other members are dropped until {@link #start} is called. Thread-safe.
 */
public final class ClusterMembership implements Feature {
    private static final Duration FINDING_OTHERS = Duration.ofSeconds(20);

    /** The settings that are only useful if other machines connect to the cluster port. */
    private static final List<String> KEYS_FOR_OTHER_MACHINES =
            List.of("bind-address", "advertise-address", "advertise-port", "resolver", "provider", "cluster-secret");

    private final LoadedConfig loaded;
    private final CredentialStore credentials;
    private final AtomicBoolean onlyOnLoopback = new AtomicBoolean();
    private final ClusterIdentity identity;
    private final CredentialRenewal renewal;
    private final Peers peers;
    private final Roster roster;
    private final Metrics metrics;
    private final Runnable moved;
    private final Supplier<Duration> inFlight;
    private MembershipEvents events = new MembershipEvents() {};
    private final long createdNanos = System.nanoTime();
    private @Nullable LateAddresses addresses;
    private volatile boolean awaitsAddress;
    private volatile boolean wasWithOthers;

    private volatile @Nullable SeedProvider seeds;
    private volatile @Nullable Membership membership;
    private volatile @Nullable ClusterAddress bound;
    private volatile Optional<SeedPublication> publication = Optional.empty();

    /**
     * @param moved called when this member's address changes
     * @param inFlight supplies how long the current requests may continue after shutdown begins
     */
    ClusterMembership(
            LoadedConfig loaded,
            ClusterIdentity identity,
            CredentialStore credentials,
            CredentialRenewal renewal,
            Peers peers,
            Roster roster,
            Metrics metrics,
            Runnable moved,
            Supplier<Duration> inFlight) {
        this.inFlight = inFlight;
        this.loaded = loaded;
        this.identity = identity;
        this.credentials = credentials;
        this.renewal = renewal;
        this.peers = peers;
        this.roster = roster;
        this.metrics = metrics;
        this.moved = moved;
    }

    @Override
    public void open(FeatureContext context) throws StartException {
        SeedProvider configured = ClusterSetup.seedProvider(loaded.config().seedSource());
        seeds = identity.remembersLoadBalancers() || configured.isRemote()
                ? new KnownSeeds(configured, this::remembered, Optional.empty())
                : configured;
        context.addProblems(identity::problems);
        context.addProblems(this::problems);
        roster.setMissingSeedCheck(
                () -> membership().flatMap(Membership::whyIsolated).isPresent());
        roster.open();
        context.addProblems(roster::clockProblems);
        context.addListener(peers);
        peers.watch(
                Runnable::run,
                view -> wasWithOthers = wasWithOthers || !view.others().isEmpty());
        events = context.listeners();
        addresses = context.lateAddresses();
        credentials.onChange(this::openPortIfNeeded);
        ClusterMetrics.registerMembers(metrics, this::count);
    }

    /** Opens the cluster port as soon as the machine has its address, and joins in the background. */
    @Override
    public void start() throws StartException {
        boolean alone = !expectsOtherMachines();
        // The last argument reports changes of our IP address to the routing code. Changes during join() can be
        // ignored, because routing has not read the address yet.
        ClusterSetup.Started started = MovingMembership.join(
                loaded.config(),
                identity,
                place -> {
                    // Kept also if the port starts on loopback, to open it there later.
                    bound = place;
                    return alone ? place.withLoopbackBind() : place;
                },
                provider(),
                events,
                Objects.requireNonNull(addresses),
                () -> membership().ifPresent(any -> moved.run()));
        Membership joined = started.membership();
        membership = joined;
        peers.connect(joined);
        ClusterMetrics.registerMessages(metrics, joined::stats);
        renewal.start(joined);
        if (started.bound().isDone()) {
            saveLocalAddress(Objects.requireNonNull(bound));
        } else {
            awaitsAddress = true;
            saveLocalAddress(ClusterAddress.provisional(loaded.config().cluster(), Role.LOAD_BALANCER));
            var unused = started.bound().thenAccept(this::addressAppeared);
        }
        onlyOnLoopback.set(alone);
        openPortIfNeeded();
    }

    private void addressAppeared(ClusterAddress place) {
        awaitsAddress = false;
        saveLocalAddress(place);
        moved.run();
    }

    /** Tells backends on this machine where to join. */
    private void saveLocalAddress(ClusterAddress place) {
        String host =
                place.bind().isAnyLocalAddress() ? "127.0.0.1" : place.bind().getHostAddress();
        identity.started(new Seed(host, place.bound(address()).getPort(), null));
    }

    private boolean expectsOtherMachines() {
        return !identity.generatedSecret()
                || KEYS_FOR_OTHER_MACHINES.stream().anyMatch(loaded::isSet)
                || credentials.expectsOtherMachines(identity.machineId());
    }

    private void openPortIfNeeded() {
        if (onlyOnLoopback.get() && expectsOtherMachines() && onlyOnLoopback.getAndSet(false)) {
            joined().listenOn(Objects.requireNonNull(bound).bind());
        }
    }

    private List<Problem> problems() {
        List<Problem> found = new ArrayList<>();
        ClusterConfig cluster = loaded.config().cluster();
        if (!cluster.secured() && !cluster.open()) {
            found.add(RoutingProblem.CLUSTER_OPEN.about(cluster.name()));
        }
        published()
                .flatMap(SeedPublisher.Status::lastError)
                .ifPresent(error -> found.add(RoutingProblem.SEED_NOT_PUBLISHED.of(arg("error", error))));
        // Finding the other load balancers takes a while after startup. Do not report them as missing during that time.
        if (System.nanoTime() - createdNanos > FINDING_OTHERS.toNanos() || wasWithOthers) {
            for (Map.Entry<String, String> lost : roster.lost().entrySet()) {
                found.add(RoutingProblem.BALANCER_GONE.about(lost.getKey(), arg("id", lost.getValue())));
            }
        }
        return found;
    }

    private List<Seed> remembered() {
        return Stream.concat(
                        identity.addresses().stream(),
                        roster.otherAddresses().stream().map(address -> Seed.parse(address, Seed.DEFAULT_PORT)))
                .toList();
    }

    /**
     * Publishes this member's address once it has joined. A load balancer that has not found its cluster must not be
     * advertised.
     */
    void publish() {
        publication = Optional.of(new SeedPublication(loaded, provider(), this::address, metrics));
        joined().runWhenJoined(() -> publication.ifPresent(SeedPublication::start));
    }

    /** @throws IllegalStateException before {@link #open} */
    public SeedProvider provider() {
        return Objects.requireNonNull(seeds, "the seed source is not open");
    }

    /**
     * Returns the result of publishing this member's address to the seed source. Returns empty if publishing has not
     * started or the source is read-only.
     */
    public Optional<SeedPublisher.Status> published() {
        return publication.flatMap(SeedPublication::status);
    }

    /** @throws IllegalStateException before {@link #start} */
    public Membership joined() {
        Membership joined = membership;
        if (joined == null) {
            throw new IllegalStateException("not in a cluster");
        }
        return joined;
    }

    /** Returns the membership, or empty before {@link #start}. */
    public Optional<Membership> membership() {
        return Optional.ofNullable(membership);
    }

    /** Returns this member's address in the cluster. */
    public InetSocketAddress address() {
        return joined().view().self().address();
    }

    /**
     * Returns this load balancer's admin and cluster addresses. They must never receive client traffic, so backends may
     * not announce them as endpoints.
     */
    Set<InetSocketAddress> ownAddresses(Optional<InetSocketAddress> admin) {
        Set<InetSocketAddress> own = new HashSet<>();
        admin.ifPresent(own::add);
        if (membership().isPresent()) {
            InetSocketAddress reached = address();
            ClusterAddress place = bound;
            own.add(reached);
            own.add(place == null ? reached : place.bound(reached));
        }
        return own;
    }

    /** Returns whether this member is still looking for a cluster to join. */
    boolean isSearching() {
        return !awaitsAddress && membership().filter(joined -> !joined.joined()).isPresent();
    }

    /** Returns whether {@link #address} leads nowhere, because the machine does not have its cluster address yet. */
    public boolean lacksOwnAddress() {
        return awaitsAddress && loaded.config().cluster().advertiseAddress().isEmpty();
    }

    /**
     * Returns whether other load balancers may be running that this one cannot hear, because the machine does not have
     * its cluster address yet.
     */
    public boolean isCutOffByMissingAddress() {
        return awaitsAddress && (knowsOthers() || joined().whyIsolated().isPresent());
    }

    /** Returns the number of members with the given role, or 0 before the first cluster view. */
    int count(Role role) {
        return membership().map(joined -> joined.view().count(role)).orElse(0);
    }

    void report(String backendId, List<String> problems) {
        membership().ifPresent(joined -> joined.report(backendId, problems));
    }

    /**
     * Reports this load balancer's in-flight requests to a draining backend. The report also lists unreachable load
     * balancers, which may still be sending requests to the backend.
     */
    void reportProgress(String backendId, DrainProgress progress) {
        membership().ifPresent(joined -> joined.reportProgress(backendId, progress.with(roster.unaccounted())));
    }

    /** Returns whether any other load balancer is known, including one that is currently missing from the cluster. */
    boolean knowsOthers() {
        return roster.present().size() > 1 || !roster.away().isEmpty();
    }

    /**
     * Returns whether this load balancer may be cut off from its peers. That is the case if no peers remain and at
     * least one of them disappeared without announcing a shutdown.
     */
    boolean hasLostAllOthers() {
        return roster.present().size() <= 1 && !roster.unreachable().isEmpty();
    }

    /**
     * Returns the status of the seed source, including when this member last published its address. Returns empty until
     * {@link #open} has been called.
     */
    public Optional<SeedStatus> seedStatus() {
        Optional<SeedPublisher.Status> published = published();
        return Optional.ofNullable(seeds)
                .map(source -> new SeedStatus(
                        source.type(),
                        source.location(),
                        published.flatMap(SeedPublisher.Status::lastSuccess),
                        published.flatMap(SeedPublisher.Status::lastError)));
    }

    /** Returns a mutable map of the threads that keep this member in the cluster. */
    public Map<String, Executor> threads() {
        return ClusterSetup.threads(membership);
    }

    /** Returns whether the cluster has no other load balancer at present, not counting standalone orchestrators. */
    boolean isOnlyBalancer() {
        return membership().stream()
                .map(Membership::view)
                .flatMap(view -> view.loadBalancers().stream()
                        .filter(member -> !member.id().equals(view.self().id())))
                .allMatch(roster::isOrchestrator);
    }

    /** Removes our address from the seed list and leaves the cluster. */
    @Override
    public void leave() {
        renewal.close();
        roster.leave(inFlight.get());
        publication.ifPresent(SeedPublication::withdraw);

        membership().ifPresent(Membership::close);
    }

    @Override
    public void release() {
        roster.release();
        close();
    }

    /** Leaves the cluster and closes the seed source. Idempotent. */
    @Override
    public void close() {
        renewal.close();
        roster.close();
        publication.ifPresent(SeedPublication::close);
        membership().ifPresent(Membership::close);
    }
}
