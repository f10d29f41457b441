package io.scrimplb.app.hosting.cli;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.SimulatedFleet;
import io.scrimplb.app.platform.peers.SimulatedFleet.Host;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.ClusterMark;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.problems.ProblemMonitor;
import io.scrimplb.app.routing.problems.ReportedProblems;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.RegistryStatus;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.app.routing.rollout.Rollouts.Outage;
import io.scrimplb.app.routing.rollout.StubTraffic;
import io.scrimplb.app.routing.rollout.VersionSample;
import io.scrimplb.app.routing.rollout.service.RolloutService;
import io.scrimplb.app.routing.rollout.service.SavedRollouts;
import io.scrimplb.app.routing.traffic.HighErrorRate;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.SplitSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Simulated machines that run one application, and load balancers with the real registry, roll-out service and problem
 * list. The proxy is a model that follows the spec.
 */
final class VersionedSite {
    static final String APP = "catalog";

    final SimulatedFleet fleet;
    final List<Machine> machines = new ArrayList<>();

    /** Gets each load balancer after each of its changes. */
    Consumer<Balancer> observer = balancer -> {};

    private final Map<Host, Balancer> balancers = new HashMap<>();

    VersionedSite(long seed, int loadBalancers) {
        fleet = new SimulatedFleet(seed, loadBalancers, process -> balancers.put(process.host, new Balancer(process)));
    }

    Balancer at(Host host) {
        return balancers.get(host);
    }

    /** @param kind how the machine defines the application; {@code CONFIGURATION} stands for a flag */
    Machine addMachine(Origin.Kind kind) {
        Machine machine = new Machine(machines.size() + 1, kind);
        machines.add(machine);
        return machine;
    }

    private void announce() {
        fleet.hosts.stream().filter(host -> host.process() != null).forEach(host -> at(host).seeMachines());
    }

    final class Machine {
        final String name;

        /** Null while the application is not defined here. */
        String version;

        boolean crashed;
        boolean drained;

        private final int number;
        private final Origin.Kind kind;
        private final InetAddress address;
        private int port = 3000;
        private long definedAt;
        private long revision;
        private int runs;

        /** Null for a lease, and while the backend process is not running. */
        private Member member;

        /** A stopped container that Compose has not removed yet, or null. */
        private Application outgoing;

        private Machine(int number, Origin.Kind kind) {
            this.number = number;
            this.kind = kind;
            name = "web" + number;
            address = TestCluster.address("10.0.0." + number);
            startBackend();
        }

        /** Defines the application, edits its version, or with null removes it. */
        void define(String next) {
            if (kind == Origin.Kind.CONFIGURATION) {
                stopBackend();
                port++;
            } else if (kind == Origin.Kind.CONTAINER && version != null && next != null) {
                outgoing = application().withPort(Application.NO_PORT);
            }
            version = next;
            crashed = false;
            // A restored file may have its old time.
            definedAt = kind == Origin.Kind.FILE && fleet.random.nextBoolean() ? 0 : now();
            startBackend();
            changed(next == null ? "remove the " + kind : "set the " + kind + " to " + next);
            if (outgoing != null) {
                fleet.run(500);
                outgoing = null;
                changed("remove the old container");
            }
        }

        void setCrashed(boolean next) {
            crashed = next;
            changed(next ? "crash" : "recover");
        }

        void setDrained(boolean next) {
            drained = next;
            changed(next ? "drain" : "end the drain");
        }

        /** Restarts the backend, re-creates the container or takes a new lease. Each renews the definition's time. */
        void restart() {
            stopBackend();
            definedAt = now();
            startBackend();
            changed("restart");
        }

        boolean isHealthy() {
            return version != null && !crashed && !drained;
        }

        private void stopBackend() {
            member = null;
            changed("stop the backend");
            fleet.run(fleet.random.nextInt(3_000));
        }

        private void startBackend() {
            if (member == null && kind != Origin.Kind.LEASE) {
                String id = new UUID((long) ++runs << 32, number).toString();
                member = new Member(id, name, Role.BACKEND, new InetSocketAddress(address, 9999));
            }
        }

        private long now() {
            return fleet.hosts.stream()
                    .map(balancers::get)
                    .mapToLong(balancer -> balancer.process.clock.millis())
                    .max()
                    .orElseThrow();
        }

        private void changed(String event) {
            revision++;
            fleet.record(name + ": " + event);
            announce();
        }

