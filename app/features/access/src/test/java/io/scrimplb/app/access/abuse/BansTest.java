package io.scrimplb.app.access.abuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.access.config.AutoBanSchema;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.SimulatedFleet;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.peers.TableSimulation;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Load balancers in simulated time. Messages take 20 ms. */
class BansTest {
    private static final String CLIENT = "203.0.113.7";
    private static final Duration PROMISED = Duration.ofSeconds(2);
    private static final Optional<Duration> HOUR = Optional.of(Duration.ofHours(1));

    @TempDir
    Path directory;

    private final Map<String, Balancer> balancers = new HashMap<>();
    private final SimulatedFleet fleet =
            new SimulatedFleet(1, 3, process -> balancers.put(process.id, new Balancer(process, new FeatureContext())));
    private final SimulatedNetwork network = fleet.network;
    private String settings = "\"trusted-proxies\": [\"198.51.100.0/24\"], \"auto-ban\": {\"failures\": 3}";

    private final class Balancer {
        final String id;
        final SimulatedFleet.Host host;
        final FeatureContext context;
        final Bans bans;

        @Nullable
        Predicate<InetAddress> banned;

        long heapBytes;

        Balancer(SimulatedFleet.Process process, FeatureContext context) {
            this.context = context;
            id = process.id;
            host = process.host;
            LoadBalancerConfig config = config();
            Worker worker = process.worker();
            bans = new Bans(this::enforce, () -> config, process.peers, process.roster, process.files, worker);
            bans.open(context);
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
            IntStream.range(0, times).forEach(i -> bans.countFailedLogin(address(client)));
            pass(PROMISED);
        }
    }

    @BeforeEach
    void delayMessages() {
        network.delay(message -> fleet.after(20, message));
        network.delayViews((id, view) -> view.run());
    }

