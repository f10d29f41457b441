package io.scrimplb.app.fleet.dns;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import com.sun.management.OperatingSystemMXBean;
import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.DnsConfig;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.dnsprovider.TxtStore;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.metrics.Metrics.Descriptor;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Topic;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.handover.HandoverServer;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The DNS service of one load balancer. Sends heartbeats that tell peers whether to list this load balancer in DNS. Can
 * also run the built-in name server or update an external name server. Thread-safe.
 */
public final class DnsService implements AutoCloseable {
    public static final Descriptor DNS_QUERIES = new Descriptor("scrimp_dns_queries_total", "DNS queries.");
    public static final Descriptor DNS_ADDRESSES =
            new Descriptor("scrimp_dns_addresses", "Load balancer addresses returned in DNS responses.");

    /** The peer topic for DNS heartbeats. */
    public static final String TOPIC = "dns";

    /** The port on which challenges are answered. Resolvers know no other. */
    public static final int CHALLENGE_PORT = ChallengeServer.DNS_PORT;

    private static final Logger log = LoggerFactory.getLogger(DnsService.class);

    private static final Duration TICK = Duration.ofMillis(250);
    private static final Duration SHARED_PORT_INTERVAL = Duration.ofSeconds(10);
    private static final int TICKS_PER_HEARTBEAT = 4;
    /**
     * How long it takes all name servers to learn of a shutdown. A stopping load balancer keeps serving for this time
     * plus the DNS TTL.
     */
    private static final Duration SPREADING = Duration.ofSeconds(1);
    /**
     * At startup, the DNS port stays closed for up to five seconds while we gather addresses. During a restart, this
     * leaves the queries to the old process until we can answer them.
     */
    private static final long LATEST_OPENING_NANOS = TimeUnit.SECONDS.toNanos(5);
    /**
     * A load balancer's DNS weight is proportional to its idle CPU percentage. This lower bound ensures that a fully
     * loaded machine still gets some clients.
     */
    private static final int MIN_IDLE_PERCENT = 5;

    private final DnsConfig config;
    private final Function<InetAddress, List<InetAddress>> reachableAt;
    private final Membership cluster;
    private final BooleanSupplier ready;
    private final @Nullable DnsServer server;
    private final @Nullable RecordUpdater updater;
    private final List<String> regions;
    private final long stopWaitMillis;
    private final long startedNanos = System.nanoTime();
    private final Topic<DnsHeartbeat> topic;
    private final ChallengeRecords challenges = new ChallengeRecords(System::nanoTime);
    private final ChallengeServer challengeServer = new ChallengeServer(ChallengeServer.DNS_PORT);
    private final Problems challengesNotBound = new Problems();
    private final Problems badAnswers = new Problems();
    private final Problems notBound = new Problems();
    private final Problems sharedPort = new Problems();
    private final Worker worker = Worker.named("dns-control");

    /** A separate worker for record updates, so that a slow provider does not delay heartbeats. */
    private final Worker updateWorker = Worker.named("dns-update");

    // Guarded by this.
    private final LiveBalancers live = new LiveBalancers(startedNanos);
    /**
     * The load balancers that are temporarily excluded from DNS answers. Maps each ID to the end of its exclusion, as a
     * {@code System.nanoTime()} value.
     */
    private final Map<String, Long> leftOut = new HashMap<>();

    private List<InetAddress> advertised = List.of();

    /** When we last stopped advertising our addresses. At the start, so long ago that no resolver has them. */
    private long withdrawnNanos = startedNanos - TimeUnit.MILLISECONDS.toNanos(DnsHeartbeat.MAX_MILLIS);

    private Map<String, String> answeredChallenges = Map.of();
    private long ticks;
    private boolean leaving;
    private boolean replaced;
    private boolean ended;

    private volatile Map<InetAddress, Integer> answers = Map.of();
    private volatile Set<InetAddress> toWrite = Set.of();
    private volatile List<InetAddress> challengeAddresses = List.of();
    private volatile double idle = 1;
    private volatile boolean listening;

