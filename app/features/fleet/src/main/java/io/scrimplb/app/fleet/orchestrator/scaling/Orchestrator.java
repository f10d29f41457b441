package io.scrimplb.app.fleet.orchestrator.scaling;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.OrchestratorConfig;
import io.scrimplb.app.fleet.config.StoreConfig;
import io.scrimplb.app.fleet.orchestrator.context.OrchestratorContext;
import io.scrimplb.app.fleet.orchestrator.scaling.Ledger.State;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.app.routing.status.ClusterEvent.Severity;
import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds and removes machines according to their load. Several load balancers can run an orchestrator. All of them are
 * <em>workers</em>, which collect measurements, and one is also the <em>master</em>, which makes the scaling decisions.
 * Thread-safe.
 *
 * <p>All decisions are made on one thread. Database access, Prometheus queries and provider calls
 * use separate threads, so that they cannot delay heartbeats.
 */
public final class Orchestrator implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Orchestrator.class);
    private static final int BEATS_PER_ROUND = 4;
    private static final Duration BEAT = Duration.ofMillis(OrchestratorRoles.BEAT_MILLIS);
    private static final Duration QUERY_INTERVAL = Duration.ofSeconds(2);
    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(1);

    /**
     * Before removing a load balancer, the master orchestrator repeatedly asks to keep it out of DNS. Each request is
     * valid for one minute, which leaves enough time to replace a failed master.
     */
    private static final Duration OUT_OF_DNS = Duration.ofMinutes(1);

    private final long startedNanos;
    private final OrchestratorTopics topics;
    private final OrchestratorConfig config;
    private final OrchestratorContext context;
    private final OrchestratorDelegate delegate;
    private final String self;
    private final OrchestratorRoles roles;

    /** The file store for the list of machines. Empty if a database is used instead. */
    private final Optional<PrimaryLedgerStore> local;

    private final Optional<DatabaseLedgerStore> database;
    private final Optional<PrometheusQueries> prometheus;
    private final ScalingController controller;
    private final LoadCollector collector;
    private final Providers providers;
    private final OrchestratorStatus status;
    private final Worker worker;
    private final Worker databaseWorker = Worker.named("orchestrator-database");
    private final Worker queryWorker = Worker.named("orchestrator-prometheus");
    private long beats;

    private volatile boolean master;

    /**
     * @param all the configuration, which must have an {@code orchestrator} section
     * @param self the current cluster member ID of this process. If the process later rejoins the cluster under a new
     *     ID, this orchestrator becomes inactive
     * @throws IOException if the ledger file in the state directory cannot be read; the message is one line
     */
    public Orchestrator(ScrimpConfig all, String self, OrchestratorContext context, OrchestratorDelegate delegate)
            throws IOException {
        this(all, self, context, delegate, Worker.named("orchestrator"));
    }

    /** @param worker runs the heartbeat and tells the time */
    Orchestrator(
            ScrimpConfig all, String self, OrchestratorContext context, OrchestratorDelegate delegate, Worker worker)
            throws IOException {
        this.worker = worker;
        this.startedNanos = worker.nanoTime();
        this.roles = new OrchestratorRoles(now());
        this.config = all.loadBalancer().section(OrchestratorConfig.class).orElseThrow();
        this.context = context;
        this.delegate = delegate;
        this.self = self;
        this.topics = new OrchestratorTopics(context.peers());
        StateDirectory state = new StateDirectory(all.loadBalancer().tls().statePath());
        StoreConfig store = all.loadBalancer().section(StoreConfig.class).orElseThrow();
        this.database = store.database()
                .filter(login -> store.type() == StoreConfig.Type.POSTGRESQL)
                .map(login -> new DatabaseLedgerStore(login, all.cluster().name(), self));
        this.local = database.isPresent() ? Optional.empty() : Optional.of(openLocal(new LedgerFile(state)));
        List<String> queries = config.groups().stream()
                .flatMap(group -> group.rules().stream())
                .flatMap(rule -> rule.query().stream())
                .distinct()
                .toList();
        this.prometheus =
                config.prometheus().map(server -> new PrometheusQueries(server, queries, BoundedHttpClient.remote()));
        LedgerStore ledgers = database.isPresent() ? database.get() : local.orElseThrow();
        this.controller =
                new ScalingController(config, ledgers, database.isPresent(), new SecureRandom(), this::decided);
        this.status = new OrchestratorStatus(config.groups());

        this.collector = new LoadCollector(context, delegate, topics, config);
        this.providers = new Providers(
                config,
                all.cluster().secret(),
                context.credentials(),
                state.path().resolve("machines"));
    }

    private PrimaryLedgerStore openLocal(LedgerFile file) throws IOException {
        String name = context.cluster().get().view().self().name();
        return new PrimaryLedgerStore(config, name, roles, file.read(), file, System::currentTimeMillis);
    }

    private long now() {
        return TimeUnit.NANOSECONDS.toMillis(worker.nanoTime() - startedNanos);
    }

    public void start() {
        topics.heartbeats.subscribe(worker, this::received);

        topics.reports.subscribe(worker, (from, reports) -> collector.reported(reports.byMember(), now()));
        worker.repeat(Duration.ZERO, BEAT, this::beat);
        database.ifPresent(store -> databaseWorker.repeat(Duration.ZERO, BEAT, () -> store.renew(master)));
        prometheus.ifPresent(queries -> queryWorker.repeat(Duration.ZERO, QUERY_INTERVAL, () -> ask(queries)));
    }

    private void ask(PrometheusQueries queries) {
        if (master) {
            queries.ask(this::now);
        }
    }

    private void received(Member from, OrchestratorTopics.Heartbeat heartbeat) {
        roles.receive(from.id(), heartbeat.rank(), now());
        local.ifPresent(store -> heartbeat.ledger().ifPresent(ledger -> store.receive(heartbeat.rank(), ledger)));
    }

    private OrchestratorRoles.Rank rank() {
        return local.map(PrimaryLedgerStore::rank).orElse(OrchestratorRoles.Rank.OTHER);
    }

    private void beat() {
        ClusterView view = context.cluster().get().view();
        if (!context.cluster().get().joined() || !view.self().id().equals(self)) {
            withdraw();
            return;
        }
        long now = now();
        boolean round = beats++ % BEATS_PER_ROUND == 0;
        PeerView peers = PeerView.of(view, List.of());
        roles.tick(peers, rank(), now);
        local.ifPresent(store -> store.tick(now));
        boolean fresh = roles.isMaster() && !master;
        master = roles.isMaster();
        Set<String> orchestrators = roles.orchestrators();
        // Send every heartbeat to the known orchestrators. Occasionally include all other load balancers, in case one
        // of them has started an orchestrator.
        topics.heartbeats.send(
                peers.otherIds().stream()
                        .filter(id -> round || !roles.isSettled() || orchestrators.contains(id))
                        .toList(),
                new OrchestratorTopics.Heartbeat(rank(), local.map(PrimaryLedgerStore::copy)));
        context.checks().divide(orchestrators, Set.copyOf(roles.workers()));
        List<Member> share = view.members().stream()
                .filter(member -> round && roles.owns(member.id()))
                .toList();
        if (round) {
            collector.poll(share, self, worker);
        }
        collector.report(roles.master(), self, now);
        if (master) {
            lead(view, round, fresh, now);
        }
        if (round) {
            publish(view, peers, share, now);
        }
    }

    /**
     * Makes this orchestrator inactive, for example because it has left the cluster. If it was the master, it stops
     * renewing its database lease, so that another orchestrator can take over.
     */
    private void withdraw() {
        master = false;
        status.withdraw();
        context.checks().divide(Set.of(), Set.of());
    }

    /**
     * Does the master orchestrator's periodic work, which is to make scaling decisions and carry them out.
     *
     * @param round true once per second, when the less frequent tasks are due
     * @param fresh whether this orchestrator has just become the master
     */
    private void lead(ClusterView view, boolean round, boolean fresh, long now) {
        if (fresh) {
            emit(new ClusterEvent(
                    Severity.INFO,
                    "master-elected",
                    ClusterEvent.Target.named("orchestrator"),
                    view.self().name() + " is the master"));
        }
        if (round || fresh) {
            collector.refreshOffers();
            retire(view);
        }
        Map<String, Double> answers =
                prometheus.map(queries -> queries.values(now)).orElse(Map.of());
        controller.tick(collector.snapshot(view, answers), now).ifPresent(call -> {
            var unused = Worker.runOnce("orchestrator-call", () -> {
                Scaler.Outcome outcome = providers.call(call, view);
                worker.execute(() -> controller.finished(outcome));
            });
        });
        // Configuration changes and drains wait for a confirmation from each load balancer in the roster. A machine
        // that is being deleted will never confirm, so take it out of the roster.
        controller.ledger().machines().stream()
                .filter(machine -> machine.state().compareTo(State.REMOVING) >= 0 && !config.dryRun())
                .forEach(machine -> context.roster().forget(machine.name()));
    }

    /**
     * Tells the cluster to move clients away from the machines that are being removed. This method is called
     * repeatedly, in case one of its messages is lost.
     */
    private void retire(ClusterView view) {
        Map<String, State> states = new HashMap<>();
        controller.ledger().machines().forEach(machine -> states.put(machine.name(), machine.state()));
        List<String> ids = new ArrayList<>();
        for (Member member : view.members()) {
            State state = states.getOrDefault(member.name(), State.RUNNING);
            if (state.compareTo(State.RUNNING) > 0 && !config.dryRun()) {
                if (member.role() == Role.LOAD_BALANCER) {
                    context.leaveOutOfDns().accept(member.id(), OUT_OF_DNS);
                }
                if (member.role() == Role.BACKEND || state != State.DRAINING) {
                    ids.add(member.id());
                }
            }
        }
        if (!ids.isEmpty()) {
            topics.retirements.broadcast(ids);
            delegate.retire(ids);
        }
    }

    private void decided(ClusterEvent event) {
        status.count(event.kind());
        emit(event);
    }

    private void emit(ClusterEvent event) {
        if (event.severity() == Severity.INFO) {
            log.info("{}: {}", event.object(), event.message());
        } else {
            log.warn("{}: {}", event.object(), event.message());
        }
        context.events().accept(event);
    }

    private void publish(ClusterView view, PeerView peers, List<Member> share, long now) {
        List<Problem> found = new ArrayList<>();
        local.flatMap(PrimaryLedgerStore::diskProblem).ifPresent(found::add);
        Optional<OrchestratorStatus.Leading> leading = Optional.empty();
        if (master) {
            if (config.primary().isPresent() && roles.primaries().size() > 1) {
                found.add(severalPrimaries(peers));
            }
            controller.obstacle().ifPresent(found::add);
            prometheus.flatMap(PrometheusQueries::problem).ifPresent(found::add);
            controller
                    .problems(now)
                    .forEach((group, problem) -> found.add(problem.withSubject(new Subject(group, ""))));
            leading = Optional.of(new OrchestratorStatus.Leading(controller, collector.snapshot(view, Map.of())));
        }
        status.publish(roles, view, share, leading, found);
    }

    private Problem severalPrimaries(PeerView peers) {
        return FleetProblem.ORCHESTRATOR_PRIMARY_AMBIGUOUS.of(arg(
                "members",
                roles.primaries().stream().map(peers.displayNames()::get).collect(Collectors.joining(" and "))));
    }

    /** Returns the JSON response for {@code /api/v1/orchestrator}, which is at most a second old. */
    public String status() {
        return status.status();
    }

    public List<Problem> problems() {
        return status.problems();
    }

    public OrchestratorFigures figures() {
        return status.figures();
    }

    /**
     * Lets scaling continue without waiting for unreachable load balancers or for the previous master's list of
     * machines. Has an effect only on the master orchestrator.
     *
     * @return whether this orchestrator is the master
     */
    public boolean forgetAbsent() {
        boolean leads = master;
        if (leads) {
            worker.execute(() -> {
                local.ifPresent(PrimaryLedgerStore::skipWait);
                controller.forgetAbsent();
            });
        }
        return leads;
    }

    /**
     * Stops the orchestrator. Pending requests to create or remove machines continue. They are already recorded, so the
     * next master will know about them.
     */
    @Override
    public void close() {
        // Stop the worker first, because a heartbeat that runs after withdraw() could make this member the master
        // again.
        worker.close(CLOSE_LIMIT);
        withdraw();
        List.of(databaseWorker, queryWorker).forEach(Worker::close);
        database.ifPresent(DatabaseLedgerStore::close);
    }
}
