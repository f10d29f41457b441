package io.scrimplb.app.fleet.orchestrator.scaling;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.OrchestratorConfig;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Group;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Rule;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Timing;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.peers.Topic;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Orchestrators, a network, a database and a cloud, with a fake clock. Each orchestrator is also one of the operator's load balancers.
 * Without a database, the first one is the primary. */
final class Simulation {
    static final Timing TIMING = new Timing(
            Duration.ofSeconds(2),
            Duration.ofSeconds(3),
            Duration.ofSeconds(40),
            Duration.ofSeconds(3),
            Duration.ofSeconds(40));

    final Random random;
    final List<Node> nodes = new ArrayList<>();
    /** The machines that cost money, and when each has booted. */
    final Map<String, Long> cloud = new TreeMap<>();

    final List<String> ordered = new ArrayList<>();
    final List<String> removed = new ArrayList<>();
    final List<Long> terms = new ArrayList<>();
    /** The value of the only rule, which wants more above 70 and fewer below 30. */
    Supplier<Double> load = () -> 50.0;

    Consumer<Node> onOrder = node -> {};
    boolean wipesDisks = true;
    double loss;
    double providerFaults;
    boolean databaseUp = true;
    long now;

    private final ManualWorker time = new ManualWorker();
    private final SimulatedNetwork network = new SimulatedNetwork();
    private final OrchestratorConfig config;
    private final boolean database;
    private Runnable invariant = () -> {};
    private Ledger row = Ledger.EMPTY;
    private String holder = "";
    private long expires;

    Simulation(long seed, int size, int min, int max, boolean database) {
        this.random = new Random(seed * 0x9e3779b97f4a7c15L);
        this.database = database;
        network.delay(arrival -> after(1 + random.nextInt(60), arrival));
        network.lose(message -> random.nextDouble() < loss);
        Rule rule = new Rule(Optional.empty(), Optional.of("load"), 70, 30);
        Group group = new Group(Optional.empty(), List.of(), min, max, List.of(rule), TIMING, Optional.empty());
        this.config = new OrchestratorConfig(
                Optional.of("host0").filter(any -> !database), false, Optional.empty(), List.of(group));
        for (int i = 0; i < size; i++) {
            Node node = new Node("host" + i);
            nodes.add(node);
            after(random.nextInt(250), node::beat);
        }
    }

    void after(long millis, Runnable action) {
        time.after(Duration.ofMillis(millis), () -> {
            now = TimeUnit.NANOSECONDS.toMillis(time.nanoTime());
            action.run();
            invariant.run();
        });
    }

    void run(long millis) {
        run(millis, () -> {});
    }

    /** @param check runs after everything that happens */
    void run(long millis, Runnable check) {
        long end = now + millis;
        invariant = check;
        time.advance(Duration.ofMillis(millis));
        now = end;
    }

    List<Node> awake() {
        return nodes.stream().filter(node -> node.alive && !node.frozen).toList();
    }

    List<Node> masters() {
        return awake().stream().filter(node -> node.roles.isMaster()).toList();
    }

    long booted() {
        return cloud.values().stream().filter(at -> at <= now).count();
    }

    /** One thing goes wrong, or right again. */
    void disturb() {
        Node node = nodes.get(random.nextInt(nodes.size()));
        switch (random.nextInt(9)) {
            case 0 -> node.alive = false;
            case 1 -> node.start();
            case 2 -> node.frozen = !node.frozen;
            case 3 -> nodes.forEach(peer -> peer.side = random.nextInt(2));
            case 4 -> node.deaf = !node.deaf;
            case 5 -> databaseUp = !databaseUp;
            case 6 -> {
                node.saved = wipesDisks ? PrimaryLedgerStore.Saved.NONE : node.saved;
                node.start();
            }
            default -> heal();
        }
    }

    void heal() {
        databaseUp = true;
        for (Node node : nodes) {
            node.side = 0;
            node.frozen = false;
            node.deaf = false;
            if (!node.alive) {
                node.start();
            }
        }
    }

    static Member member(String name) {
        return new Member(name, name, Role.LOAD_BALANCER, new InetSocketAddress("127.0.0.1", 9999));
    }

    final class Node {
        final String host;
        /** Its host name, which a mistake may give to two hosts. */
        String name;

        String id = "";
        OrchestratorRoles roles;
        PrimaryLedgerStore local;
        PrimaryLedgerStore.Saved saved = PrimaryLedgerStore.Saved.NONE;
        boolean diskFull;
        ScalingController controller;
        LedgerStore store;
        boolean alive;
        boolean frozen;
        boolean deaf;
        /** Bought machines are on side 0. */
        int side;

        private Topic<OrchestratorTopics.Heartbeat> heartbeats;
        private long started;
        /** Clocks differ. */
        private long clockAhead;

        private final List<Runnable> inbox = new ArrayList<>();

        Node(String host) {
            this.host = host;
            this.name = host;
            start();
        }

        long clock() {
            return now + clockAhead;
        }

