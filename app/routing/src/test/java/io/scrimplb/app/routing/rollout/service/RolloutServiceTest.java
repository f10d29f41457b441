package io.scrimplb.app.routing.rollout.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.feature.FeatureGroup;
import io.scrimplb.app.platform.feature.Features;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.PatientWorker;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.ClusterMark;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.spec.ProxySpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Load balancers with real control loops, which serve the versions 1.0.0 and 1.0.1 of one application. */
final class RolloutServiceTest {
    @TempDir
    Path directory;

    private final SimulatedNetwork network = new SimulatedNetwork();
    private final List<Balancer> started = new ArrayList<>();

    private final class Balancer {
        final SavedStates files;
        final RolloutService rollouts;
        final Features features;
        volatile ProxySpec spec = ProxySpec.empty();

        Balancer(String id) throws StartException {
            this(id, PatientWorker::new, new PatientWorker("rollouts"));
        }

        Balancer(String id, Function<String, Worker> disk, Worker worker) throws StartException {
            TestCluster cluster =
                    new TestCluster().backend("a", catalog("1.0.0")).backend("b", catalog("1.0.1"));
            ControlLoop control = new ControlLoop(
                    cluster.registry,
                    next -> {
                        spec = next;
                        return List.of();
                    },
                    ControlLoop.Timing.defaults(),
                    cluster.clock);
            ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults().withEventLoops(1));
            Peers peers = new Peers();
            files = new SavedStates(new StateDirectory(directory.resolve(id)), disk);
            Roster roster = new Roster(peers, files, new ManualWorker(), Clock.systemUTC());
            rollouts = new RolloutService(
                    control,
                    cluster.registry.rollouts(),
                    new VersionMeter(proxy, List::of, Set::of),
                    peers,
                    roster,
                    new SavedRollouts(files, new ClusterMark("one", "0000", "0000")),
                    worker);
            features = new Features(FeatureGroup.BALANCER_ORDER);
            features.add(
                    FeatureGroup.OTHERS,
                    rollouts,
                    Feature.of(files),
                    Feature.onOpen(context -> roster.open()),
                    Feature.onClose(roster::close),
                    Feature.onClose(control::close),
                    Feature.onClose(proxy::close));
            started.add(this);
            features.start(new FeatureContext());
            control.start(TestCluster.policy(List.of()), List.of(), List.of(), List.of(), TestCluster.NO_CERTIFICATES);
            network.join(id, peers);
        }

        boolean newVersionWaits() {
            return spec.upstreams().get(0).split().waits("1.0.1");
        }

        CompletableFuture<RolloutService.Decided> decide(RolloutAction action) {
            return rollouts.decide("catalog", action, "1.0.1", "alice", false);
        }
    }

    private static Application catalog(String version) {
        return Application.named("catalog").withPort(3000).withVersion(version);
    }

    @AfterEach
    void stop() {
        started.forEach(balancer -> balancer.features.close());
    }

    @Test
    void aRollBackReachesTheOthersWhileTheDiskHangs() throws Exception {
        ManualWorker worker = new ManualWorker();
        Balancer hanging = new Balancer("hanging", name -> new ManualWorker(), worker);
        Balancer other = new Balancer("other", name -> worker, worker);
        assertThat(other.newVersionWaits()).isFalse();

        var unused = hanging.decide(RolloutAction.PROMOTE);
        var decided = hanging.decide(RolloutAction.ROLL_BACK);

        await().until(() -> {
            worker.runDue();
            return other.newVersionWaits();
        });
        await().until(() -> {
            worker.advance(Duration.ofSeconds(1));
            return decided.isDone();
        });
        assertThat(decided.get().replication().orElseThrow().message())
                .isEqualTo("provisional: saved on 1 of 2: hanging cannot save it: the disk does not respond");
    }

    @Test
    void aRollBackSurvivesAFailedReplacement() throws Exception {
        Balancer before = new Balancer("lb");
        before.decide(RolloutAction.ROLL_BACK).get();
        before.features.release();
        network.leave("lb");
        Files.writeString(directory.resolve("lb/cluster/rollouts.jsonl"), "the cluster of the failed process\n");

        before.files.restore();

        assertThat(new Balancer("lb").newVersionWaits()).isTrue();
    }
}