        private Application application() {
            Application application = Application.named(APP)
                    .withDomains(List.of("catalog.test"))
                    .withPort(port)
                    .withVersion(version)
                    .withOrigin(new Origin(kind, APP, definedAt));
            return kind == Origin.Kind.CONTAINER
                    ? application.at(crashed ? Application.NO_PORT : port, NamedEndpoint.of("c" + definedAt, null))
                    : application;
        }

        private Announcement announcement() {
            return new Announcement(
                    revision,
                    null,
                    Stream.concat(
                                    Stream.ofNullable(outgoing),
                                    Stream.ofNullable(version == null ? null : application()))
                            .toList());
        }

        private MemberFacts facts() {
            return new MemberFacts(Claims.UNLIMITED, Optional.of(address));
        }

        private boolean updateLease(Registry registry) {
            String id = LeasedEndpoint.id(APP, address, port, Claims.UNLIMITED);
            return version == null
                    ? registry.leaseEnded(id)
                    : registry.leased(new LeasedEndpoint(id, address, application(), facts()));
        }
    }

    private static final class NoRequests implements TrafficCounters {
        @Override
        public Collection<RequestCounters> requests() {
            return List.of();
        }

        @Override
        public Collection<EndpointCounters> endpoints(Predicate<String> applications) {
            return List.of();
        }

        @Override
        public Collection<ApplicationCounters> applications() {
            return List.of();
        }

        @Override
        public Collection<ListenerCounters> listeners() {
            return List.of();
        }

        @Override
        public Collection<UpstreamCondition> conditions() {
            return List.of();
        }

        @Override
        public int routes() {
            return 0;
        }

        @Override
        public long swaps() {
            return 0;
        }
    }

    private Machine machineAt(InetSocketAddress endpoint) {
        return machines.stream()
                .filter(machine -> machine.address.equals(endpoint.getAddress()))
                .findFirst()
                .orElseThrow();
    }

    private boolean accepts(InetSocketAddress endpoint) {
        Machine machine = machineAt(endpoint);
        return machine.version != null && !machine.crashed && machine.port == endpoint.getPort();
    }

    private Outage outageAt(InetSocketAddress endpoint) {
        if (machineAt(endpoint).drained) {
            return Outage.DRAINED;
        }
        return accepts(endpoint) ? Outage.NONE : Outage.FAILED;
    }

    /** One process of a load balancer. A simulated worker stands for its control thread. */
    final class Balancer {
        private final SimulatedFleet.Process process;
        private final Worker control;
        private final Registry registry;
        private final RolloutService rollouts;
        private Worker.Scheduled wakeUp = Worker.Scheduled.NONE;

        private Balancer(SimulatedFleet.Process process) {
            this.process = process;
            control = process.worker();
            registry = TestCluster.registry(process.clock, () -> fleet.millis() * 1_000_000);
            Balancer previousRun = at(process.host);
            if (previousRun != null) {
                registry.restore(previousRun.registry.backendsToSave());
            }
            rollouts = new RolloutService(
                    this::change,
                    registry.rollouts(),
                    new Traffic(),
                    process.peers,
                    process.roster,
                    new SavedRollouts(process.files, new ClusterMark("one", "0000", "0000")),
                    process.worker());
            rollouts.open(new FeatureContext());
            rollouts.start();
            process.peers.watch(Runnable::run, view -> seeMachines());
        }

        private CompletableFuture<?> change(Predicate<Registry> change) {
            return control.submit(() -> {
                        boolean changed = change.test(registry) | registry.expire();
                        for (InetSocketAddress endpoint : registry.takeEndpointsToCheck()) {
                            changed |= registry.checked(endpoint, accepts(endpoint));
                        }
                        if (changed) {
                            observer.accept(this);
                        }
                        wakeUp.cancel();
                        registry.timeUntilDeadline()
                                .ifPresent(due -> wakeUp = control.after(due, () -> change(known -> false)));
                        return true;
                    })
                    .whenComplete((done, failure) -> {
                        if (failure != null) {
                            fleet.after(0, () -> {
                                throw new AssertionError(failure);
                            });
                        }
                    });
        }

        private void seeMachines() {
            process.peers.view().ifPresent(view -> change(known -> apply(view)));
        }

        private boolean apply(PeerView view) {
            List<Member> members = new ArrayList<>(view.all());
            machines.stream().filter(machine -> machine.member != null).forEach(machine -> members.add(machine.member));
            boolean changed = registry.applyView(new ClusterView(view.self(), members, Set.of()))
                    .changed();
            for (Member peer : view.others()) {
                changed |= registry.applyAnnouncement(
                        peer,
                        new Announcement(1, null, List.of()),
                        new MemberFacts(Claims.UNLIMITED, Optional.empty()));
            }
            for (Machine machine : machines) {
                if (machine.kind == Origin.Kind.LEASE) {
                    changed |= machine.updateLease(registry);
                } else if (machine.member != null) {
                    changed |= registry.applyAnnouncement(machine.member, machine.announcement(), machine.facts());
                }
            }
            return changed;
        }

