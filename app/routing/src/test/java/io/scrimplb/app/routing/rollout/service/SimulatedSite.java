package io.scrimplb.app.routing.rollout.service;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.SimulatedFleet;
import io.scrimplb.app.platform.peers.SimulatedFleet.Host;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.ClusterMark;
import io.scrimplb.app.routing.AwayBackends;
import io.scrimplb.app.routing.SavedBackends;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.app.routing.rollout.StubTraffic;
import io.scrimplb.app.routing.rollout.VersionSample;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.SplitSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Three simulated load balancers with the real registry and roll-out service, and one backend for each version of an application. */
final class SimulatedSite {
    static final String APP = "catalog";

    final SimulatedFleet fleet;
    final List<Backend> backends = new ArrayList<>();

    /** Gets each load balancer after each of its changes. */
    Consumer<Balancer> observer = balancer -> {};

    /**
     * Whether the load balancers' own empty announcements arrive. Without them a registry never settles, so even a single
     * version is only a guess for its first 15 seconds.
     */
    boolean balancersAnnounce;

    private final Map<Host, Balancer> balancers = new HashMap<>();

    SimulatedSite(long seed, String... versions) {
        fleet = new SimulatedFleet(seed, 3, process -> balancers.put(process.host, new Balancer(process)));
        for (String version : versions) {
            backends.add(new Backend(version, "10.0.0." + (backends.size() + 1)));
        }
    }

    /** The last one that ran there. */
    Balancer at(Host host) {
        return balancers.get(host);
    }

    /** A machine with a version of the application and a backend process. */
    final class Backend {
        final String version;
        boolean applicationRuns = true;

        private final InetSocketAddress address;
        private Member member;
        private boolean leaving;
        private int runs;

        /** The load balancer that reaches neither the backend nor its application; null for none. */
        private Host hiddenFrom;

        /** The load balancer whose connections to the application a firewall rejects; null for none. */
        Host rejects;

        Backend(String version, String address) {
            this.version = version;
            this.address = new InetSocketAddress(address, 9999);
        }

        void start() {
            if (member == null) {
                leaving = false;
                String id = new UUID((long) ++runs << 32, backends.indexOf(this)).toString();
                member = new Member(id, "v" + version, Role.BACKEND, address);
                changed("start the backend");
            }
        }

        /** Ends the backend process, but not the application. */
        void stop(boolean goodbye) {
            if (goodbye) {
                leaving = true;
                changed("goodbye");
            }
            fleet.run(100);
            member = null;
            changed("end the backend");
        }

        void hideFrom(Host host) {
            hiddenFrom = host;
            changed("hide from " + (host == null ? "nobody" : host.name) + " the backend");
        }

        private void changed(String event) {
            fleet.record(event + " of " + version);
            fleet.hosts.stream().filter(balancers::containsKey).forEach(host -> at(host).seeBackends());
        }

        private Announcement announcement() {
            Application application = Application.named(APP)
                    .withDomains(List.of("catalog.test"))
                    .withPort(3000)
                    .withVersion(version);
            return new Announcement(leaving ? 2 : 1, null, List.of(application), leaving, TunnelMode.OFF);
        }
    }

    /** One process of a load balancer. A simulated worker stands for its control thread. */
    final class Balancer {
        final Host host;

        private final SimulatedFleet.Process process;
        private final Worker control;
        private final Registry registry;
        private final RolloutService rollouts;
        final FeatureContext context = new FeatureContext();
        private Worker.Scheduled wakeUp = Worker.Scheduled.NONE;

        private boolean joined;

        /** Versions that have refused the last connection of the proxy. */
        private final Set<String> refusing = new HashSet<>();

        private Runnable onUpdate = () -> {};
        private boolean probeAnswered;

        Balancer(SimulatedFleet.Process process) {
            this.process = process;
            host = process.host;

            control = process.worker();
            registry = TestCluster.registry(process.clock, () -> fleet.millis() * 1_000_000);
            rollouts = new RolloutService(
                    this::change,
                    registry.rollouts(),
                    new Traffic(),
                    process.peers,
                    process.roster,
                    new SavedRollouts(process.files, new ClusterMark("one", "0000", "0000")),
                    process.worker());
            SavedBackends saved =
                    new SavedBackends(process.files, new ClusterMark("one", "0000", "0000"), process.clock);
            new AwayBackends(this::change, process.peers, process.roster, saved.codec(), process.worker())
                    .open(context);
            rollouts.open(context);
            rollouts.start();
            process.peers.watch(Runnable::run, view -> seeBackends());
        }

