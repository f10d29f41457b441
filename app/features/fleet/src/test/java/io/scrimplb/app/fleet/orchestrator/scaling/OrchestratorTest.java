package io.scrimplb.app.fleet.orchestrator.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.fleet.FleetModule;
import io.scrimplb.app.fleet.orchestrator.context.OrchestratorContext;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Rosters;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.routing.condition.MemberConditions;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One orchestrator with its threads and its file. */
class OrchestratorTest {
    /** The workers that the health checks are told, at each heartbeat. */
    private static final int MAX_BEATS = 100;

    private final ManualWorker worker = new ManualWorker();
    private final Queue<Set<String>> divisions = new ArrayDeque<>();

    private Member self = Simulation.member("lb1");
    private boolean joined = true;

    @TempDir
    Path directory;

    private void beatUntil(Predicate<Set<String>> wanted) {
        for (int i = 0; i < MAX_BEATS; i++) {
            divisions.clear();
            worker.advance(Duration.ofMillis(OrchestratorRoles.BEAT_MILLIS));
            if (divisions.stream().anyMatch(wanted)) {
                return;
            }
        }
        throw new AssertionError("the last beat divided the checks among " + divisions);
    }

    @Test
    void aMasterGivesSharesToTheHealthChecksAndWithdrawsWhenItIsOutOfTheCluster() throws Exception {
        Path file = Files.writeString(
                directory.resolve("lb.json"),
                "{\"load-balancer-config\": {\"state-dir\": \"" + directory.resolve("state")
                        + "\", \"orchestrator\": {\"max\": 1, \"dry-run\": true}}}");
        ScrimpConfig config = new ConfigLoader(new ConfigSchema(new FleetModule().sections()), Map.of(), List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(Role.LOAD_BALANCER), Overrides.NONE))
                .config();
        Membership cluster = (Membership) Proxy.newProxyInstance(
                Membership.class.getClassLoader(),
                new Class<?>[] {Membership.class},
                (proxy, method, args) ->
                        method.getName().equals("joined") ? joined : new ClusterView(self, List.of(self), Set.of()));
        try (ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults().withEventLoops(1))) {
            OrchestratorContext context = new OrchestratorContext(
                    new Peers(),
                    Rosters.of(new Peers()),
                    () -> cluster,
                    () -> Optional.<Status>empty().orElseThrow(),
                    new MemberConditions(proxy.members(), (id, progress) -> {}),
                    (id, time) -> {},
                    (orchestrators, workers) -> divisions.add(workers),
                    event -> {},
                    (machine, role, claims, ttl) -> Optional.empty());
            OrchestratorDelegate delegate =
                    new OrchestratorDelegate(context, proxy.traffic(), true, () -> false, () -> {});
            Orchestrator orchestrator = new Orchestrator(config, "lb1", context, delegate, worker);
            try (orchestrator) {
                orchestrator.start();
                beatUntil(workers ->
                        workers.equals(Set.of("lb1")) && orchestrator.figures().master());

                joined = false;
                beatUntil(Set::isEmpty);
                assertThat(orchestrator.forgetAbsent()).as("it is the master").isFalse();
                assertThat(orchestrator.status()).doesNotContain("master");

                joined = true;
                beatUntil(workers -> orchestrator.figures().master());
                self = Simulation.member("moved");
                beatUntil(Set::isEmpty);
                assertThat(orchestrator.figures().master()).isFalse();

                self = Simulation.member("lb1");
                beatUntil(workers -> orchestrator.figures().master());
            }
            assertThat(orchestrator.status()).as("after the end").doesNotContain("master");
        }
    }
}
