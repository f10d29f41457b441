package io.scrimplb.app.platform.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.SimulatedFleet.Host;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.membership.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BinaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The costs and limits of a {@link ReplicatedTable}. {@link TableSimulation} checks its behaviour under faults. */
final class TableExchangeTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final int MAX_ROWS = 3_000;

    private record Row(String key, String text) {}

    private final Map<Host, Copy> copies = new HashMap<>();
    private final SimulatedFleet fleet =
            new SimulatedFleet(1, 5, process -> copies.put(process.host, new Copy(process)));
    private final Host a = fleet.hosts.get(0);
    private final Host b = fleet.hosts.get(1);
    private TableDefinition<Row> definition = TableDefinition.of("rows", Row.class, Row::key);

    private final class Copy implements TableStorage<Row> {
        final MapStorage<Row> rows;
        final ReplicatedTable<Row> table;
        final List<Row> received = new ArrayList<>();
        CompletableFuture<?> inForce = CompletableFuture.completedFuture(true);
        Optional<String> diskFailure = Optional.empty();
        boolean shares = true;

        Copy(SimulatedFleet.Process process) {
            rows = new MapStorage<>(
                    definition,
                    BinaryOperator.maxBy(Comparator.comparing(Row::text)),
                    process.files.file("rows", ""),
                    MAX_ROWS);
            table = new ReplicatedTable<>(definition, this, process.peers, process.roster, process.worker());
            table.open(new FeatureContext(), "waiting");
        }

        @Override
        public CompletableFuture<TableSnapshot<Row>> read() {
            return rows.read();
        }

        @Override
        public CompletableFuture<?> merge(Optional<Member> sender, List<Row> entries) {
            received.addAll(entries);
            rows.merge(entries);
            return inForce;
        }

        @Override
        public boolean isSharedWith(String peer) {
            return shares;
        }

        @Override
        public CompletableFuture<Optional<String>> saved() {
            return CompletableFuture.completedFuture(diskFailure);
        }
    }

    private Copy start(Host host) {
        fleet.network.delayViews((id, view) -> view.run());
        host.start();
        return copies.get(host);
    }

    private static List<Row> rows(int count) {
        return IntStream.range(0, count)
                .mapToObj(index -> new Row("key " + index, "a".repeat(150)))
                .toList();
    }

    private String put(Copy copy, List<Row> rows) {
        CompletableFuture<Replication> result = copy.table.put(rows, TIMEOUT);
        fleet.run(TIMEOUT.toMillis());
        return result.getNow(null).message();
    }

    @Test
    void eachEntryOfALargeTableIsFetchedOnceAndThenOnlyWhenItChanges() {
        Copy source = start(a);
        source.rows.merge(rows(2_500));
        Copy target = start(b);
        fleet.run(2_000);
        assertThat(target.rows.values()).hasSize(2_500).hasSameSizeAs(target.received);

        target.received.clear();
        List<Row> changed = List.of(new Row("key 0", "b"), new Row("key 999", "b"));
        source.rows.merge(changed);
        fleet.run(30_000);
        assertThat(target.received).isEqualTo(changed);
    }

    @Test
    void aPeerHasAChangeOnlyIfItHasAcknowledgedEveryBatch() {
        Copy source = start(a);
        start(b);
        assertThat(put(source, rows(1_000))).isEqualTo("saved on 2 of 2");

        fleet.network.lose(message -> message.text().contains("key 500"));
        assertThat(put(source, rows(1_000))).isEqualTo("provisional: saved on 1 of 2: lb-b does not answer");
    }

    @Test
    void aPeerThatCannotSaveIsNamed() {
        start(b).diskFailure = Optional.of("full");

        assertThat(put(start(a), rows(1))).isEqualTo("provisional: saved on 1 of 2: lb-b cannot save it: full");
    }

    @Test
    void aLoadBalancerThatHasNotJoinedDoesNotAcknowledgeWhatItCannotSave() {
        Copy copy = start(a);
        copy.diskFailure = Optional.of("full");
        Peers peers = new Peers();
        ManualWorker worker = new ManualWorker();
        var unjoined = new ReplicatedTable<>(definition, copy, peers, Rosters.of(peers), worker);

        CompletableFuture<Replication> result = unjoined.put(rows(1), TIMEOUT);
        worker.runDue();

        assertThat(result).isCompletedWithValueMatching(Replication::isUnsaved);
    }

    @Test
    void rowsThatCouldNotBeWrittenCountAsSavedOnlyWhenARetryHasSucceeded() throws IOException {
        MapStorage<Row> storage = start(a).rows;
        fleet.run(1_000);
        Path file = a.process().files.path("rows");
        Files.deleteIfExists(file);
        Path obstacle = Files.createDirectories(file.resolve("obstacle"));
        storage.merge(rows(1));
        fleet.run(0);

        CompletableFuture<Optional<String>> whileBlocked = storage.saved();
        fleet.run(0);
        assertThat(whileBlocked).isCompletedWithValueMatching(Optional::isPresent);

        Files.delete(obstacle);
        Files.delete(file);
        CompletableFuture<Optional<String>> afterwards = storage.saved();
        fleet.run(0);
        assertThat(afterwards).isCompletedWithValue(Optional.empty());
    }

    @Test
    void aChangeThatThrowsIsNotBlamedOnTheDisk() {
        var bug = new IllegalStateException("a bug");
        Copy source = start(a);
        source.inForce = CompletableFuture.failedFuture(bug);

        assertThatThrownBy(() -> put(source, rows(1))).hasRootCause(bug);
    }

    @Test
    void anEntryThatIsTooLongDoesNotHoldUpTheOthers() {
        definition = definition.withMaxEntryChars(200_000);
        start(a).rows.merge(List.of(new Row("1", "a".repeat(300_000)), new Row("2", "a".repeat(150_000))));
        Copy target = start(b);
        fleet.run(1_000);

        assertThat(target.received).extracting(Row::key).containsExactly("2");
    }

    @Test
    void nothingIsAcceptedFromAPeerUntilItIsTrusted() {
        Copy source = start(a);
        Copy target = start(b);
        target.table.acceptOnlyFrom(peer -> false);
        source.table.push(rows(1));
        assertThat(put(source, rows(1))).endsWith("lb-b does not answer");
        assertThat(target.received).isEmpty();
        assertThat(target.table.isCaughtUp()).isFalse();

        target.table.acceptOnlyFrom(peer -> true);
        fleet.run(500);
        assertThat(target.received).isEqualTo(rows(1));
    }

    @Test
    void aPeerThatMayNotHaveTheTableGetsNoEntryByAskingForItDirectly() {
        Copy source = start(a);
        source.rows.merge(rows(1));
        fleet.network.tap(message -> source.shares &= !message.topic().equals("rows-page"));

        Copy target = start(b);
        fleet.run(30_000);

        assertThat(source.shares).isFalse();
        assertThat(target.received).isEmpty();
    }

    @Test
    void aTableHasCaughtUpOnlyWhenTheFetchedEntriesAreInForce() {
        start(a).rows.merge(rows(1));
        Copy target = start(b);
        target.inForce = new CompletableFuture<>();
        fleet.run(1_000);
        assertThat(target.table.isCaughtUp()).isFalse();

        target.inForce.complete(null);
        fleet.run(0);
        assertThat(target.table.isCaughtUp()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {6_000, 60_000})
    void aFirstExchangeThatTimesOutIsRepeatedWithinSeconds(int silenceMillis) {
        definition = definition.withInterval(Duration.ofMinutes(10));
        start(a).rows.merge(rows(1));
        fleet.network.lose(message -> message.topic().startsWith("rows"));
        Copy target = start(b);
        fleet.run(silenceMillis);
        assertThat(target.received).isEmpty();

        fleet.network.lose(message -> false);
        fleet.run(2_000);

        assertThat(target.received).isEqualTo(rows(1));
    }

    @ParameterizedTest
    @CsvSource({"DIFFERENCES, 3", "NEW_DIFFERENCES, 1"})
    void aRejectedEntryIsFetchedAtMostOncePerComparison(TableDefinition.Fetch fetch, int times) {
        definition = definition.withFetch(fetch);
        start(a).rows.merge(rows(1));
        Copy target = start(b);
        target.rows.expireIf(row -> true);
        fleet.run(25_000);

        assertThat(target.received).hasSize(times);
    }

    @ParameterizedTest
    @CsvSource({
        "DIFFERENCES, 0, 0",
        "EVERYTHING, 0, 0",
        "DIFFERENCES, 1, 2",
        "NEW_DIFFERENCES, 1, 2",
        "EVERYTHING, 1, 2"
    })
    void anIdleCopySendsOneMessagePerIntervalUnlessItIsEmpty(TableDefinition.Fetch fetch, int rows, int messages) {
        definition = definition.withFetch(fetch);
        start(a).rows.merge(rows(rows));
        start(b);
        fleet.run(15_000);
        List<String> topics = new ArrayList<>();
        fleet.network.tap(message -> topics.add(message.topic()));

        fleet.run(definition.interval().toMillis());

        assertThat(topics).filteredOn(topic -> topic.startsWith("rows")).hasSize(messages);
    }

    @Test
    void afterAPauseTheAnswersOfAMinorityAreNotEnough() {
        fleet.hosts.forEach(this::start);
        fleet.run(1_000);
        fleet.partition(List.of(a, b));
        copies.get(fleet.hosts.get(2)).rows.merge(rows(1));
        a.freeze(20_000);

        fleet.run(23_000);
        assertThat(copies.get(a).table.isCaughtUp()).isFalse();

        fleet.repairNetwork();
        fleet.run(1_500);
        assertThat(copies.get(a).table.isCaughtUp()).isTrue();
        assertThat(copies.get(a).rows.values()).hasSize(1);
    }

    @Test
    void aLoadBalancerCatchesUpAfterAPauseAlsoIfAnotherOneHasBeenRestartedBefore() {
        Copy paused = start(a);
        start(b);
        fleet.run(1_000);
        b.kill();
        start(b);
        fleet.run(1_000);

        a.freeze(20_000);
        fleet.run(23_000);

        assertThat(paused.table.isCaughtUp()).isTrue();
    }

    @Test
    void digestsThatWereQueuedDuringAPauseAreNotEnough() {
        Copy source = start(a);
        source.rows.merge(rows(1));
        Copy paused = start(b);
        fleet.run(1_000);
        // A third load balancer makes it ask again. The answer and the next offer both arrive during the pause.
        start(fleet.hosts.get(2));
        fleet.run(0);
        b.freeze(20_000);
        fleet.run(15_000);
        fleet.loss = 1;
        source.rows.merge(rows(2));

        fleet.run(7_000);
        assertThat(paused.table.isCaughtUp()).isFalse();

        fleet.loss = 0;
        fleet.run(1_500);
        assertThat(paused.table.isCaughtUp()).isTrue();
        assertThat(paused.rows.values()).hasSize(2);
    }

    @Test
    void aSingleLoadBalancerSchedulesNothing() {
        Peers peers = new Peers();
        ManualWorker worker = new ManualWorker();
        new ReplicatedTable<>(definition, start(a), peers, Rosters.of(peers), worker).open(new FeatureContext(), "");
        new SimulatedNetwork().join("alone", peers);

        assertThat(worker.isIdleAfter(Duration.ZERO)).isTrue();
    }
}