        private CompletableFuture<?> change(Predicate<Registry> change) {
            return control.submit(() -> {
                        boolean changed = change.test(registry) | registry.expire();
                        for (InetSocketAddress endpoint : registry.takeEndpointsToCheck()) {
                            changed |= registry.checked(endpoint, accepts(endpoint));
                        }
                        if (changed) {
                            registry.spec();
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

        private void seeBackends() {
            Optional<PeerView> view = process.peers.view();
            if (view.isEmpty()) {
                return;
            }
            List<Member> members = new ArrayList<>(view.get().all());
            Map<Member, Announcement> announcements = new HashMap<>();
            if (balancersAnnounce) {
                Announcement empty = new Announcement(1, null, List.of(), false, TunnelMode.OFF);
                view.get().others().forEach(member -> announcements.put(member, empty));
            }
            for (Backend backend : backends) {
                if (backend.member != null && backend.hiddenFrom != host) {
                    members.add(backend.member);
                    announcements.put(backend.member, backend.announcement());
                }
            }
            var unused = change(known -> {
                joined = true;
                boolean changed = known.applyView(new ClusterView(view.get().self(), members, Set.of()))
                        .changed();
                for (Member member : members) {
                    if (announcements.containsKey(member)) {
                        changed |= known.applyAnnouncement(
                                member,
                                announcements.get(member),
                                new MemberFacts(
                                        Claims.UNLIMITED,
                                        Optional.of(member.address().getAddress())));
                    }
                }
                return changed;
            });
        }

        private boolean accepts(InetSocketAddress endpoint) {
            return backends.stream()
                    .anyMatch(backend -> backend.address.getAddress().equals(endpoint.getAddress())
                            && backend.applicationRuns
                            && backend.rejects != host
                            && backend.hiddenFrom != host);
        }

        /** Connects to the serving versions, as the request of a client does. Returns whether one of them answers. */
        boolean request() {
            boolean answered = false;
            for (UpstreamSpec upstream : registry.spec().upstreams()) {
                for (EndpointSpec endpoint : upstream.endpoints()) {
                    if (accepts(endpoint.address())) {
                        refusing.remove(endpoint.version());
                        answered |= !upstream.split().waits(endpoint.version());
                    } else if (refusing.add(endpoint.version())) {
                        onUpdate.run();
                    }
                }
            }
            return answered;
        }

        private final class Traffic implements StubTraffic {
            @Override
            public VersionSample take(String application, ApplicationVersion version) {
                return VersionSample.EMPTY;
            }

            @Override
            public boolean hasStopped(String application, ApplicationVersion version) {
                return refusing.contains(version.text());
            }

            @Override
            public void probe(String application) {
                control.execute(() -> {
                    probeAnswered = request();
                    onUpdate.run();
                });
            }

            @Override
            public boolean takeProbeAnswer(String application) {
                boolean answered = probeAnswered;
                probeAnswered = false;
                return answered;
            }

            @Override
            public void onUpdate(Runnable listener) {
                onUpdate = listener;
            }
        }

        boolean isReady() {
            return joined && context.notReady().isEmpty();
        }

        /** Whether clients that have waited since the start are let in. */
        boolean isCaughtUp() {
            return context.isCaughtUp();
        }

        /** The versions that clients get, if the proxy follows the spec. */
        Set<String> serves() {
            Set<String> serving = new TreeSet<>();
            for (UpstreamSpec upstream : registry.spec().upstreams()) {
                List<String> running = upstream.endpoints().stream()
                        .filter(endpoint -> accepts(endpoint.address()))
                        .map(EndpointSpec::version)
                        .toList();
                running.stream()
                        .filter(version -> !upstream.split().waits(version))
                        .forEach(serving::add);
                for (SplitSpec.Group standIn : upstream.split().groups()) {
                    if (serving.isEmpty() && !standIn.incompatible()) {
                        running.stream().filter(standIn.versions()::contains).forEach(serving::add);
                    }
                }
            }
            return serving;
        }

        boolean showsRolledBack(String version) {
            return registry.rollouts().status(APP).plan().versions().stream()
                    .anyMatch(entry ->
                            entry.version().text().equals(version) && entry.role() == RolloutPlan.Role.ROLLED_BACK);
        }

        CompletableFuture<Replication> decide(RolloutAction action, String version) {
            fleet.record(action + " " + version + " at " + host.name);
            return rollouts.decide(APP, action, version, "alice", false)
                    .thenApply(decided -> decided.replication().orElseThrow());
        }
    }
}
