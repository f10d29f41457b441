package io.scrimplb.app.fleet.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.SimulatedNetwork;
import io.scrimplb.app.core.peers.TableSimulation;
import io.scrimplb.app.core.process.ManualWorker;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.store.DocumentContent;
import io.scrimplb.app.core.store.DocumentKey;
import io.scrimplb.app.core.store.Revision;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two load balancers pass documents on, with a clock of the test. */
class PeerExchangeTest {
    private final SimulatedNetwork network = new SimulatedNetwork();
    private final ManualWorker time = new ManualWorker();
    private final Side ahead = new Side(network.join("ahead", new Peers()), time);
    private final Side behind = new Side(network.join("behind", new Peers()), time);
    private int pagesToLose;
    private int pages;

    private static final class Side implements PeerExchange.Store {

        private final Worker worker;
        private Mirror mirror = Mirror.EMPTY;
        private boolean reachesDatabase;
        private boolean refuses;
        private long lastRead = Long.MIN_VALUE;

        Side(Peers peers, Worker worker) {
            this.worker = worker;
            PeerExchange exchange = new PeerExchange(this, peers, worker, () -> {});
            exchange.open();
            worker.every(
                    Duration.ZERO, Duration.ofMillis(100), () -> exchange.tick(mirror.position(), reachesDatabase));
        }

        @Override
        public Mirror mirror() {
            return mirror;
        }

        @Override
        public boolean adopt(Mirror other, Mirror.Position lost) {
            mirror = refuses ? mirror : other;
            return !refuses;
        }

        @Override
        public void readSoon() {
            lastRead = reachesDatabase ? worker.millis() : lastRead;
        }

        @Override
        public long lastRead() {
            return lastRead;
        }
    }

    private void runUntil(long end) {
        network.lose(message -> message.topic().equals("mirror-documents-answer") && pages++ < pagesToLose);
        time.advance(Duration.ofMillis(end - time.millis()));
    }

    private static Mirror.Entry entry(long serial, String name, Optional<String> content) {
        DocumentKey key = new DocumentKey("applications", name);
        Revision revision = Revision.of(key, List.of(), content, "alice", Instant.EPOCH, "\1".repeat(500));
        return new Mirror.Entry(key, serial, Optional.of(revision), Optional.empty());
    }

    private static Mirror with(Mirror base, String name, String content) {
        Mirror.Builder next = base.next();
        next.put(entry(base.serial() + 1, name, Optional.of(content)));
        return next.build(new Mirror.Position(base.serial() + 1, name));
    }

    @Test
    void withoutTheDatabaseEvenTheLargestDocumentsComeFromAnotherLoadBalancerWithinASecond() {
        String largest = "{\"a\":\"" + "\\\"".repeat((DocumentContent.MAX_CHARS - 8) / 2) + "\"}";
        for (int i = 0; i < 5; i++) {
            ahead.mirror = with(ahead.mirror, "app" + i, largest);
        }
        runUntil(PeerExchange.GRACE_MILLIS);
        assertThat(behind.mirror.configuration()).isEqualTo(ahead.mirror.configuration());
        assertThat(pages).isEqualTo(5);
    }

    @Test
    void mirrorsConvergeAfterFaultsIfOnlyTheWriterOfEachChangeReachesTheDatabase() {
        List<Mirror> changeLog = Stream.iterate(Mirror.EMPTY, last -> with(last, "app" + last.serial() % 7, "{}"))
                .limit(101)
                .toList();
        TableSimulation.of((process, context) -> {
                    Side side = new Side(process.peers, process.worker());
                    return new TableSimulation.Replica(
                            number -> {
                                side.mirror = changeLog.get(number + 1);
                                return CompletableFuture.completedFuture(null);
                            },
                            number -> side.mirror.serial() > number,
                            () -> side.mirror.configuration());
                })
                .withoutReadiness()
                .run();
    }

