package io.scrimplb.app.monitoring.report;

import static io.scrimplb.app.monitoring.report.MonitoredBalancer.ALL_EVENTS;
import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.registry.TestRoutes;
import io.scrimplb.app.routing.rollout.RolloutStatus;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** History and events over a stop, a kill and a replacement. */
final class SavedHistoryTest {
    @TempDir
    Path directory;

    @Test
    void aProcessKnowsSinceWhenNoneHasRunUnlessItReplacesOne() {
        Run first = new Run(false);
        assertThat(first.saved.timeSincePreviousRun()).isEmpty();
        first.live(0, 60).kill();

        Run second = new Run(false);
        second.balancer.clock.advance(Duration.ofMinutes(5));
        assertThat(second.saved.timeSincePreviousRun()).contains(Duration.ofMinutes(4));
        second.release();

        assertThat(new Run(true).saved.timeSincePreviousRun()).isEmpty();
    }

    /** A load balancer's process. Its files are written when it samples or ends. */
    private final class Run {
        private final MonitoredBalancer balancer = new MonitoredBalancer(new SimulatedNetwork(), "lb", NEVER);
        private final ManualWorker disk = new ManualWorker();
        private final SavedStates files = new SavedStates(new StateDirectory(directory), name -> disk);
        private final SavedHistory saved;

        Run(boolean replacing) {
            saved = new SavedHistory(files, balancer.history, balancer.events, replacing, new ManualWorker());
            files.open();
            saved.load();
        }

        Run serve(int requests) {
            balancer.serve("blog", requests, 0, 100);
            return this;
        }

        Run sample(Duration sinceStart) {
            balancer.history.sample(balancer.nanos);
            saved.saveIfDue(sinceStart.toNanos());
            disk.runDue();
            return this;
        }

        /** Serves an application between two times, in seconds on the wall clock that all runs share. */
        Run live(int from, int to) {
            var endpoint = new EndpointStatus(
                    "web", "10.0.0.1:80", 100, null, false, 0, Map.of(), "", EndpointStatus.Origin.NONE, null);
            balancer.applications.add(new ApplicationStatus(
                    "blog",
                    "blog",
                    "http",
                    TestRoutes.of(":80 a.test/"),
                    List.of(endpoint),
                    null,
                    0,
                    RolloutStatus.NONE));
            for (int second = from; second <= to; second += 10) {
                Duration age = Duration.ofSeconds(second - from);
                long millis = balancer.clock.millis() + second * 1000L;
                balancer.history.ledger().observe(balancer.status(), name -> false, millis, age.toNanos());
                sample(age);
            }
            return this;
        }

        void release() {
            saved.release();
            files.close();
        }

        void stop() {
            saved.close();
            kill();
        }

        void kill() {
            files.close();
            balancer.view.close();
        }

        long requests(String name) {
            return balancer.history.ledger().read(name, HistorySpan.MONTH, balancer.clock.millis()).stream()
                    .filter(Objects::nonNull)
                    .mapToLong(Usage::requests)
                    .sum();
        }

        JsonNode chart() {
            return Entries.write(
                    balancer
                            .history
                            .read(new HistoryQuery(HistorySpan.QUARTER, HistoryQuery.Scope.APPLICATION, "blog"))
                            .stream());
        }
    }

    private static Configuration changed(String id) {
        return Configuration.EMPTY.with(new Revision(
                id,
                new DocumentKey("applications", "blog"),
                1,
                List.of(),
                Optional.of("{}"),
                "anna",
                Instant.EPOCH,
                ""));
    }

    @Test
    void aCrashKeepsTheEventOfAChangeWithoutWaitingForTheNextSave() {
        Run first = new Run(false).sample(Duration.ZERO);
        var changes = new ConfigurationChanges(first.balancer.events);
        changes.accept(Configuration.EMPTY);
        changes.accept(changed("r1"));
        first.saved.saveChanges(1);
        first.disk.runDue();
        first.kill();

        Run second = new Run(false);
        var all = new EventQuery(Instant.EPOCH, Integer.MAX_VALUE, "");
        assertThat(second.balancer.events.since(all).findValuesAsText("revision"))
                .containsExactly("r1");
        second.stop();
    }