        private Stream<EndpointSpec> endpoints() {
            return registry.spec().upstreams().stream().flatMap(upstream -> upstream.endpoints().stream());
        }

        private SplitSpec split() {
            return registry.spec().upstreams().stream()
                    .map(UpstreamSpec::split)
                    .findFirst()
                    .orElse(SplitSpec.NONE);
        }

        /** Returns the versions that the proxy would send requests to if they worked. */
        Set<String> admits() {
            return new TreeSet<>(endpoints()
                    .map(EndpointSpec::version)
                    .filter(version -> !split().waits(version))
                    .toList());
        }

        /** Returns the versions that answer clients. */
        Set<String> serves() {
            List<String> working = endpoints()
                    .filter(endpoint -> outageAt(endpoint.address()) == Outage.NONE)
                    .map(EndpointSpec::version)
                    .toList();
            Set<String> serving = admits();
            serving.retainAll(working);
            for (SplitSpec.Group standIn : split().groups()) {
                if (serving.isEmpty() && !standIn.incompatible()) {
                    working.stream().filter(standIn.versions()::contains).forEach(serving::add);
                }
            }
            return serving;
        }

        /** Returns the hints of the errors in {@code scrimp status}. */
        List<String> hints() {
            RegistryStatus status = registry.status();
            var state = new ProblemMonitor.State(
                    status.members(),
                    status.applications().stream().map(this::withConditions).toList(),
                    List.of(),
                    Map.of(),
                    status.problems(),
                    SharedConfig.EMPTY,
                    Set.of(),
                    Map.of());
            return new ProblemMonitor(new ReportedProblems(), new HighErrorRate(new NoRequests()), label -> label)
                    .judge(state, process.clock.instant()).problems().stream()
                            .filter(Problem::isError)
                            .map(Problem::hint)
                            .toList();
        }

        private ApplicationStatus withConditions(ApplicationStatus application) {
            return application.with(new UpstreamCondition(
                    APP,
                    0,
                    application.endpoints().stream().map(this::condition).toList()));
        }

        private UpstreamCondition.OfEndpoint condition(EndpointStatus endpoint) {
            Map<EndpointFact, Instant> facts = new EnumMap<>(EndpointFact.class);
            Outage outage = outageAt(endpoint.socketAddress());
            if (outage != Outage.NONE) {
                facts.put(outage == Outage.DRAINED ? EndpointFact.DRAINING : EndpointFact.UNHEALTHY, Instant.EPOCH);
            }
            if (split().waits(endpoint.version()) && !serves().contains(endpoint.version())) {
                facts.put(EndpointFact.WAITING, Instant.EPOCH);
            }
            return new UpstreamCondition.OfEndpoint(
                    endpoint.member(), endpoint.address(), 0, facts, outage != Outage.NONE);
        }

        CompletableFuture<?> decide(String application, RolloutAction action, String version) {
            fleet.record(process.host.name + ": " + action + " " + version);
            return rollouts.decide(application, action, version, "alice", false);
        }

        @Override
        public String toString() {
            return process.host.name + " with "
                    + registry.rollouts().status(APP).plan().versions();
        }

        private final class Traffic implements StubTraffic {
            private boolean probeAnswered;

            @Override
            public VersionSample take(String application, ApplicationVersion version) {
                return VersionSample.EMPTY;
            }

            @Override
            public boolean hasStopped(String application, ApplicationVersion version) {
                return outages(version).noneMatch(Outage.NONE::equals);
            }

            @Override
            public Outage outage(String application, ApplicationVersion version) {
                return outages(version).min(Comparator.naturalOrder()).orElse(Outage.NONE);
            }

            private Stream<Outage> outages(ApplicationVersion version) {
                return endpoints()
                        .filter(endpoint -> endpoint.version().equals(version.text()))
                        .map(endpoint -> outageAt(endpoint.address()));
            }

            @Override
            public void probe(String application) {
                probeAnswered = !serves().isEmpty();
            }

            @Override
            public boolean takeProbeAnswer(String application) {
                boolean answered = probeAnswered;
                probeAnswered = false;
                return answered;
            }
        }
    }
}
