package io.scrimplb.app.routing.rollout.service;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.platform.process.PatientWorker;
import io.scrimplb.app.platform.process.state.ClusterMark;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.routing.rollout.RolloutMessage;
import io.scrimplb.app.routing.rollout.RolloutState;
import io.scrimplb.app.routing.rollout.RolloutState.Mark;
import io.scrimplb.app.routing.rollout.SourceVersions;
import io.scrimplb.app.routing.rollout.VersionSample;
import io.scrimplb.proxy.telemetry.LatencyDistribution;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SavedRolloutsTest {
    private static final ApplicationVersion NEW = ApplicationVersion.of("1.0.2");
    private static final RolloutState STATE = new RolloutState(
            7,
            new RolloutState.Choice(ApplicationVersion.of("1.0.1"), 2, Long.MAX_VALUE),
            new RolloutState.Step(NEW, 1, 3),
            new TreeMap<>(Map.of(NEW, new Mark(Mark.Kind.HELD, "\"al\nice\" holds it", 4))),
            new TreeMap<>(Map.of(NEW, new Mark(Mark.Kind.LIFTED, "", 5))));
    private static final RolloutMessage MESSAGE = new RolloutMessage(
            "catalog",
            STATE,
            List.of(new SourceVersions("web FILE /a.yaml", "web-1", List.of("1.0.1"), List.of("10.0.0.1:3000"))));

    @TempDir
    Path directory;

    @Test
    void theNextRunOfTheSameClusterReadsWhatWasWritten() {
        assertThat(write(List.of(MESSAGE))).isEmpty();

        assertThat(saved("one").read()).containsExactly(MESSAGE);
        assertThat(new SavedRollouts(files(), new ClusterMark("one", "1111", "1111")).read())
                .as("with another secret")
                .containsExactly(MESSAGE);
        assertThat(saved("another").read()).isEmpty();
    }

    @Test
    void linesThatAreNotUnderstoodAreSkipped() {
        String good = RolloutCodec.write(MESSAGE);

        assertThat(RolloutCodec.read(String.join(
                        "\n", "{", "[]", good.replace("HELD", "LATER"), good.replace("\"v\":1", "\"v\":2"), good)))
                .containsExactly(MESSAGE);
    }

    @Test
    void evidenceReachesTheOtherLoadBalancers() {
        LatencyDistribution latencies = new LatencyDistribution();
        latencies.add(30, 9);
        RolloutMessage.Evidence sent =
                new RolloutMessage.Evidence(NEW, VersionSample.EMPTY, new VersionSample(10, 1, latencies), true);

        VersionSample canary = RolloutCodec.read(RolloutCodec.write(new RolloutMessage(
                        "catalog",
                        STATE,
                        List.of(),
                        RolloutMessage.Reach.UNKNOWN,
                        Optional.of(sent),
                        RolloutMessage.ALWAYS,
                        List.of())))
                .get(0)
                .evidence()
                .orElseThrow()
                .canary();

        assertThat(List.of(
                        canary.requests(), canary.failures(), canary.latencies().count(30)))
                .containsExactly(10L, 1L, 9L);
    }

    @Test
    void aDiskThatCannotBeWrittenIsNamed() throws IOException {
        Files.createFile(directory.resolve("state"));

        assertThat(write(List.of(MESSAGE))).get().asString().contains("rollouts.jsonl cannot be written");
    }

    private Optional<String> write(List<RolloutMessage> rollouts) {
        try (SavedStates files = files()) {
            return new SavedRollouts(files, new ClusterMark("one", "0000", "0000"))
                    .write(rollouts)
                    .orTimeout(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)
                    .join();
        }
    }

    private SavedRollouts saved(String cluster) {
        return new SavedRollouts(files(), new ClusterMark(cluster, "0000", "0000"));
    }

    private SavedStates files() {
        return new SavedStates(new StateDirectory(directory.resolve("state")), PatientWorker::new);
    }
}