    private LoadBalancerConfig config() {
        try {
            Path file =
                    Files.writeString(directory.resolve("lb.json"), "{\"load-balancer-config\": {" + settings + "}}");
            return new ConfigLoader(new ConfigSchema(List.of(new AutoBanSchema())), Map.of(), List.of())
                    .load(new LoadRequest(Optional.of(file), Optional.of(Role.LOAD_BALANCER), Overrides.NONE))
                    .config()
                    .loadBalancer();
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private Balancer start(char name) {
        SimulatedFleet.Host host = fleet.hosts.get(name - 'a');
        host.address = "192.0.2." + (int) name;
        host.start();
        return balancers.get(host.process().id);
    }

    private void pass(Duration time) {
        fleet.run(time.toMillis());
    }

    private static InetAddress address(String text) {
        return IpLiteral.parse(text).orElseThrow();
    }

    private <T> T answer(CompletableFuture<T> future) {
        for (int step = 0; step < 1_000 && !future.isDone(); step++) {
            pass(Duration.ofMillis(10));
        }
        assertThat(future).isDone();
        return future.join();
    }

    @Test
    @Tag(Part.SLOW)
    void bansKeepThePromisesOfEveryTable() {
        TableSimulation.of((process, context) -> {
                    Balancer balancer = new Balancer(process, context);
                    Bans bans = balancer.bans;
                    return new TableSimulation.Replica(
                            number -> {
                                List<Network> contested = List.of(Network.parse("2001:db8::1"));
                                var unused = number % 2 == 0
                                        ? bans.ban(contested, Optional.empty(), "test")
                                        : bans.unban(contested, "test");
                                return bans.ban(List.of(Network.parse("203.0.113." + number)), Optional.empty(), "test")
                                        .thenApply(Bans.Changed::replication);
                            },
                            number -> balancer.refuses("203.0.113." + number),
                            () -> bans.page(Optional.empty(), 200));
                })
                .run();
    }

    @Test
    void anAcknowledgedBanHoldsEverywhereAndIsOnDisk() throws Exception {
        List<Balancer> all = List.of(start('a'), start('b'), start('c'));
        assertThat(all).allMatch(balancer -> balancer.banned == null);

        assertThat(all.get(0).ban(CLIENT, HOUR).replication().message()).isEqualTo("saved on 3 of 3");

        assertThat(all).allMatch(balancer -> balancer.refuses(CLIENT) && !balancer.refuses("203.0.113.8"));
        fleet.hosts.forEach(SimulatedFleet.Host::kill);
        assertThat(start('c').refuses(CLIENT)).isTrue();
    }

    @Test
    void aBanHoldsWithinTwoSecondsAlthoughMessagesAreLost() throws Exception {
        Balancer a = start('a');
        Balancer b = start('b');
        network.lose(message -> fleet.millis() < 900);
        var unused = a.bans.ban(List.of(Network.parse(CLIENT)), HOUR, "test");
        fleet.run(0);
        Balancer joined = start('c');

        pass(PROMISED);

        assertThat(List.of(b, joined)).allMatch(balancer -> balancer.refuses(CLIENT));
    }

    @Test
    void aBanEndsByItselfAndIsForgotten() throws Exception {
        Balancer a = start('a');
        a.ban(CLIENT, HOUR);

        pass(Duration.ofHours(1));
        assertThat(a.refuses(CLIENT)).isTrue();
        pass(PROMISED);
        assertThat(a.refuses(CLIENT)).isFalse();
        assertThat(fleet.isIdleAfter(Duration.ofMinutes(11))).isTrue();
        assertThat(a.banned).isNull();
    }

    @Test
    void aPartitionHealsAndAnOldCopyUndoesNoUnban() throws Exception {
        fleet.hosts.get(0).skew = -1_000;
        Balancer slow = start('a');
        Balancer fast = start('b');
        pass(PROMISED);
        fast.ban(CLIENT, Optional.empty());
        network.partition(fast.id);
        fast.ban("203.0.113.9", Optional.empty());
        pass(PROMISED);

        assertThat(slow.unban(CLIENT).replication().message()).isEqualTo("provisional: saved on 1 of 2: lb-b is away");
        slow.unban("203.0.113.9");
        slow.ban("203.0.113.10", HOUR);
        pass(Duration.ofMinutes(30));
        network.partition();
        pass(PROMISED);

        assertThat(List.of(slow, fast))
                .allMatch(balancer -> !balancer.refuses(CLIENT)
                        && !balancer.refuses("203.0.113.9")
                        && balancer.refuses("203.0.113.10"));
    }

    @Test
    void aNewBanNeverShortensAnExistingOne() throws Exception {
        Balancer a = start('a');
        a.ban(CLIENT, Optional.empty());

        assertThat(a.ban(CLIENT, Optional.of(Duration.ofMinutes(1))).warnings())
                .singleElement()
                .asString()
                .contains("longer ban");
        pass(Duration.ofMinutes(2));

        assertThat(a.refuses(CLIENT)).isTrue();
    }

    @Test
    void theLaterOfTwoBansHoldsWhenAPartitionHeals() throws Exception {
        Balancer a = start('a');
        Balancer b = start('b');
        a.unban(CLIENT);
        network.partition(b.id);
        b.ban(CLIENT, HOUR);
        pass(PROMISED);
        a.ban(CLIENT, Optional.of(Duration.ofMinutes(1)));

        network.partition();
        pass(Duration.ofMinutes(2));

        assertThat(List.of(a, b)).noneMatch(balancer -> balancer.refuses(CLIENT));
    }

    @Test
    void aShorterBanAfterAnUnbanOutlastsTheOldCopyOfALongerOne() throws Exception {
        Balancer a = start('a');
        Balancer b = start('b');
        a.ban(CLIENT, Optional.empty());
        network.partition(b.id);
        a.unban(CLIENT);
        a.ban(CLIENT, Optional.of(Duration.ofMinutes(1)));

        pass(Duration.ofHours(1));
        network.partition();
        pass(PROMISED);

        assertThat(List.of(a, b)).noneMatch(balancer -> balancer.refuses(CLIENT));
    }

    @ParameterizedTest
    @CsvSource({"167, false", "169, true"})
    void anUnbanIsRememberedForAWeekAlthoughItsLoadBalancerNeverHadTheBan(int hours, boolean returns) {
        Balancer b = start('b');
        b.ban(CLIENT, Optional.empty());
        b.host.kill();
        Balancer a = start('a');
        a.unban(CLIENT);

        pass(Duration.ofHours(hours));
        start('b');
        pass(PROMISED);

        assertThat(a.refuses(CLIENT)).isEqualTo(returns);
    }

    @Test
    void aDiskThatFailsIsNamedAlsoWhenTheBanIsRepeated() throws Exception {
        Files.writeString(fleet.hosts.get(1).disk(), "no directory");
        Balancer a = start('a');
        Balancer b = start('b');

        for (Balancer asked : List.of(a, b, a)) {
            assertThat(asked.ban(CLIENT, HOUR).replication().message())
                    .startsWith("provisional: saved on 1 of 2: lb-b cannot save it");
        }
        assertThat(b.refuses(CLIENT)).isTrue();

        IntStream.range(0, 20).forEach(i -> b.ban("203.0.113." + i, HOUR));
        assertThat(b.host.process().files.problems())
                .filteredOn(problem -> problem.message().contains("bans may be lost"))
                .hasSize(1);
    }

    @Test
    @Tag(Part.SLOW)
    void aFullListRefusesMoreAndReachesANewLoadBalancerBeforeItIsReady() throws Exception {
        Balancer a = start('a');
        List<Network> all = IntStream.range(0, Bans.MAX_BANS)
                .mapToObj(i -> new Network(0x2001L << 48, i, 128))
                .toList();
        answer(a.bans.ban(all, HOUR, "test"));
        assertThatThrownBy(() -> a.ban(CLIENT, HOUR)).hasMessageContaining("limit of 10000 bans");
        assertThat(a.ban("2001::1", Optional.empty()).replication().on()).containsExactly("lb-a");
        AtomicInteger onItsWay = new AtomicInteger();
        network.tap(message -> {
            assertThat(onItsWay.addAndGet(message.text().length())).isLessThan(400_000);
            fleet.after(19, () -> onItsWay.addAndGet(-message.text().length()));
        });

        Balancer b = start('b');
        long joined = fleet.millis();
        while (!b.context.isCaughtUp()) {
            pass(Duration.ofMillis(10));
        }

        assertThat(b.bans.count(false)).isEqualTo(Bans.MAX_BANS);
        assertThat(Duration.ofMillis(fleet.millis() - joined)).isLessThan(PROMISED);
        assertThat(b.heapBytes).isLessThan(4_000_000);

        network.partition(b.id);
        a.unban("2001::2");

        network.partition();
        pass(PROMISED);
        assertThat(b.refuses("2001::2")).isFalse();
    }

    @Test
    void aLoadBalancerThatWasPausedLetsClientsWaitUntilItHasTheBansThatItMissed() throws Exception {
        Balancer a = start('a');
        Balancer b = start('b');
        pass(PROMISED);
        network.lose(message -> true);
        a.ban(CLIENT, HOUR);

        b.host.freeze(60_000);
        fleet.run(60_000);
        // The others need some time to take it back.
        pass(Duration.ofSeconds(4));
        assertThat(b.context.isCaughtUp()).isFalse();
        network.lose(message -> false);
        for (int step = 0; step < 200; step++) {
            pass(Duration.ofMillis(10));
            assertThat(b.context.isCaughtUp()).isEqualTo(b.refuses(CLIENT));
        }

        assertThat(b.refuses(CLIENT)).isTrue();
    }

    @Test
    void afterAPauseTheDigestsOfALoadBalancerThatHasMissedTheBanTooAreNotEnough() throws Exception {
        Balancer a = start('a');
        Balancer b = start('b');
        Balancer c = start('c');
        pass(PROMISED);
        network.lose(message -> message.from().equals(a.id));
        a.ban(CLIENT, HOUR);
        network.delay(Runnable::run);

        b.host.freeze(60_000);
        fleet.run(60_000);

        pass(Duration.ofSeconds(1));
        assertThat(b.context.isCaughtUp()).isFalse();

        network.lose(message -> false);
        pass(Duration.ofSeconds(1));
        assertThat(b.context.isCaughtUp()).isTrue();
        assertThat(b.refuses(CLIENT)).isTrue();
    }

    @Test
    void aLoadBalancerThatJoinsNeverMakesAnotherOneUnready() throws Exception {
        Balancer a = start('a');
        assertThat(a.context.isCaughtUp()).isTrue();
        pass(Duration.ofHours(1));

        start('b');

        for (int step = 0; step < 1_000; step++) {
            assertThat(a.context.isCaughtUp()).isTrue();
            pass(Duration.ofMillis(10));
        }
    }

    @Test
    void aLoadBalancerThatNobodyAnswersServesWhatItHas() throws Exception {
        network.lose(message -> true);
        Balancer silent = start('a');
        silent.ban(CLIENT, HOUR);
        Balancer b = start('b');
        assertThat(b.context.isCaughtUp()).isFalse();

        pass(Duration.ofSeconds(4));
        assertThat(b.context.isCaughtUp()).isTrue();
        network.lose(message -> false);
        pass(BanStore.DEFINITION.interval().multipliedBy(2));
        assertThat(b.refuses(CLIENT)).isTrue();
    }

    @Test
    void anOperatorLearnsWhereAChangeHasNoEffectOrMayLockOutEverybody() throws Exception {
        Balancer a = start('a');

        assertThatThrownBy(() -> a.ban("198.51.100.1", HOUR))
                .hasMessageContaining("trusted-proxies, which cannot be banned");
        assertThatThrownBy(() -> a.ban("192.0.2.97", HOUR))
                .hasMessageContaining("load balancer, which cannot be banned");
        assertThat(a.ban("192.0.2.0/24", HOUR).warnings())
                .singleElement()
                .asString()
                .contains("load balancer");
        assertThat(a.refuses("192.0.2.97")).isFalse();
        assertThat(a.ban("172.17.0.1", HOUR).warnings())
                .singleElement()
                .asString()
                .contains("locks out");
        assertThat(a.unban("192.0.2.1").warnings())
                .containsExactly("192.0.2.1 is still banned as part of 192.0.2.0/24");
        assertThat(a.unban(CLIENT).warnings()).containsExactly(CLIENT + " is not in the list of bans");
    }

    @Test
    void failedLoginsBanTheNetworkOfAClientEverywhereAndAnUnbanGivesItANewStart() throws Exception {
        Balancer a = start('a');
        Balancer b = start('b');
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
        Balancer a = start('a');
        a.ban(CLIENT, HOUR);
        a.fail(CLIENT, 3);
        a.fail("203.0.113.8", 3);
        assertThat(a.bans.count(true)).isEqualTo(2);

        pass(Duration.ofMinutes(14));
        assertThat(a.refuses("203.0.113.8")).isTrue();
        pass(Duration.ofMinutes(2));

        assertThat(a.refuses(CLIENT)).isTrue();
        assertThat(a.refuses("203.0.113.8")).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"190, true", "200, false"})
    void ofThreeFailedLoginsInTenMinutesOneIsForgottenEvery200Seconds(int seconds, boolean banned) {
        Balancer a = start('a');
        a.fail(CLIENT, 2);

        pass(Duration.ofSeconds(seconds));
        a.fail(CLIENT, 1);

        assertThat(a.refuses(CLIENT)).isEqualTo(banned);
    }

    @ParameterizedTest
    @ValueSource(strings = {"198.51.100.1", "127.0.0.1", "172.17.0.1", "0.0.0.0", "192.0.2.97"})
    void failedLoginsNeverBanAnAddressThatStandsForManyClients(String client) throws Exception {
        Balancer a = start('a');

        a.fail(client, 10);

        assertThat(a.bans.count(true)).isZero();
    }

    @Test
    void failedLoginsBanNobodyByDefault() throws Exception {
        settings = "";
        Balancer a = start('a');

        a.fail(CLIENT, 1_000);

        assertThat(a.banned).isNull();
    }

    @Test
    @Tag(Part.SLOW)
    void neitherAutomaticBansNorUnbansPushOutTheBansOfOperators() {
        Balancer a = start('a');
        a.ban(CLIENT, HOUR);
        List<Network> many = IntStream.range(0, Bans.MAX_BANS + 500)
                .mapToObj(i -> new Network(0x2001L << 48 | i, 0, 64))
                .toList();

        answer(a.bans.unban(many, "test"));
        for (Network network : many) {
            IntStream.range(0, 3)
                    .forEach(i -> a.bans.countFailedLogin(network.range().network()));
            fleet.run(1);
        }
        pass(PROMISED);

        assertThat(a.refuses(CLIENT)).isTrue();
        assertThat(a.bans.count(true)).isEqualTo(Bans.MAX_BANS);
        assertThat(a.heapBytes).isLessThan(4_001_000);
    }
}