    @Test
    void aLostPageIsAskedForAgain() {
        ahead.mirror = with(Mirror.EMPTY, "blog", "{}");
        pagesToLose = 1;
        runUntil(PeerExchange.REPEAT_MILLIS + 1_000);
        assertThat(behind.mirror.position()).isEqualTo(ahead.mirror.position());
    }

    @Test
    void oneThatHasChangesWhichTheDatabaseLostTakesEverythingAnew() {
        behind.mirror = with(Mirror.EMPTY, "lost", "{}");
        ahead.mirror = with(with(Mirror.EMPTY, "blog", "{}"), "shop", "{}");
        runUntil(1_000);
        assertThat(behind.mirror.configuration()).isEqualTo(ahead.mirror.configuration());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void oneWithoutTheDatabaseLearnsThatAFailoverLostItsChanges(int lost) {
        for (int i = 0; i < lost; i++) {
            ahead.mirror = with(ahead.mirror, "lost" + i, "{}");
        }
        runUntil(1_000);
        Mirror inDatabase = with(Mirror.EMPTY, "blog", "{}");
        behind.mirror = inDatabase;
        behind.reachesDatabase = true;
        behind.readSoon();
        runUntil(2_000);
        assertThat(ahead.mirror.configuration()).isEqualTo(inDatabase.configuration());
    }

    @Test
    void oneThatHasNotReadTheDatabaseDoesNotSayThatChangesAreLost() {
        Mirror newest = with(with(Mirror.EMPTY, "blog", "{}"), "shop", "{}");
        ahead.mirror = newest;
        behind.refuses = true;
        runUntil(4 * PeerExchange.REPEAT_MILLIS);
        assertThat(ahead.mirror).isSameAs(newest);
        assertThat(pages).as("pages that were of no use").isBetween(1, 10);
    }

    @Test
    void oneThatReachesTheDatabaseBelievesNobodyElse() {
        ahead.mirror = with(Mirror.EMPTY, "lost", "{}");
        behind.reachesDatabase = true;
        runUntil(60_000);
        assertThat(behind.mirror.serial()).isZero();
    }

    @Test
    void damagedMessagesChangeNothing() {
        for (String message : List.of(
                "", "[", "7", "{}", "{\"type\":\"page\",\"serial\":9}", "{\"type\":\"position\",\"serial\":9}")) {
            network.send(new SimulatedNetwork.Message("ahead", "behind", "mirror", "=" + message));
            network.send(new SimulatedNetwork.Message("ahead", "behind", "mirror-lost", message));
            network.send(new SimulatedNetwork.Message("ahead", "behind", "mirror-documents", "9 0 0 1 " + message));
        }
        runUntil(10_000);
        assertThat(behind.mirror.serial()).isZero();
    }

    @Test
    void whatOthersSendIsLimited() {
        Mirror.Builder deleted = Mirror.EMPTY.next();
        for (int i = 1; i <= Mirror.MAX_DELETED + 1; i++) {
            deleted.put(entry(i, "app" + i, Optional.empty()));
        }
        assertThat(deleted.build(Mirror.Position.START).entries())
                .hasSize(Mirror.MAX_DELETED)
                .noneMatch(entry -> entry.serial() == 1);

        Optional<Revision> large =
                entry(0, "large", Optional.of("x".repeat(20_000))).inForce();
        assertThatThrownBy(() -> fill(Mirror.MAX_CHARS / 20_000 + 1, large)).hasMessageContaining("more documents");
        assertThatThrownBy(() -> fill(Mirror.MAX_ENTRIES + Mirror.MAX_DELETED + 1, Optional.empty()))
                .hasMessageContaining("more documents");
    }

    private static void fill(long count, Optional<Revision> revision) {
        Mirror.Builder entries = Mirror.EMPTY.next();
        for (int i = 0; i < count; i++) {
            entries.put(new Mirror.Entry(new DocumentKey("members", "m" + i), i, revision, Optional.of("not valid")));
        }
    }
}
