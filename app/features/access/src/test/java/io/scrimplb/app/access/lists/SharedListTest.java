package io.scrimplb.app.access.lists;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.access.lists.ListExchange.Offer;
import io.scrimplb.app.access.lists.ListExchange.PeerOffer;
import io.scrimplb.app.access.lists.ListExchange.SetSummary;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.filter.ClientRates;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Load balancers whose {@code allow} and {@code deny} filters name the same file, which only some of them have. */
class SharedListTest {
    private static final String ANNA = "10.0.0.1";
    private static final String BOB = "10.0.0.2";
    private static final String CARL = "10.0.0.3";

    @TempDir
    Path directory;

    private final SimulatedNetwork network = new SimulatedNetwork();
    private final Queue<SimulatedNetwork.Message> messages = new ConcurrentLinkedQueue<>();
    private final List<Machine> machines = new ArrayList<>();

    @AfterEach
    void stopAll() {
        machines.forEach(Machine::stop);
    }

    @Test
    void aLoadBalancerWithoutTheFileEnforcesTheListOfOneThatHasIt() throws Exception {
        new Machine("owner").write(ANNA).start();
        Machine other = new Machine("other").start();

        assertThat(other.allowed()).containsExactly(ANNA);
        assertThat(other.notDenied()).containsExactly(BOB, CARL);
        assertThat(other.lists.problems()).isEmpty();
    }

    @Test
    void aChangeArrivesWithoutWaitingForThePoll() throws Exception {
        Machine owner = new Machine("owner").write(ANNA, BOB).start();
        Machine other = new Machine("other").start();

        owner.write(BOB, CARL).poll(2);

        other.reactsWith(BOB, CARL);
        assertThat(other.notDenied()).containsExactly(ANNA);
    }

    @Test
    void aChangeArrivesAlthoughItsAnnouncementIsLost() throws Exception {
        network.lose(message -> message.topic().equals("list-changed"));
        Machine owner = new Machine("owner").write(ANNA).start();
        Machine other = new Machine("other").start();

        owner.write(BOB).poll(2);
        other.poll(1);

        assertThat(other.allowed()).containsExactly(BOB);
    }

    @Test
    void theOwnFileWinsAndItsDeletionLocksNobodyOut() throws Exception {
        new Machine("owner").write(ANNA, BOB).start();
        Machine other = new Machine("other").start();

        other.write(BOB, CARL).poll(2);
        assertThat(other.allowed()).containsExactly(BOB, CARL);

        Files.delete(other.file);
        other.onChange = () -> assertThat(other.allowed()).contains(BOB);
        other.poll(2);
        assertThat(other.allowed()).containsExactly(ANNA, BOB);
        assertThat(other.lists.problems()).isEmpty();
    }

    @Test
    void ofSeveralFilesTheOneThatWasChangedLastIsCopied() throws Exception {
        Machine first = new Machine("first").write(ANNA).writtenDaysAgo(1).start();
        Machine second = new Machine("second").write(BOB).writtenDaysAgo(2).start();
        Machine third = new Machine("third").start();
        assertThat(third.allowed()).containsExactly(ANNA);

        second.write(CARL).poll(2);
        third.reactsWith(CARL);
        first.poll(2);
        assertThat(first.allowed()).containsExactly(ANNA);
    }

    @Test
    void aCopyDoesNotGoBackToAnOlderFileWhileTheNewerOneIsAway() throws Exception {
        Machine older = new Machine("older").write(ANNA, BOB).writtenDaysAgo(2).start();
        Machine newer = new Machine("newer").write(ANNA).writtenDaysAgo(1).start();
        Machine third = new Machine("third").start();

        newer.stop();
        third.poll(2);
        assertThat(third.allowed()).containsExactly(ANNA);

        older.write(ANNA, BOB).poll(2);
        third.reactsWith(ANNA, BOB);
    }

    @Test
    void aCopyGoesBackToAnOlderFileOnceTheNewerOneIsDeleted() throws Exception {
        new Machine("older").write(BOB).writtenDaysAgo(2).start();
        Machine newer = new Machine("newer").write(ANNA).writtenDaysAgo(1).start();
        Machine third = new Machine("third").start();

        Files.delete(newer.file);
        newer.poll(2);

        assertThat(newer.allowed()).containsExactly(BOB);
        third.reactsWith(BOB);
    }

