package io.scrimplb.membership.jgroups;

import io.scrimplb.io.Backoff;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterSockets;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.MembershipException;
import io.scrimplb.membership.MembershipException.Reason;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.MembershipStats;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TrustPort;
import io.scrimplb.membership.TunnelPort;
import io.scrimplb.membership.announce.AnnouncementExchange;
import io.scrimplb.membership.transport.MemberNetwork;
import io.scrimplb.membership.transport.ProtocolVersions;
import io.scrimplb.membership.transport.RemoteMember;
import io.scrimplb.membership.transport.SafeMessages;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.seed.SeedProvider;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jgroups.JChannel;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Membership in a JGroups cluster, over our own {@link MemberNetwork}. */
public final class JGroupsMembership implements Membership {
    private static final Logger log = LoggerFactory.getLogger(JGroupsMembership.class);
    /**
     * How long a starting load balancer waits for the seed list. After that it creates its own cluster, which can merge
     * with an existing one later.
     */
    private static final long FIRST_SEEDS_MILLIS = 2_000;
    /** Maximum seed polling interval for a backend that has no load balancer. */
    private static final long BACKEND_SEEDS_MILLIS = 5_000;
    /**
     * Maximum seed polling interval for a load balancer without peers. It is longer than a backend's interval, because
     * a load balancer may be running alone on purpose.
     */
    private static final long LOAD_BALANCER_SEEDS_MILLIS = 15_000;

    private static final Backoff JOIN_RETRY = Backoff.ofMillis(500, 30_000);
    private static final long CLOSE_MILLIS = 1_500;
    /** Maximum time that a starting load balancer waits to join the cluster. */
    private static final long START_MILLIS = 8_000;
    /** Interval at which a starting member checks whether it should go on waiting. */
    private static final long STEP_MILLIS = 50;

    private final MembershipSpec spec;
    private final MembershipDispatcher dispatcher;
    private final MemberNetwork network;
    private final SeedReader seedReader;
    private final SeedDiagnosis diagnosis;
    private final ClusterStack stack;
    private final AtomicBoolean closing = new AtomicBoolean();
    private final AtomicBoolean readingSeeds = new AtomicBoolean();
    private final CountDownLatch closed = new CountDownLatch(1);
    private final CompletableFuture<Void> joined = new CompletableFuture<>();
    private final ViewLog viewLog;
    /** Accessed only on the dispatcher's thread. */
    private boolean missedLoadBalancer = true;

    /** Accessed only on the dispatcher's thread. */
    private boolean searched = true;

    private JGroupsMembership(
            MembershipSpec spec, SeedProvider provider, MembershipEvents events, MemberNetwork network)
            throws Exception {
        this.spec = spec;
        this.network = network;
        this.viewLog = new ViewLog(spec.clusterName(), spec.role());
        this.dispatcher = new MembershipDispatcher(network.member(), events, this::viewChanged);
        this.seedReader = new SeedReader(
                provider,
                spec.role() == Role.LOAD_BALANCER && provider.store().isPresent(),
                spec.role() == Role.BACKEND ? BACKEND_SEEDS_MILLIS : LOAD_BALANCER_SEEDS_MILLIS,
                this::searches,
                this::seedsRead,
                dispatcher::reportNotFound);
        this.diagnosis = new SeedDiagnosis(
                spec.clusterName(),
                spec.role(),
                network.versions(),
                network::dialResult,
                dispatcher::reportNotFound,
                network.clock());
        this.stack = ClusterStack.build(
                spec,
                network,
                seedReader::seeds,
                diagnosis,
                dispatcher::suspectsChanged,
                dispatcher::connected,
                dispatcher);
        network.onProblem(dispatcher::reportProblem);
        dispatcher.attach(stack.channel(), stack.failures()::contains, network::peer);
    }

    /**
     * Preloads classes on a background thread to speed up {@link #start}. Calling this method is optional. With two
     * processors, calling it early saves a few tenths of a second.
     */
    public static void prepare() {
        startThread("scrimp-prepare", ClusterStack::warmUp);
    }