    /**
     * @param virtual this load balancer's virtual IP addresses, including any that it does not hold now
     * @param reachableAt maps this member's address in the cluster to the addresses at which it serves clients
     * @param cluster supplies this member's identity, which is needed even before it has joined
     * @param ready whether this load balancer can serve clients
     */
    public DnsService(
            DnsConfig config,
            List<InetAddress> virtual,
            Function<InetAddress, List<InetAddress>> reachableAt,
            Membership cluster,
            Peers peers,
            BooleanSupplier ready,
            Metrics metrics) {
        this.config = config;
        this.reachableAt = reachableAt;
        this.cluster = cluster;
        this.ready = ready;
        this.server = config.server().map(own -> server(own, virtual, metrics)).orElse(null);
        this.regions = config.server().stream()
                .flatMap(own -> own.clientRegions().values().stream())
                .distinct()
                .sorted()
                .toList();
        this.updater = config.update()
                .map(update -> new RecordUpdater(update, config.ttl()))
                .orElse(null);
        Duration ttl = updater == null ? config.ttl() : updater.ttl().plus(SPREADING);
        this.stopWaitMillis =
                Math.min(ttl.plus(SPREADING).toMillis(), config.maxStopWait().toMillis());
        this.topic = peers.topic(TOPIC, DnsHeartbeat.CODEC);
        if (config.publishesRecords()) {
            metrics.addGauge(DNS_ADDRESSES, () -> answers.size());
        }
    }

    private DnsServer server(DnsConfig.Server own, List<InetAddress> virtual, Metrics metrics) {
        List<InetAddress> self = serverAddresses(
                own.address().getAddress(),
                virtual,
                config.publicAddresses(),
                cluster.view().self().address().getAddress());
        Zone zone = new Zone(own, config.ttl(), self, new SplittableRandom());
        DnsQueryHandler handler = new DnsQueryHandler(
                zone, new ResponseRateLimit(own.rateLimit(), new SecureRandom().nextLong(), startedNanos));
        handler.counts().forEach((result, count) -> metrics.addCounter(DNS_QUERIES, count::sum, "result", result));
        return new DnsServer(own.address(), virtual, zone, handler);
    }

    /** Returns the addresses at which resolvers can reach a name server bound to {@code listening}. */
    static List<InetAddress> serverAddresses(
            InetAddress listening, List<InetAddress> virtual, List<InetAddress> published, InetAddress inCluster) {
        boolean everywhere = listening.isAnyLocalAddress();
        if (virtual.contains(listening) || published.contains(listening)) {
            return List.of(listening);
        }
        if (everywhere && !virtual.isEmpty()) {
            return virtual;
        }
        return published.isEmpty() ? List.of(everywhere ? inCluster : listening) : published;
    }

    private List<InetAddress> publicAddresses(PeerView view) {
        return config.publicAddresses().isEmpty()
                ? reachableAt.apply(view.self().address().getAddress())
                : config.publicAddresses();
    }

    /**
     * Checks that the name server can bind its port.
     *
     * @throws IOException with a one-line message if the port is in use or permission is denied
     */
    public void checkPort() throws IOException {
        if (server != null) {
            server.probe();
        }
    }

    /** @param replacing whether another process may still hold the port, because a handover is in progress */
    public void start(boolean replacing) {
        topic.subscribe(Runnable::run, this::received);
        worker.repeat(Duration.ZERO, TICK, this::tick);
        worker.repeat(Duration.ZERO, TICK.multipliedBy(TICKS_PER_HEARTBEAT), this::measureLoad);
        worker.repeat(Duration.ZERO, TICK.multipliedBy(TICKS_PER_HEARTBEAT), this::addressesChanged);
        Duration handover = replacing ? HandoverServer.START : Duration.ZERO;
        worker.repeat(handover.plus(SHARED_PORT_INTERVAL), SHARED_PORT_INTERVAL, this::checkForSharedPort);
        worker.repeat(Duration.ZERO, TICK.multipliedBy(TICKS_PER_HEARTBEAT), () -> openChallengePort(handover));
        RecordUpdater records = updater;
        if (records != null) {
            updateWorker.repeat(TICK, () -> records.reconcile(toWrite, System.nanoTime()));
        }
    }

    /** Answers ACME challenges for these listen addresses within a second, unless a name server is configured. */
    public void answerChallengesAt(List<InetAddress> listenAddresses) {
        challengeAddresses = server == null ? listenAddresses : List.of();
    }

    /** Says whether an application needs {@link #CHALLENGE_PORT}. If so, blocks briefly until the port is free. */
    public void setChallengePortNeeded(boolean byApplication) {
        challengeServer.setYielding(byApplication);
    }

    /** @param handover how long after our start the process that we replace may still have the port */
    private void openChallengePort(Duration handover) {
        Optional<Problem> problem = challengeServer.listenAt(ChallengeServer.publicFacing(challengeAddresses));
        boolean isHandedOver = System.nanoTime() - startedNanos >= handover.toNanos();
        challengesNotBound.set(isHandedOver ? problem.stream().toList() : List.of());
    }

