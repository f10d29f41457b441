package io.scrimplb.app.routing;

import static org.assertj.core.api.Assertions.assertThatNoException;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.platform.peers.SimulatedFleet;
import io.scrimplb.app.platform.peers.TableSimulation;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.ClusterMark;
import io.scrimplb.app.routing.control.RegistryAccess;
import io.scrimplb.app.routing.planner.Guard;
import io.scrimplb.app.routing.planner.Protection;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.SavedBackend;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.app.routing.rollout.Rollouts;
import io.scrimplb.app.routing.rollout.StubTraffic;
import io.scrimplb.app.routing.rollout.VersionSample;
import io.scrimplb.app.routing.rollout.service.RolloutService;
import io.scrimplb.app.routing.rollout.service.SavedRollouts;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the {@link TableSimulation} against the tables whose entries live in the registry. */
@Tag(Part.SLOW)
final class RegistryTablesHistoryTest {
    private static final ClusterMark MARK = new ClusterMark("one", "0000", "0000");

    /** Returns a simulated control thread, for which every endpoint accepts connections. */
    private static RegistryAccess control(SimulatedFleet.Process process, Registry registry) {
        Worker worker = process.worker();
        return change -> worker.submit(() -> {
            boolean changed = change.test(registry);
            registry.takeEndpointsToCheck().forEach(endpoint -> registry.checked(endpoint, true));
            return changed;
        });
    }

    @Test
    void guardsSurviveFaults() {
        TableSimulation.of((process, context) -> {
                    Registry registry = new TestCluster().registry;
                    var service = new GuardTable(
                            control(process, registry),
                            registry,
                            process.peers,
                            process.roster,
                            process.files,
                            process.worker());
                    assertThatNoException().isThrownBy(() -> service.open(context));
                    return new TableSimulation.Replica(
                            number -> service.put(List.of(guard("app" + number, number), guard("contested", number))),
                            number -> registry.spec().routes().stream()
                                    .anyMatch(route -> route.host().equals("app" + number + ".test")),
                            () -> registry.spec().routes());
                })
                .run();
    }

    /** Odd numbers close the contested path, and even numbers reopen it. */
    private static Guard guard(String name, int number) {
        var route = new Route(Route.Kind.HTTP, Route.UNKNOWN_PORT, name + ".test", "/admin");
        Guard guard = Guard.of(
                route,
                List.of(Protection.of(
                        Restriction.unknown(Restriction.Layer.DEFINITION, "hash", ""), name, 2L * number)));
        return name.equals("contested") && number % 2 == 0 ? guard.reopened(0) : guard;
    }

    @Test
    void rollBacksSurviveFaults() {
        TableSimulation.of((process, context) -> {
                    TestCluster cluster = new TestCluster();
                    Rollouts rollouts = cluster.registry.rollouts();
                    var service = new RolloutService(
                            control(process, cluster.registry),
                            rollouts,
                            (StubTraffic) (application, version) -> VersionSample.EMPTY,
                            process.peers,
                            process.roster,
                            new SavedRollouts(process.files, MARK),
                            process.worker());
                    assertThatNoException().isThrownBy(() -> service.open(context));
                    service.start();
                    return new TableSimulation.Replica(
                            number -> {
                                Application application = TestCluster.http("app" + number, number + ".test");
                                cluster.backend("old" + number, application.withVersion("1.0.0"));
                                cluster.backend("new" + number, application.withVersion("1.0.1"));
                                cluster.registry.spec();
                                return service.decide(
                                                application.name(), RolloutAction.ROLL_BACK, "1.0.1", "alice", false)
                                        .thenApply(
                                                decided -> decided.replication().orElseThrow());
                            },
                            number ->
                                    !rollouts.state("app" + number).rollBacks().isEmpty(),
                            () -> rollouts.messages().stream()
                                    .flatMap(message -> message.state().rollBacks().values().stream())
                                    .toList());
                })
                .run();
    }

    @Test
    void allLoadBalancersLearnOfBackendsThatAreAwayDespiteFaults() {
        TableSimulation.of((process, context) -> {
                    TestCluster cluster = new TestCluster();
                    Registry registry = cluster.registry;
                    var codec = new SavedBackends(process.files, MARK, cluster.clock).codec();
                    var service = new AwayBackends(
                            control(process, registry), process.peers, process.roster, codec, process.worker());
                    assertThatNoException().isThrownBy(() -> service.open(context));
                    Supplier<Set<String>> names = () -> registry.awayInUse().stream()
                            .map(backend -> backend.member().name())
                            .collect(Collectors.toSet());
                    return new TableSimulation.Replica(
                            number -> {
                                var unused = service.merge(
                                        Optional.empty(), List.of(backend(number, cluster.clock.instant())));
                                return new CompletableFuture<>();
                            },
                            number -> names.get().contains("web" + number),
                            names);
                })
                .withoutReadiness()
                .run();
    }

    private static SavedBackend backend(int number, Instant lastSeen) {
        var address = new InetSocketAddress("10.0.1." + (number + 1), 9999);
        return new SavedBackend(
                new Member(new UUID((long) number << 32, 0).toString(), "web" + number, Role.BACKEND, address),
                new Announcement(1, null, List.of(TestCluster.http("app" + number, number + ".test"))),
                new MemberFacts(Claims.UNLIMITED, Optional.of(address.getAddress())),
                lastSeen);
    }
}