    @Test
    void anOwnFileThatIsOlderThanAnotherIsReportedUntilItIsDeleted() throws Exception {
        Machine older = new Machine("older").write(ANNA, BOB).writtenDaysAgo(2).start();
        Machine newer = new Machine("newer").write(ANNA).writtenDaysAgo(1).start();

        older.poll(1);
        newer.poll(1);
        assertThat(older.lists.problems()).singleElement().asString().contains("newer", "Delete");
        assertThat(newer.lists.problems()).isEmpty();

        Files.delete(older.file);
        older.poll(2);
        assertThat(older.allowed()).containsExactly(ANNA);
        assertThat(older.lists.problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 8})
    void theOnlyCopyOutlastsItsFilterForAWeek(int days) throws Exception {
        Machine owner = new Machine("owner").write(ANNA).start();
        Machine other = new Machine("other").start();
        owner.stop();

        other.lists.bind(ProxySpec.empty());
        other.timer.advance(Duration.ofDays(days));
        other.bind();
        other.runUpdates();

        assertThat(other.allowed()).isEqualTo(days < 7 ? List.of(ANNA) : List.of());
    }

    @ParameterizedTest
    @ValueSource(strings = {"deleted", "deleted while stopped", "directory", "emptied"})
    void aFileThatBecomesUnusableAdmitsNobodyAnywhereUntilItIsBack(String damage) throws Exception {
        Machine owner = new Machine("owner").write(ANNA).start();
        Machine other = new Machine("other").start();

        Files.delete(owner.file);
        switch (damage) {
            case "deleted while stopped" -> owner.stop().start();
            case "directory" -> Files.createDirectory(owner.file);
            case "emptied" -> owner.write();
            default -> assertThat(owner.file).doesNotExist();
        }
        owner.poll(2);
        other.reactsWith();
        assertThat(owner.allowed()).isEmpty();
        assertThat(other.notDenied()).containsExactly(BOB, CARL);
        assertThat(other.lists.problems()).singleElement().asString().contains("stay in use");

        owner.stop();
        other.stop().start();
        assertThat(other.allowed()).as("after a restart").isEmpty();
        assertThat(other.notDenied()).containsExactly(BOB, CARL);

        Files.deleteIfExists(owner.file);
        owner.write(ANNA).start();
        other.reactsWith(ANNA);
        assertThat(other.lists.problems()).isEmpty();
    }

    @Test
    void aMistakeInTheFileHasTheSameEffectEverywhere() throws Exception {
        Machine owner = new Machine("owner").write(ANNA).start();
        Machine other = new Machine("other").start();

        owner.write(BOB, "10.0.0.x").poll(2);

        other.reactsWith(BOB);
        assertThat(other.notDenied()).containsExactly(CARL);
        assertThat(other.lists.problems().toString()).contains("The file on owner has a fault");
    }