        void start() {
            network.leave(id);
            id = Long.toHexString(random.nextLong());
            heartbeats = new OrchestratorTopics(network.join(id, new Peers())).heartbeats;
            heartbeats.subscribe(Runnable::run, this::receive);
            clockAhead = random.nextInt(1_000_000);
            started = now;
            roles = new OrchestratorRoles(clock());
            local = new PrimaryLedgerStore(config, name, roles, saved, this::write, () -> now);
            store = database ? new Row(this) : local;
            controller = new ScalingController(config, store, database, random, event -> {});
            inbox.clear();
            alive = true;
        }

        private void write(PrimaryLedgerStore.Saved next) throws IOException {
            if (diskFull) {
                throw new IOException("no space left");
            }
            saved = next;
        }

        /** It keeps those that are dead or frozen, as a slow cluster would. */
        private PeerView view() {
            List<Member> all = nodes.stream()
                    .filter(other -> other.side == side)
                    .sorted(Comparator.comparingLong(other -> other.started))
                    .map(other -> member(other.id))
                    .toList();
            return new PeerView(member(id), all, Set.of(), List.of(), List.of());
        }

        private OrchestratorRoles.Rank rank() {
            return database ? OrchestratorRoles.Rank.OTHER : local.rank();
        }

        private void beat() {
            after(OrchestratorRoles.BEAT_MILLIS + random.nextInt(10), this::beat);
            if (!alive || frozen) {
                return;
            }
            inbox.forEach(Runnable::run);
            inbox.clear();
            roles.tick(view(), rank(), clock());
            if (!database) {
                local.tick(clock());
            }
            nodes.stream().filter(other -> other != this).forEach(this::send);
            if (store instanceof Row client) {
                client.renew();
            }
            if (roles.isMaster()) {
                controller.tick(snapshot(), clock()).ifPresent(this::call);
            }
        }

        private void send(Node to) {
            if (side == to.side && !to.deaf) {
                heartbeats.send(to.id, new OrchestratorTopics.Heartbeat(rank(), Optional.of(local.copy())));
            }
        }

        /** A frozen process handles its messages when it wakes. */
        private void receive(Member from, OrchestratorTopics.Heartbeat message) {
            inbox.add(() -> {
                roles.receive(from.id(), message.rank(), clock());
                local.receive(message.rank(), message.ledger().orElseThrow());
            });
            if (alive && !frozen) {
                inbox.forEach(Runnable::run);
                inbox.clear();
            }
        }

        private LoadSnapshot snapshot() {
            List<Member> members = new ArrayList<>();
            awake().stream().filter(other -> other.side == side).forEach(other -> members.add(member(other.host)));
            cloud.forEach((name, boots) -> {
                if (side == 0 && boots <= now) {
                    members.add(member(name));
                }
            });
            Map<String, LoadReport> reports = new HashMap<>();
            members.forEach(member -> reports.put(member.id(), new LoadReport(true, true, Map.of())));
            return new LoadSnapshot(members, reports, Map.of(), Map.of("load", load.get()));
        }

        /** A call takes time, and may fail before or after it had its effect. */
        private void call(Scaler.Call call) {
            String name = call.machine().name();
            boolean fails = random.nextDouble() < providerFaults;
            boolean effect = !fails || random.nextBoolean();
            boolean refused = !effect && call.adds() && random.nextBoolean();
            long boot = random.nextDouble() < providerFaults ? Integer.MAX_VALUE : 2_000 + random.nextInt(15_000);
            terms.add(call.term());
            (call.adds() ? ordered : removed).add(name);
            ScalingController caller = controller;
            after(random.nextInt(3_000), () -> {
                if (effect && call.adds()) {
                    cloud.put(name, now + boot);
                } else if (effect) {
                    cloud.remove(name);
                }
                caller.finished(new Scaler.Outcome(call, fails ? Optional.of("fault") : Optional.empty(), refused));
            });
            if (call.adds()) {
                onOrder.accept(this);
            }
        }
    }

    /** Does what the statements of {@link DatabaseLedgerStore} do. All sides of a partition reach it. */
    private final class Row implements LedgerStore {
        private final Node node;
        private Optional<Ledger> read = Optional.empty();
        private Optional<Ledger> proposed = Optional.empty();

        Row(Node node) {
            this.node = node;
        }

        void renew() {
            read = Optional.empty();
            if (databaseUp && node.roles.isMaster()) {
                if (holder.equals(node.id)) {
                    row = proposed.filter(next -> next.version()
                                    .equals(row.next(row.version().term()).version()))
                            .orElse(row);
                } else if (expires < now) {
                    holder = node.id;
                    row = row.next(row.version().term() + 1);
                }
                if (holder.equals(node.id)) {
                    expires = now + 2_000;
                    read = Optional.of(row);
                }
            }
            proposed = Optional.empty();
        }

        @Override
        public Optional<Ledger> held() {
            return proposed.isEmpty() ? read : Optional.empty();
        }

        @Override
        public void propose(Ledger next) {
            proposed = Optional.of(next);
        }

        @Override
        public Optional<Problem> obstacle() {
            return databaseUp
                    ? Optional.empty()
                    : Optional.of(FleetProblem.LEDGER_DATABASE_FAILED.of(arg("error", "the database is away")));
        }
    }
}