    @Test
    void aStopKeepsCountsChartsAndEventsWithTheirRevisions() {
        Run first = new Run(false).serve(3).sample(Duration.ZERO).serve(1);
        var changes = new ConfigurationChanges(first.balancer.events);
        changes.accept(Configuration.EMPTY);
        changes.accept(changed("r1"));
        first.stop();

        Run second = new Run(false);
        var again = new ConfigurationChanges(second.balancer.events);
        again.accept(Configuration.EMPTY);
        again.accept(changed("r1"));

        assertThat(second.requests("blog")).isEqualTo(4);
        assertThat(second.chart()).isNotEmpty().isEqualTo(first.chart());
        assertThat(second.balancer.events.since(ALL_EVENTS).findValuesAsText("revision"))
                .containsExactly("r1");
        second.stop();
    }

    @Test
    void aKillLosesOnlyWhatCameSinceTheLastPause() {
        Run first = new Run(false).serve(3).sample(SavedHistory.PAUSE);
        first.balancer.events.add(ClusterEvent.info("problem-began", ClusterEvent.Target.named("dns"), "just before"));
        first.serve(1).sample(SavedHistory.PAUSE).kill();

        Run second = new Run(false);

        assertThat(second.requests("blog"))
                .as("the disk is not written at each sample")
                .isEqualTo(3);
        assertThat(second.balancer.events.since(ALL_EVENTS)).hasSize(1);
        second.stop();
    }

    @Test
    void whatAReplacedProcessServesUntilItEndsCountsOnce() {
        Run old = new Run(false).serve(1).sample(Duration.ZERO).serve(10);
        old.release();
        Run fresh = new Run(true).serve(100).sample(Duration.ZERO);

        old.serve(1_000).stop();
        fresh.sample(Duration.ZERO).sample(Duration.ZERO).kill();

        Run later = new Run(false).sample(Duration.ZERO);
        assertThat(later.requests("blog")).isEqualTo(1_111);
        assertThat(later.requests(UsageLedger.TOTAL)).isEqualTo(1_111);
        later.stop();
    }

    @Test
    void aReplacementThatFailsLosesNothingEither() {
        Run old = new Run(false).serve(1);
        old.release();
        new Run(true).sample(Duration.ZERO).stop();
        old.serve(10).files.restore();

        Run resumed = new Run(true);
        old.stop();

        assertThat(resumed.sample(Duration.ZERO).requests("blog")).isEqualTo(11);
        resumed.stop();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aDamagedFileLosesOnlyItsPartAndIsReplaced(boolean cut) throws IOException {
        Run first = new Run(false).serve(3).sample(Duration.ZERO);
        first.balancer.events.add(ClusterEvent.info("problem-began", ClusterEvent.Target.named("dns"), "kept"));
        first.stop();
        Path file = first.files.path("history-usage");
        byte[] bytes = Base64.getDecoder().decode(Files.readString(file));
        // In the checksum, so that all entries can be read before.
        bytes[bytes.length - 6] ^= cut ? 0 : 1;
        Files.writeString(
                file, Base64.getEncoder().encodeToString(Arrays.copyOf(bytes, bytes.length - (cut ? 20 : 0))));

        Run second = new Run(false);
        assertThat(second.requests("blog")).isZero();
        assertThat(second.chart()).isNotEmpty();
        assertThat(second.balancer.events.since(ALL_EVENTS)).hasSize(1);
        second.serve(1).stop();

        Run third = new Run(false);
        assertThat(third.requests("blog")).isEqualTo(1);
        third.stop();
    }

    @Test
    void aConnectionThatOutlastsItsApplicationStillCounts() {
        Run run = new Run(false).serve(1).sample(Duration.ZERO);
        ApplicationCounters removed = run.balancer.traffic.applications.remove(0);

        run.sample(Duration.ZERO);
        removed.transferred(0, 0, 500);

        assertThat(run.balancer.history.takeServed()).containsEntry("blog", new Usage(0, 0, 0, 500, 0, 0));
        run.stop();
    }

    @Test
    void downtimeBeginsAtEachCrashAndNotAtTheLastSave() {
        new Run(false).live(0, 300).kill();
        new Run(false).live(305, 365).kill();

        Run third = new Run(false).live(372, 372);

        long now = third.balancer.clock.millis() + 372_000;
        assertThat(third.balancer.history.ledger().read("blog", HistorySpan.MONTH, now).stream()
                        .filter(Objects::nonNull)
                        .mapToLong(Usage::downSeconds)
                        .sum())
                .isEqualTo(5 + 7);
        third.stop();
    }
}