    @Test
    void aCopySurvivesARestartAndReachesANewLoadBalancerWhileTheOwnerIsAway() throws Exception {
        Machine owner = new Machine("owner").write(ANNA).start();
        Machine other = new Machine("other").start();
        owner.stop();

        other.stop().start().poll(30);
        Machine invited = new Machine("invited").start();

        for (Machine machine : List.of(other, invited)) {
            assertThat(machine.allowed()).containsExactly(ANNA);
            assertThat(machine.notDenied()).containsExactly(BOB, CARL);
            assertThat(machine.lists.problems()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOutdatedCopyNeverOverridesANewerOne(boolean hadItsOwnFile) throws Exception {
        Machine owner = new Machine("owner").write(ANNA).writtenDaysAgo(2).start();
        Machine stale = new Machine("stale");
        if (hadItsOwnFile) {
            stale.write(ANNA).writtenDaysAgo(1);
        }
        stale.start().stop();
        Files.deleteIfExists(stale.file);
        owner.write(BOB).poll(2);
        Machine current = new Machine("current").start();
        owner.stop();
        current.stop();

        stale.start();
        current.start().poll(2);
        stale.poll(2);

        assertThat(current.allowed()).containsExactly(BOB);
        assertThat(stale.allowed()).containsExactly(BOB);
    }

    @Test
    void aFileThatIsReplacedWithAnOlderOneStillSupersedesItsCopies() throws Exception {
        Machine owner = new Machine("owner").write(ANNA).start();
        Machine stale = new Machine("stale").start().stop();
        owner.stop().write(BOB).writtenDaysAgo(9).start();
        Machine current = new Machine("current").start();
        owner.stop();

        stale.start();
        current.poll(1);

        assertThat(current.allowed()).containsExactly(BOB);
        assertThat(stale.allowed()).containsExactly(BOB);
    }

    @Test
    void clientsWaitWhileTheOwnerHasYetToReceiveTheFilterAndToReadItsFile() throws Exception {
        Machine owner = new Machine("owner").write(ANNA).join();
        Machine other = new Machine("other").start();
        assertThat(other.waits()).isTrue();

        owner.bind();
        other.poll(3);
        assertThat(other.waits()).isTrue();
        assertThat(other.notDenied()).isEmpty();
        assertThat(other.lists.problems()).isEmpty();

        owner.runUpdates();
        other.reactsWith(ANNA);
    }

    @Test
    void aListThatNobodyHasRefusesAllClientsUntilOneLoadBalancerGetsIt() throws Exception {
        Machine first = new Machine("first").start();
        Machine second = new Machine("second").start();
        assertThat(second.waits()).isFalse();
        assertThat(second.notDenied()).isEmpty();
        assertThat(second.lists.problems().toString()).contains("no other load balancer has sent");

        first.write(ANNA).poll(2);
        second.reactsWith(ANNA);
        assertThat(second.lists.problems()).isEmpty();
    }

    @Test
    @Tag(Part.SLOW)
    void aPeerThatNeverAnswersEndsNoListAndKeepsNobodyWaiting() throws Exception {
        network.join("previous-release", new Peers());
        Machine other = new Machine("other").join();
        other.bind();
        other.poll(1);
        assertThat(other.waits()).isFalse();
        assertThat(other.notDenied()).isEmpty();

        new Machine("owner").write(ANNA).start();
        other.reactsWith(ANNA);
    }

    @Test
    void aLargeListIsDownloadedOnceAndInPages() throws Exception {
        new Machine("owner").write(largeList(ANNA)).start();
        network.tap(messages::add);
        Machine other = new Machine("other").start();
        assertThat(other.allowed()).containsExactly(ANNA);
        assertThat(other.heapInUse).isEqualTo(5 + 17 * 9000);
        assertThat(messages).anyMatch(message -> message.topic().equals("list-page"));

        messages.clear();
        other.poll(2);
        other.stop().start();
        assertThat(messages).noneMatch(message -> message.topic().equals("list-page"));
    }

    @Test
    void aListThatOutgrowsTheMemoryAdmitsNobodyUntilItFitsAgain() throws Exception {
        Machine owner = new Machine("owner").write(ANNA).start();
        Machine small = new Machine("small");
        small.heapBytes = 1000;
        small.start();

        owner.write(largeList(BOB)).poll(2);
        small.reactsWith();
        assertThat(small.notDenied()).containsExactly(BOB, CARL);
        assertThat(small.lists.problems().toString()).contains("raise limits.memory");

        owner.write(BOB).poll(2);
        small.reactsWith(BOB);
    }

    @Test
    void onlyAValidListThatAFilterNamesIsSent() throws Exception {
        Machine owner = new Machine("owner").write(ANNA, "a secret").start();
        Machine asker = new Machine("asker").join();
        String unnamed = "file:" + Files.writeString(directory.resolve("unnamed"), BOB);
        assertThat(asker.offerOf(unnamed)).isEqualTo(Offer.NONE);
        assertThat(asker.offerOf(entry()).version()).isEmpty();

        owner.write(ANNA).poll(2);
        SetSummary offered = asker.offerOf(entry()).version().orElseThrow().good();
        assertThat(asker.exchange.download("owner", entry(), offered).set().size())
                .isOne();
        assertThatThrownBy(() -> asker.exchange.download("owner", unnamed, offered))
                .isInstanceOf(IOException.class);

        owner.lists.bind(ProxySpec.empty());
        assertThatThrownBy(() -> asker.exchange.download("owner", entry(), offered))
                .isInstanceOf(IOException.class);
    }

    @Test
    void aBackendIsNeverAskedOrTold() throws Exception {
        network.join(new Member("web", "web", Role.BACKEND, new InetSocketAddress("127.0.0.1", 1)), new Peers());
        network.tap(messages::add);
        new Machine("owner").write(ANNA).start();
        new Machine("other").start();

        assertThat(messages).isNotEmpty().noneMatch(message -> message.to().equals("web"));
    }

    @Test
    void loadBalancersWithEqualFilesDownloadAndReportNothing() throws Exception {
        Machine first = new Machine("first").write(ANNA).start();
        Machine second = new Machine("second").write(ANNA).start();
        network.tap(messages::add);

        first.poll(3);
        second.poll(3);

        assertThat(messages).noneMatch(message -> message.topic().equals("list-page"));
        assertThat(first.lists.problems()).isEmpty();
        assertThat(second.lists.problems()).isEmpty();
    }

    private static String[] largeList(String first) {
        return Stream.concat(Stream.of(first), IntStream.range(0, 9000).mapToObj(i -> "2001:db8:" + i + "::/64"))
                .toArray(String[]::new);
    }

    /** The link {@code here} leads to the directory of the machine whose updates are running. */
    private String entry() {
        return "file:" + directory.resolve("here/list");
    }

    /** Its lists are updated only when the test says so, but it answers the others at any time. */
    private final class Machine {
        final String name;
        final Path file;
        final Queue<Runnable> updates = new ConcurrentLinkedQueue<>();
        long heapBytes = 1 << 20;
        long heapInUse;
        Runnable onChange = () -> {};
        ManualWorker timer;
        ListExchange exchange;
        ExternalLists lists;
        ProxySpec bound;

        Machine(String name) throws IOException {
            this.name = name;
            this.file = Files.createDirectory(directory.resolve(name)).resolve("list");
            machines.add(this);
        }

        Machine write(String... lines) throws IOException {
            Path fresh = file.resolveSibling("fresh");
            Files.writeString(fresh, Stream.of(lines).map(line -> line + "\n").collect(Collectors.joining()));
            Files.deleteIfExists(file);
            Files.move(fresh, file);
            return this;
        }

        Machine writtenDaysAgo(int days) throws IOException {
            Files.setLastModifiedTime(file, FileTime.from(Instant.now().minus(Duration.ofDays(days))));
            return this;
        }

        Machine start() throws IOException {
            join().bind();
            runUpdates();
            return this;
        }

        Machine join() {
            var peers = new Peers();
            timer = new ManualWorker();
            exchange = new ListExchange(peers, Worker.named("list-exchange"));
            lists = new ExternalLists(
                    timer,
                    updates::add,
                    InetAddress::getAllByName,
                    new StateDirectory(file.resolveSibling("state")),
                    () -> AllowedDirs.ANY,
                    exchange,
                    heapBytes,
                    bytes -> {
                        heapInUse = bytes;
                        onChange.run();
                    });
            network.join(name, peers);
            return this;
        }

        void bind() {
            bound = lists.bind(ProxySpec.of(
                    List.of(),
                    List.of(),
                    List.of(
                            UpstreamSpec.local("allow", new AllowSpec(List.of(entry()))),
                            UpstreamSpec.local("deny", new DenySpec(List.of(entry()))))));
        }

        Machine stop() {
            network.leave(name);
            lists.close();
            updates.clear();
            return this;
        }

        void poll(int times) throws IOException {
            for (int i = 0; i < times; i++) {
                timer.advance(ExternalLists.FILE_INTERVAL);
                runUpdates();
            }
        }

        void runUpdates() throws IOException {
            Files.deleteIfExists(directory.resolve("here"));
            Files.createSymbolicLink(directory.resolve("here"), file.getParent());
            while (!updates.isEmpty()) {
                updates.remove().run();
            }
        }

        /** Waits until it allows these clients, although no time passes for it. */
        void reactsWith(String... clients) {
            await().atMost(Patience.PATIENCE)
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(2))
                    .untilAsserted(() -> {
                        runUpdates();
                        assertThat(allowed()).containsExactly(clients);
                    });
        }

        Offer offerOf(String entry) throws IOException {
            List<PeerOffer> offers = exchange.askForOffers(entry);
            assertThat(offers).hasSize(1);
            return offers.get(0).offer();
        }

        List<String> allowed() {
            return admittedBy(0);
        }

        List<String> notDenied() {
            return admittedBy(1);
        }

        boolean waits() {
            return chain(1).awaitsList(IpLiteral.parse(ANNA).orElseThrow(), "");
        }

        private List<String> admittedBy(int application) {
            return Stream.of(ANNA, BOB, CARL)
                    .filter(client ->
                            chain(application).admits(IpLiteral.parse(client).orElseThrow(), ""))
                    .toList();
        }

        private FilterChain chain(int application) {
            return FilterChain.compile(bound.upstreams().get(application).filters(), null, new ClientRates());
        }
    }
}