    /** Returns whether this load balancer needs the heartbeats of all others. */
    private boolean watches() {
        return config.publishesRecords() || !challengeAddresses.isEmpty();
    }

    private void checkForSharedPort() {
        if (server != null) {
            sharedPort.set(
                    server
                            .otherListener()
                            .map(program -> FleetProblem.DNS_PORT_SHARED.of(arg("program", program)))
                            .stream()
                            .toList());
        }
    }

    private synchronized void received(Member from, DnsHeartbeat heartbeat) {
        if (live.receive(from, heartbeat, System.nanoTime())) {
            // The sender was not known before, so send it a heartbeat at the next tick.
            ticks = 0;
        }
    }

    /**
     * Temporarily removes a load balancer from DNS responses throughout the cluster. Does not block. The change takes
     * effect within a second, plus the resolvers' caching time.
     *
     * <p>The exclusion expires by itself, in case the caller crashes. If all live load balancers are excluded, the
     * exclusions are ignored.
     *
     * @param id the load balancer's {@link Member#id}; may be our own
     * @param time the duration, at most 10 minutes. It replaces any earlier duration, and zero cancels the exclusion
     */
    public synchronized void leaveOut(String id, Duration time) {
        leftOut.put(
                id,
                System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Math.min(time.toMillis(), DnsHeartbeat.MAX_MILLIS)));
        ticks = 0;
    }

    /**
     * Returns the store for ACME challenge records. All name servers in the cluster serve a new record within about a
     * second.
     */
    public TxtStore challenges() {
        return challenges;
    }

    private void tick() {
        // Read these outside the lock, because they call into other components.
        boolean serves = ready.getAsBoolean();
        PeerView view = PeerView.of(cluster.view(), List.of());
        synchronized (this) {
            if (!ended) {
                exchange(view, serves, System.nanoTime());
            }
        }
        if (!listening) {
            addressesChanged();
        }
    }

    private void exchange(PeerView view, boolean serves, long now) {
        List<InetAddress> own = serves && config.handOut() && !leaving ? publicAddresses(view) : List.of();
        boolean due = ticks++ % TICKS_PER_HEARTBEAT == 0 || !own.equals(advertised) || replaced;
        if (own.isEmpty() && !advertised.isEmpty()) {
            withdrawnNanos = now;
        }
        advertised = own;
        DnsHeartbeat heartbeat = heartbeat(own, now);
        live.receive(view.self(), heartbeat.withStopWait(stopWaitOf(view.self(), now)), now);
        if (config.publishesRecords()) {
            decide(view, now);
        }
        if (!challengeAddresses.isEmpty()) {
            challengeServer.useChallenges(live.challenges());
        }
        for (Member member : due ? view.others() : List.<Member>of()) {
            if (watches() || live.watches(member.id())) {
                topic.send(member.id(), heartbeat.withStopWait(stopWaitOf(member, now)));
            }
        }
    }

    private long stopWaitOf(Member member, long now) {
        return live.canSpare(member.id(), now) ? stopWaitMillis : 0;
    }

    /**
     * Samples the CPU load, which involves reading files. The caller must not hold this object's lock, or incoming
     * heartbeats would be delayed.
     */
    private void measureLoad() {
        double load = ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getCpuLoad();
        if (load >= 0) {
            // Smooth the idle CPU time over about ten heartbeats, so that the DNS weight changes slowly. Clients see a
            // new weight only after the TTL, so fast changes would make the load oscillate.
            double before = idle;
            idle = before + (1 - load - before) / 10;
        }
    }

    /**
     * Returns a load balancer's weight in DNS answers: the {@code configured} weight times its percentage of idle CPU
     * time.
     *
     * @param idle the idle fraction of the host's CPU time, from 0 to 1
     */
    static int weight(int configured, double idle) {
        return configured * Math.max(MIN_IDLE_PERCENT, (int) Math.round(100 * idle));
    }

    private DnsHeartbeat heartbeat(List<InetAddress> own, long now) {
        leftOut.values().removeIf(until -> until - now <= 0);
        Map<String, Long> millis = new HashMap<>();
        leftOut.forEach((id, until) -> millis.put(id, TimeUnit.NANOSECONDS.toMillis(until - now)));
        DnsHeartbeat.Duty duty = watches() ? DnsHeartbeat.Duty.WATCHES : DnsHeartbeat.Duty.NONE;
        if (updater != null && updater.problem().isEmpty()) {
            duty = DnsHeartbeat.Duty.UPDATES;
        }
        return new DnsHeartbeat(
                own, weight(config.weight(), idle), replaced, duty, 0, millis, challenges.current(), config.region());
    }

    private void decide(PeerView view, long now) {
        Map<String, Map<InetAddress, Integer>> regionsBefore = live.answersByRegion();
        live.update(view, now);
        Map<InetAddress, Integer> next = live.answers();
        if (!next.keySet().equals(answers.keySet())) {
            log.info(
                    "DNS now returns {}",
                    next.keySet().stream()
                            .map(InetAddress::getHostAddress)
                            .sorted()
                            .toList());
        }
        if (server != null && !(next.equals(answers) && live.answersByRegion().equals(regionsBefore))) {
            server.use(next, live.answersByRegion());
        }
        Map<String, String> wanted = live.challenges();
        if (server != null && !wanted.equals(answeredChallenges)) {
            server.useChallenges(wanted);
        }
        answeredChallenges = wanted;
        answers = next;
        boolean settled = live.isSettled(now);
        badAnswers.set(settled ? answerProblems() : List.of());
        // Normally, only the elected load balancer updates the external name server. We also retry our own failed
        // update, because only a success clears our warning.
        boolean updates = (updater != null && updater.problem().isPresent())
                || live.updater(view, now)
                        .filter(member -> member.id().equals(view.self().id()))
                        .isPresent();
        toWrite = updates && settled && live.anyLive() && cluster.joined() ? next.keySet() : Set.of();
    }

    private List<Problem> answerProblems() {
        List<Problem> problems = new ArrayList<>();
        live.fault().ifPresent(problems::add);
        for (String region : regions) {
            if (live.anyLive() && !live.answersByRegion().containsKey(region)) {
                problems.add(FleetProblem.DNS_REGION_NOT_SERVED.of(arg("region", region)));
            }
        }
        return problems;
    }

    /**
     * Makes the name server listen on any IP addresses that this machine has just gained, such as the virtual IP.
     * Blocks briefly. This also runs automatically every second.
     */
    public void addressesChanged() {
        if (server == null || (answers.isEmpty() && System.nanoTime() - startedNanos < LATEST_OPENING_NANOS)) {
            return;
        }
        try {
            server.listen();
            listening = true;
            notBound.set(List.of());
        } catch (IOException e) {
            if (notBound.get().isEmpty()) {
                Problem problem = FleetProblem.DNS_PORT_NOT_BOUND.of(arg("error", String.valueOf(e.getMessage())));
                log.warn("{}", problem.details());
                notBound.set(List.of(problem));
            }
        }
    }

    /** Returns true if the name server has opened its port or no name server is configured. */
    public boolean isOpen() {
        return server == null || listening;
    }

    /** Returns true if the name server is ready to answer queries or no name server is configured. */
    public boolean canAnswer() {
        return server == null || (listening && notBound.get().isEmpty() && !answers.isEmpty());
    }

    public List<Problem> problems() {
        List<Problem> problems = new ArrayList<>(badAnswers.get());
        problems.addAll(notBound.get());
        problems.addAll(challengesNotBound.get());
        problems.addAll(sharedPort.get());
        if (updater != null) {
            updater.problem().ifPresent(problems::add);
        }
        return problems;
    }

    /**
     * Permanently removes this load balancer from the DNS answers.
     *
     * @return how long resolvers may still send clients here, capped at {@code max-stop-wait}; zero if no other load
     *     balancer is available. The time since this load balancer ceased to be ready is deducted
     */
    public Duration leave() {
        long millis;
        synchronized (this) {
            long unlisted =
                    advertised.isEmpty() ? TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - withdrawnNanos) : 0;
            millis = Math.max(0, live.stopWaitMillis() - unlisted);
            leaving = true;
        }
        tick();
        return Duration.ofMillis(millis);
    }

    /**
     * Stops sending heartbeats and updating records. Queries are answered from the last known state until {@link
     * #close} is called.
     *
     * @param successor true if a new process takes over this load balancer's addresses. The addresses then stay in DNS
     */
    public void detach(boolean successor) {
        if (successor) {
            synchronized (this) {
                replaced = true;
            }
            tick();
        }
        synchronized (this) {
            ended = true;
        }
        worker.close();
        updateWorker.close();
    }

    @Override
    public void close() {
        detach(false);
        challengeServer.close();
        if (server != null) {
            server.close();
        }
    }
}
