package io.scrimplb.app.access.abuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.access.config.AutoBanSchema;
import io.scrimplb.app.core.config.ConfigLoader;
import io.scrimplb.app.core.config.ConfigSchema;
import io.scrimplb.app.core.config.LoadBalancerConfig;
import io.scrimplb.app.core.config.LoadRequest;
import io.scrimplb.app.core.config.Overrides;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.HybridClock;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.peers.SimulatedNetwork;
import io.scrimplb.app.core.process.ManualWorker;
import io.scrimplb.app.core.process.state.SavedStates;
import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.seed.io.IpLiteral;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Load balancers with real files, in simulated time. Messages take 20 ms. */
class BansTest {
    private static final String CLIENT = "203.0.113.7";
    private static final Duration PROMISED = Duration.ofSeconds(2);
    private static final Optional<Duration> HOUR = Optional.of(Duration.ofHours(1));

    @TempDir
    Path directory;

    private final ManualWorker time = new ManualWorker();
    private final SimulatedNetwork network = new SimulatedNetwork();
    private String settings = "\"trusted-proxies\": [\"198.51.100.0/24\"], \"auto-ban\": {\"failures\": 3}";
    private int processes;

    private final class Balancer {
        final String id;
        final FeatureContext context = new FeatureContext();
        final SavedStates files;
        final Bans bans;

        @Nullable
        Predicate<InetAddress> banned;

        long heapBytes;
        long pausedNanos;

        Balancer(char name) throws Exception {
            this(name, Duration.ZERO);
        }

        /** Uses the files of the last one with this name. */
        Balancer(char name, Duration clockError) throws Exception {
            Path file =
                    Files.writeString(directory.resolve("lb.json"), "{\"load-balancer-config\": {" + settings + "}}");
            LoadBalancerConfig config = new ConfigLoader(
                            new ConfigSchema(List.of(new AutoBanSchema())), Map.of(), List.of())
                    .load(new LoadRequest(Optional.of(file), Optional.of(Role.LOAD_BALANCER), Overrides.NONE))
                    .config()
                    .loadBalancer();
            Peers peers = new Peers();
            Instant start = Instant.parse("2026-11-21T00:00:00Z").plus(clockError);
            id = name + "-" + processes++;
            files = new SavedStates(new StateDirectory(directory.resolve("lb-" + name)), any -> time);
            Roster roster = new Roster(
                    peers, files, time, new HybridClock(() -> start.plusNanos(time.nanoTime()), time::nanoTime));
            bans = new Bans(
                    this::enforce, () -> config, peers, roster, files, time, () -> time.nanoTime() + pausedNanos);
            roster.open();
            bans.open(context);
            network.join(
                    new Member(
                            id,
                            "" + name,
                            Role.LOAD_BALANCER,
                            new InetSocketAddress(address("192.0.2." + (int) name), 9999)),
                    peers);
        }

        private void enforce(@Nullable Predicate<InetAddress> next, long bytes) {
            banned = next;
            heapBytes = bytes;
        }

        boolean refuses(String client) {
            return banned != null && banned.test(address(client));
        }

        Bans.Changed ban(String target, Optional<Duration> length) {
            return answer(bans.ban(List.of(Network.parse(target)), length, "test"));
        }

        Bans.Changed unban(String target) {
            return answer(bans.unban(List.of(Network.parse(target)), "test"));
        }

        void fail(String client, int times) {
            IntStream.range(0, times).forEach(i -> bans.failedLogin(address(client)));
            time.advance(PROMISED);
        }
    }

    @BeforeEach
    void delayMessages() {
        network.delay(message -> time.after(Duration.ofMillis(20), message));
    }

    private static InetAddress address(String text) {
        return IpLiteral.parse(text).orElseThrow();
    }

    private <T> T answer(CompletableFuture<T> future) {
        for (int step = 0; step < 1_000 && !future.isDone(); step++) {
            time.advance(Duration.ofMillis(10));
        }
        assertThat(future).isDone();
        return future.join();
    }