    private static Thread startThread(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    /**
     * Joins the cluster.
     *
     * <p>A load balancer looks for a cluster at the seed addresses, and creates a new cluster if it finds none. This
     * usually takes about half a second, and at most {@value #START_MILLIS} ms. An existing cluster may refuse the load
     * balancer, for example because the secrets differ. The load balancer then keeps retrying in the background instead
     * of creating a cluster.
     *
     * <p>For a backend, this method only binds the port. The backend keeps trying to join in the background and never
     * creates a cluster.
     *
     * <p>The first call replaces JGroups' message factories and logger for the whole process.
     *
     * @param credentials this member's credentials, or null for a cluster without a secret
     * @param seeds the source of other members' addresses. It is read on a membership thread, and the caller remains
     *     responsible for closing it
     * @throws MembershipException if the address is not allowed, the port is in use or the cluster cannot be started
     */
    public static Membership start(
            MembershipSpec spec, @Nullable Credentials credentials, SeedProvider seeds, MembershipEvents events)
            throws MembershipException {
        JGroupsMembership membership = open(spec, credentials, ProtocolVersions.OWN, System::nanoTime, seeds, events);
        membership.join();
        return membership;
    }

    /**
     * The first step of {@link #start}, for a member whose address may not exist yet: builds the protocol stack. The
     * member neither listens nor connects until {@link #bind} and {@link #join} are called.
     *
     * @param spec its addresses only serve to name this member until it is bound
     */
    public static JGroupsMembership create(
            MembershipSpec spec,
            @Nullable Credentials credentials,
            SeedProvider seeds,
            MembershipEvents events,
            ClusterSockets sockets)
            throws MembershipException {
        return create(spec, credentials, ProtocolVersions.OWN, System::nanoTime, seeds, events, sockets);
    }

    private static JGroupsMembership create(
            MembershipSpec spec,
            @Nullable Credentials credentials,
            ProtocolVersions versions,
            LongSupplier clock,
            SeedProvider seeds,
            MembershipEvents events,
            ClusterSockets sockets)
            throws MembershipException {
        StartChecks.lookUpHostName(SafeMessages::install, clock).ifPresent(log::warn);
        // A backend is about to connect. A load balancer may stay alone, and its clients should not wait for this work.
        if (credentials != null && spec.role() == Role.BACKEND) {
            startThread("scrimp-rehearse", credentials::warmUp);
        }
        MemberNetwork network = MemberNetwork.create(spec, credentials, versions, clock, sockets);
        return startOrRelease(spec, () -> new JGroupsMembership(spec, seeds, events, network), network::close);
    }

    /**
     * Creates a member and binds its port.
     *
     * @param clock see {@link MemberNetwork#create}
     */
    static JGroupsMembership open(
            MembershipSpec spec,
            @Nullable Credentials credentials,
            ProtocolVersions versions,
            LongSupplier clock,
            SeedProvider seeds,
            MembershipEvents events)
            throws MembershipException {
        JGroupsMembership membership = create(spec, credentials, versions, clock, seeds, events, ClusterSockets.nio());
        try {
            membership.bind(spec);
        } catch (MembershipException | RuntimeException | Error e) {
            membership.close();
            throw e;
        }
        return membership;
    }

    /**
     * Lets a member that cannot be bound yet work as if it were cut off from the others. A load balancer gets a view
     * that contains only itself, and {@link #whyIsolated} tells whether the seeds name any others.
     */
    public void standAlone() {
        readSeeds();
        if (spec.role() == Role.LOAD_BALANCER) {
            dispatcher.publishSolitude();
        }
    }

    private void readSeeds() {
        if (readingSeeds.compareAndSet(false, true)) {
            seedReader.start();
        }
    }

    /**
     * The second step of {@link #start}: binds the cluster port. May be repeated until it succeeds.
     *
     * @param at the spec given to {@link #create}, with the final addresses
     * @throws MembershipException if the address is not allowed or the port is in use
     */
    public void bind(MembershipSpec at) throws MembershipException {
        StartChecks.checkBindAddress(at.bindAddress(), network.trust().isPresent());
        network.bind(at);
        dispatcher.setSelf(network.member());
    }

    /** The last step of {@link #start}. Closes this member if it fails. */
    public void join() throws MembershipException {
        boolean searching = startOrRelease(spec, this::joinInBackground, this::close);
        if (searching) {
            log.warn("starting without the cluster '{}'; still searching for it", spec.clusterName());
        }
    }

    /**
     * Runs a step of the start, and releases the port and threads if it fails. This includes an Error, because the
     * caller may catch it and keep running.
     */
    private static <T> T startOrRelease(MembershipSpec spec, Callable<T> step, Runnable release)
            throws MembershipException {
        boolean succeeded = false;
        try {
            T result = step.call();
            succeeded = true;
            return result;
        } catch (Exception e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            throw new MembershipException(
                    Reason.FAILED,
                    "cannot join the cluster '" + spec.clusterName() + "' at "
                            + spec.bindAddress().getHostAddress() + ": " + e.getMessage(),
                    e);
        } finally {
            if (!succeeded) {
                release.run();
            }
        }
    }

    @Override
    public ClusterView view() {
        return dispatcher.view();
    }

    @Override
    public void listenOn(InetAddress address) {
        if (network.trust().isEmpty()) {
            throw new IllegalStateException("the cluster has no secret");
        }
        network.listenOn(address);
    }

    @Override
    public boolean joined() {
        return joined.isDone();
    }

    @Override
    public Optional<ClusterProblem> whyIsolated() {
        return diagnosis.whyIsolated(seedReader.seeds());
    }

    @Override
    public void runWhenJoined(Runnable task) {
        joined.thenRun(task).exceptionally(fault -> {
            log.error("a task that waited for the cluster failed", fault);
            return null;
        });
    }

    @Override
    public void announce(MemberDocument announcement) {
        dispatcher.announce(announcement);
    }

    @Override
    public void send(String loadBalancerId, String topic, String content) {
        if (spec.role() != Role.LOAD_BALANCER) {
            throw new IllegalStateException("only a load balancer can send messages to its peers");
        }
        dispatcher.send(loadBalancerId, topic, content);
    }

    @Override
    public void report(String backendId, List<String> problems) {
        if (spec.role() != Role.LOAD_BALANCER) {
            throw new IllegalStateException("only a load balancer can send reports");
        }
        dispatcher.report(backendId, problems);
    }

    @Override
    public void reportCondition(BackendCondition condition) {
        dispatcher.reportCondition(condition);
    }

    @Override
    public void reportProblems(MemberProblems problems) {
        dispatcher.reportProblems(problems);
    }

    @Override
    public void reportProgress(String backendId, DrainProgress progress) {
        if (spec.role() != Role.LOAD_BALANCER) {
            throw new IllegalStateException("only a load balancer can report drain progress");
        }
        dispatcher.reportProgress(backendId, progress);
    }

    @Override
    public void inquire(String loadBalancerId, Inquiry inquiry) {
        dispatcher.inquire(loadBalancerId, inquiry);
    }

    @Override
    public void answer(String memberId, Placement placement) {
        dispatcher.answer(memberId, placement);
    }

    @Override
    public Optional<InetAddress> seedAddress(Member other) {
        return Optional.ofNullable(network.peer(UUID.fromString(other.id())))
                .map(RemoteMember::remote)
                .filter(at -> seedReader.seeds().addresses().stream().anyMatch(seed -> at.equals(seed.getIpAddress())));
    }

    @Override
    public Optional<TunnelPort> tunnels() {
        return network.tunnels();
    }

    @Override
    public Optional<TrustPort> trust() {
        return network.trust();
    }

    @Override
    public List<Executor> threads() {
        return List.of(network.thread(), dispatcher.thread());
    }

    @Override
    public MembershipStats stats() {
        AnnouncementExchange exchange = dispatcher.exchange();
        return new MembershipStats(
                exchange.ignoredMessages(),
                exchange.hostileMessages()
                        + dispatcher.droppedMessages()
                        + stack.rules().refusedMessages(),
                network.refusedFrames(),
                network.refusedConnections(),
                network.unsentMessages());
    }

    @Override
    public void close() {
        if (!closing.compareAndSet(false, true)) {
            return;
        }
        closed.countDown();
        seedReader.close();
        stack.discovery().giveUp();
        // Close on another thread, because JGroups may wait for responses from other members.
        Thread leaving = startThread("scrimp-leave", stack.channel()::close);
        try {
            leaving.join(CLOSE_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        dispatcher.close();
        network.close();
    }

    // The next two methods are for fault injection tests.

    JChannel channel() {
        return stack.channel();
    }

    MemberNetwork network() {
        return network;
    }

    /** Returns whether this is a load balancer that must start without its cluster. */
    private boolean joinInBackground() throws InterruptedException {
        readSeeds();
        startThread("scrimp-join", this::keepJoining);
        return spec.role() == Role.LOAD_BALANCER && !joinsSoon();
    }

    /**
     * Waits until this member has joined a cluster. Returns false on timeout, or if the cluster refuses this member.
     */
    private boolean joinsSoon() throws InterruptedException {
        long started = network.clock().getAsLong();
        while (!awaitJoined(STEP_MILLIS)) {
            boolean refused = seedReader.seeds().addresses().stream()
                    .map(at -> network.dialResult(new InetSocketAddress(at.getIpAddress(), at.getPort())))
                    .anyMatch(result -> result.outcome().forbidsNewCluster());
            if (refused || millisSince(started) > START_MILLIS) {
                return false;
            }
        }
        return true;
    }

    /** Waits until the seeds have been read, or this member closes. Returns false on timeout. */
    private boolean readsSeedsSoon() throws InterruptedException {
        long started = network.clock().getAsLong();
        while (!seedReader.awaitFirst(STEP_MILLIS) && !closing.get()) {
            if (millisSince(started) > FIRST_SEEDS_MILLIS) {
                return false;
            }
        }
        return true;
    }

    private long millisSince(long startedNanos) {
        return TimeUnit.NANOSECONDS.toMillis(network.clock().getAsLong() - startedNanos);
    }

    private boolean awaitJoined(long millis) throws InterruptedException {
        try {
            joined.get(millis, TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (ExecutionException e) {
            throw new IllegalStateException("unexpected failure while waiting to join", e);
        }
    }

    /** Tries to join until it succeeds or this member closes. */
    private void keepJoining() {
        int failures = 0;
        String logged = "";
        while (!closing.get()) {
            try {
                // Wait for the seeds first. A search without them would fail and delay joining by half a second.
                if (!readsSeedsSoon() && spec.role() == Role.LOAD_BALANCER) {
                    log.warn("reading the addresses of the other load balancers is slow; this load balancer is"
                            + " starting alone, and will join the others once it has read their addresses");
                }
                stack.channel().connect(spec.clusterName());
                dispatcher.awaitFirstView();
                if (!closing.get()) {
                    joined.complete(null);
                }
                return;
            } catch (SeedDiscovery.JoinAbortedException e) {
                log.debug("closed while joining");
                return;
            } catch (Throwable e) {
                if (closing.get()) {
                    return;
                }
                log.debug("joining failed", e);
                String message =
                        "joining the cluster '" + spec.clusterName() + "' failed, trying again: " + e.getMessage();
                if (!message.equals(logged)) {
                    logged = message;
                    log.warn(message);
                    dispatcher.reportNotFound(ClusterProblem.Kind.JOIN_PENDING.of(message));
                }
            }
            if (closes(JOIN_RETRY.after(++failures).toMillis())) {
                return;
            }
        }
    }

    /** Waits up to {@code millis} for this member to shut down. Returns false on timeout. */
    private boolean closes(long millis) {
        try {
            return closed.await(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return true;
        }
    }

    /** Returns whether the view contains no load balancer other than this member. */
    private boolean missesLoadBalancer() {
        ClusterView view = dispatcher.view();
        return view.members().stream()
                .noneMatch(m -> m.role() == Role.LOAD_BALANCER
                        && !m.id().equals(view.self().id()));
    }

    /**
     * Returns whether this member has no load balancer to talk to and should keep searching for one.
     *
     * <p>Crashed load balancers stay in the member list for a moment. A backend therefore counts only
     * those that still respond.
     */
    private boolean searches() {
        ClusterView view = dispatcher.view();
        return spec.role() == Role.LOAD_BALANCER
                ? missesLoadBalancer()
                : view.members().stream()
                        .noneMatch(m -> m.role() == Role.LOAD_BALANCER
                                && !view.suspected().contains(m.id()));
    }

    private void seedsRead() {
        stack.discovery().seedsRead();
        stack.merger().check(true);
        if (joined.isDone() && searches()) {
            diagnosis.checkSeeds(seedReader.seeds());
        }
    }

    /**
     * Logs a new cluster view. If this member has just lost contact with the last load
     * balancer, also rereads the seeds to find another.
     */
    private void viewChanged(ClusterView view) {
        viewLog.changed(view);
        boolean misses = missesLoadBalancer();
        boolean searches = searches();
        if ((misses && !missedLoadBalancer) || (searches && !searched)) {
            seedReader.searchAgain();
        }
        missedLoadBalancer = misses;
        searched = searches;
    }
}