    /** Its files, as a process finds them that starts after a crash. */
    private Balancer restartAlone(char name) throws Exception {
        Path copy = Files.createDirectories(directory.resolve("lb-z/cluster"));
        try (Stream<Path> files = Files.list(directory.resolve("lb-" + name + "/cluster"))) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(file.getFileName()));
            }
        }
        network.partition("z-" + processes);
        return new Balancer('z');
    }

    @Test
    void anAcknowledgedBanHoldsEverywhereAndIsOnDisk() throws Exception {
        List<Balancer> fleet = List.of(new Balancer('a'), new Balancer('b'), new Balancer('c'));
        assertThat(fleet).allMatch(one -> one.banned == null);

        assertThat(fleet.get(0).ban(CLIENT, HOUR).replication().message()).isEqualTo("saved on 3 of 3");

        assertThat(fleet).allMatch(one -> one.refuses(CLIENT) && !one.refuses("203.0.113.8"));
        assertThat(restartAlone('c').refuses(CLIENT)).isTrue();
    }

    @Test
    void aBanHoldsWithinTwoSecondsAlthoughMessagesAreLost() throws Exception {
        Balancer a = new Balancer('a');
        Balancer b = new Balancer('b');
        network.lose(message -> time.nanoTime() < Duration.ofMillis(900).toNanos());
        var unused = a.bans.ban(List.of(Network.parse(CLIENT)), HOUR, "test");
        time.runDue();
        Balancer joined = new Balancer('c');

        time.advance(PROMISED);

        assertThat(List.of(b, joined)).allMatch(one -> one.refuses(CLIENT));
    }

    @Test
    void aBanEndsByItselfAndIsForgotten() throws Exception {
        Balancer a = new Balancer('a');
        a.ban(CLIENT, HOUR);

        time.advance(Duration.ofHours(1));
        assertThat(a.refuses(CLIENT)).isTrue();
        time.advance(PROMISED);
        assertThat(a.refuses(CLIENT)).isFalse();
        assertThat(time.isIdleAfter(Duration.ofMinutes(11))).isTrue();
        assertThat(a.banned).isNull();
    }

    @Test
    void aPartitionHealsAndAnOldCopyUndoesNoUnbanWhateverTheClocksSay() throws Exception {
        Balancer slow = new Balancer('a', Duration.ofDays(-1));
        Balancer fast = new Balancer('b');
        time.advance(PROMISED);
        fast.ban(CLIENT, Optional.empty());
        network.partition(fast.id);
        fast.ban("203.0.113.9", Optional.empty());
        time.advance(PROMISED);

        assertThat(slow.unban(CLIENT).replication().message()).isEqualTo("provisional: saved on 1 of 2: b is away");
        slow.unban("203.0.113.9");
        slow.ban("203.0.113.10", HOUR);
        time.advance(Duration.ofMinutes(30));
        network.partition();
        time.advance(PROMISED);

        assertThat(List.of(slow, fast))
                .allMatch(one -> !one.refuses(CLIENT) && !one.refuses("203.0.113.9") && one.refuses("203.0.113.10"));
    }

    @Test
    void aNewBanNeverShortensAnExistingOne() throws Exception {
        Balancer a = new Balancer('a');
        a.ban(CLIENT, Optional.empty());

        assertThat(a.ban(CLIENT, Optional.of(Duration.ofMinutes(1))).warnings())
                .singleElement()
                .asString()
                .contains("longer ban");
        time.advance(Duration.ofMinutes(2));

        assertThat(a.refuses(CLIENT)).isTrue();
    }

    @Test
    void theLongerOfTwoBansHoldsWhenAPartitionHeals() throws Exception {
        Balancer a = new Balancer('a');
        Balancer b = new Balancer('b');
        a.unban(CLIENT);
        network.partition(b.id);
        b.ban(CLIENT, HOUR);
        time.advance(PROMISED);
        a.ban(CLIENT, Optional.of(Duration.ofMinutes(1)));

        network.partition();
        time.advance(Duration.ofMinutes(2));

        assertThat(List.of(a, b)).allMatch(one -> one.refuses(CLIENT));
    }

    @Test
    void aFileWithoutTheTimesOfUnbansIsStillRead() throws Exception {
        long[] words = Ban.pack(List.of(new Ban(Network.parse(CLIENT), false, 1, Ban.FOR_EVER, 0)));
        Files.writeString(
                Files.createDirectories(directory.resolve("lb-a/cluster")).resolve("bans-0"),
                "bans 1\n" + Ban.encode(Arrays.copyOf(words, 4)));

        assertThat(new Balancer('a').refuses(CLIENT)).isTrue();
    }

    @Test
    void aShorterBanAfterAnUnbanOutlastsTheOldCopyOfALongerOne() throws Exception {
        Balancer a = new Balancer('a');
        Balancer b = new Balancer('b');
        a.ban(CLIENT, Optional.empty());
        network.partition(b.id);
        a.unban(CLIENT);
        a.ban(CLIENT, Optional.of(Duration.ofMinutes(1)));

        time.advance(Duration.ofHours(1));
        network.partition();
        time.advance(PROMISED);

        assertThat(List.of(a, b)).noneMatch(one -> one.refuses(CLIENT));
    }

    @Test
    void aDiskThatFailsIsNamedAlsoWhenTheBanIsRepeated() throws Exception {
        Files.writeString(directory.resolve("lb-b"), "no directory");
        Balancer a = new Balancer('a');
        Balancer b = new Balancer('b');

        for (Balancer asked : List.of(a, b, a)) {
            assertThat(asked.ban(CLIENT, HOUR).replication().message())
                    .startsWith("provisional: saved on 1 of 2: b cannot save it");
        }
        assertThat(b.refuses(CLIENT)).isTrue();

        IntStream.range(0, 20).forEach(i -> b.ban("203.0.113." + i, HOUR));
        assertThat(b.files.problems())
                .filteredOn(problem -> problem.message().contains("banned"))
                .hasSize(1);
    }

    @Test
    void aFullListRefusesMoreAndReachesANewLoadBalancerBeforeItIsReady() throws Exception {
        Balancer a = new Balancer('a');
        List<Network> all = IntStream.range(0, Bans.MAX_BANS)
                .mapToObj(i -> new Network(0x2001L << 48, i, 128))
                .toList();
        answer(a.bans.ban(all, HOUR, "test"));
        assertThatThrownBy(() -> a.ban(CLIENT, HOUR)).hasMessageContaining("more than 120000 bans");
        assertThat(a.ban("2001::1", Optional.empty()).replication().on()).containsExactly("a");
        AtomicInteger onItsWay = new AtomicInteger();
        network.tap(message -> {
            assertThat(onItsWay.addAndGet(message.text().length())).isLessThan(400_000);
            time.after(
                    Duration.ofMillis(19),
                    () -> onItsWay.addAndGet(-message.text().length()));
        });

        Balancer b = new Balancer('b');
        long joined = time.nanoTime();
        while (!b.context.isCaughtUp()) {
            time.advance(Duration.ofMillis(10));
        }

        assertThat(b.bans.count(false)).isEqualTo(Bans.MAX_BANS);
        assertThat(Duration.ofNanos(time.nanoTime() - joined)).isLessThan(PROMISED);
        assertThat(b.heapBytes).isLessThan(4_000_000);

        network.partition(b.id);
        a.unban("2001::2");
        List<Integer> sizes = new ArrayList<>();
        network.tap(message -> sizes.add(message.text().length()));
        network.partition();
        time.advance(PROMISED);
        assertThat(b.refuses("2001::2")).isFalse();
        assertThat(sizes)
                .as("only the page that differs is sent, in each direction")
                .filteredOn(size -> size > 1_000)
                .hasSizeBetween(1, 2);
    }

    @Test
    void aLoadBalancerThatWasPausedLetsClientsWaitUntilItHasTheBansThatItMissed() throws Exception {
        Balancer a = new Balancer('a');
        Balancer b = new Balancer('b');
        time.advance(PROMISED);
        network.lose(message -> true);
        a.ban(CLIENT, HOUR);

        b.pausedNanos += Duration.ofMinutes(1).toNanos();
        // The others need some time to take it back.
        time.advance(Duration.ofSeconds(4));
        assertThat(b.context.isCaughtUp()).isFalse();
        network.lose(message -> false);
        for (int step = 0; step < 200; step++) {
            time.advance(Duration.ofMillis(10));
            assertThat(b.context.isCaughtUp()).isEqualTo(b.refuses(CLIENT));
        }

        assertThat(b.refuses(CLIENT)).isTrue();
    }

    @Test
    void afterAPauseTheDigestsOfALoadBalancerThatHasMissedTheBanTooAreNotEnough() throws Exception {
        Balancer a = new Balancer('a');
        Balancer b = new Balancer('b');
        Balancer c = new Balancer('c');
        time.advance(PROMISED);
        network.lose(message -> message.from().equals(a.id));
        a.ban(CLIENT, HOUR);
        network.delay(Runnable::run);

        b.pausedNanos += Duration.ofMinutes(1).toNanos();
        // This message has waited during the pause.
        String digests = String.join(" ", Collections.nCopies(BanTable.SHARDS, "" + BanShard.EMPTY.digest()));
        network.send(new SimulatedNetwork.Message(c.id, b.id, "bans-digests", digests));
        time.advance(Duration.ofSeconds(1));
        assertThat(b.context.isCaughtUp()).isFalse();

        network.lose(message -> false);
        time.advance(Duration.ofSeconds(1));
        assertThat(b.context.isCaughtUp()).isTrue();
        assertThat(b.refuses(CLIENT)).isTrue();
    }

    @Test
    void aLoadBalancerThatJoinsNeverMakesAnotherOneUnready() throws Exception {
        Balancer a = new Balancer('a');
        assertThat(a.context.isCaughtUp()).isTrue();
        time.advance(Duration.ofHours(1));

        new Balancer('b');

        for (int step = 0; step < 1_000; step++) {
            assertThat(a.context.isCaughtUp()).isTrue();
            time.advance(Duration.ofMillis(10));
        }
    }

    @Test
    void aLoadBalancerThatNobodyAnswersServesWhatItHas() throws Exception {
        network.lose(message -> true);
        Balancer silent = new Balancer('a');
        silent.ban(CLIENT, HOUR);
        Balancer b = new Balancer('b');
        assertThat(b.context.isCaughtUp()).isFalse();

        time.advance(Duration.ofSeconds(4));
        assertThat(b.context.isCaughtUp()).isTrue();
        network.lose(message -> false);
        time.advance(BanExchange.COMPARE.multipliedBy(2));
        assertThat(b.refuses(CLIENT)).isTrue();
    }

    @Test
    void anOperatorLearnsWhereAChangeHasNoEffectOrMayLockOutEverybody() throws Exception {
        Balancer a = new Balancer('a');

        assertThatThrownBy(() -> a.ban("198.51.100.1", HOUR))
                .hasMessageContaining("trusted-proxies, which are never banned");
        assertThatThrownBy(() -> a.ban("192.0.2.97", HOUR))
                .hasMessageContaining("load balancer, which is never banned");
        assertThat(a.ban("192.0.2.0/24", HOUR).warnings())
                .singleElement()
                .asString()
                .contains("load balancer");
        assertThat(a.refuses("192.0.2.97")).isFalse();
        assertThat(a.ban("172.17.0.1", HOUR).warnings())
                .singleElement()
                .asString()
                .contains("locked out");
        assertThat(a.unban("192.0.2.1").warnings()).containsExactly("192.0.2.1 stays banned as a part of 192.0.2.0/24");
        assertThat(a.unban(CLIENT).warnings()).containsExactly(CLIENT + " had no ban of its own");
    }

    @Test
    void failedLoginsBanTheNetworkOfAClientEverywhereAndAnUnbanGivesItANewStart() throws Exception {
        Balancer a = new Balancer('a');
        Balancer b = new Balancer('b');
        a.fail("2001:db8::1", 2);
        assertThat(a.refuses("2001:db8::1")).isFalse();

        a.fail("2001:db8::2", 1);
        assertThat(b.refuses("2001:db8::3")).isTrue();
        assertThat(b.refuses("2001:db8:0:1::1")).isFalse();

        b.unban("2001:db8::2");
        a.fail("2001:db8::1", 2);
        assertThat(a.refuses("2001:db8::1")).isFalse();
    }

    @Test
    void anAutomaticBanEndsAndDoesNotShortenThatOfAnOperator() throws Exception {
        Balancer a = new Balancer('a');
        a.ban(CLIENT, HOUR);
        a.fail(CLIENT, 3);
        a.fail("203.0.113.8", 3);
        assertThat(a.bans.count(true)).isEqualTo(2);

        time.advance(Duration.ofMinutes(16));

        assertThat(a.refuses(CLIENT)).isTrue();
        assertThat(a.refuses("203.0.113.8")).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"198.51.100.1", "127.0.0.1", "172.17.0.1", "0.0.0.0", "192.0.2.97"})
    void failedLoginsNeverBanAnAddressThatStandsForManyClients(String client) throws Exception {
        Balancer a = new Balancer('a');

        a.fail(client, 10);

        assertThat(a.bans.count(true)).isZero();
    }

    @Test
    void failedLoginsBanNobodyByDefault() throws Exception {
        settings = "";
        Balancer a = new Balancer('a');

        a.fail(CLIENT, 1_000);

        assertThat(a.banned).isNull();
    }
}
