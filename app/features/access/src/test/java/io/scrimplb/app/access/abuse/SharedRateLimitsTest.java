package io.scrimplb.app.access.abuse;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.peers.SimulatedNetwork.Message;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.SecretException;
import io.scrimplb.proxy.filter.ClientRates;
import io.scrimplb.proxy.filter.RateLimit;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.testing.Part;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Three load balancers in simulated time. Messages take 1 to 30 ms. */
class SharedRateLimitsTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final byte[] KEY = "secret-api-key".getBytes(StandardCharsets.US_ASCII);
    private static final InetAddress CLIENT = IpLiteral.parse("203.0.113.7").orElseThrow();

    /** It decides which clients share a place in the tables, so it is the same in each run. */
    private static ClusterSecret secret;

    private final ManualWorker time = new ManualWorker();
    private final SimulatedNetwork network = new SimulatedNetwork();
    private final SplittableRandom random = new SplittableRandom(1);
    private final List<Message> sent = new ArrayList<>();
    private final List<Balancer> fleet = new ArrayList<>();

    /** After the tables were made. */
    private final long origin = System.nanoTime() + TimeUnit.HOURS.toNanos(1);

    private final class Balancer {
        final ClientRates rates = new ClientRates();
        final List<RateLimit> limits;

        Balancer(String id, Worker worker, RateLimitSpec... specs) {
            Peers peers = new Peers();
            new SharedRateLimits(rates, Optional.of(secret), peers, worker, () -> now()).open(new FeatureContext());
            limits = Stream.of(specs).map(spec -> rates.newLimit("app", spec)).toList();
            rates.use(limits);
            network.join(id, peers);
        }

        boolean passes() {
            return limits.get(0).take(client(), now()) == 0;
        }

        long client() {
            return byHeader
                    ? limits.get(0).client(KEY, 0, KEY.length)
                    : limits.get(0).client(CLIENT);
        }
    }

    private boolean byHeader;
    private Runnable eachStep = () -> {};

    @BeforeAll
    static void stretchPassphrase() throws SecretException {
        secret = ClusterSecret.parse("only for tests: 7f3k9q2m8x", true);
    }

    private long now() {
        return origin + time.nanoTime();
    }

    private void start(RateLimitSpec... specs) {
        network.tap(sent::add);
        network.delay(message -> time.after(Duration.ofMillis(random.nextInt(1, 31)), message));
        for (String id : List.of("a", "b", "c")) {
            fleet.add(new Balancer(id, time, specs));
            time.advance(Duration.ofMillis(37));
        }
    }

    /** Sends so many requests a second to each load balancer, at random times. Returns how many of them passed, and how many did not. */
    private int[] send(int seconds, double... perSecond) {
        int[] counts = new int[2];
        for (int millis = 0; millis < seconds * 1000; millis++) {
            time.advance(Duration.ofMillis(1));
            eachStep.run();
            for (int i = 0; i < perSecond.length; i++) {
                for (double due = perSecond[i] / 1000; due > random.nextDouble(); due--) {
                    counts[fleet.get(i).passes() ? 0 : 1]++;
                }
            }
        }
        return counts;
    }

    @ParameterizedTest
    @CsvSource({
        "5000,1,5000,2,false",
        "1000,1,50,2,true",
        "100,1,100,2,true",
        "20,1,5,5,false",
        "120,60,20,15,false",
        "10,60,10,120,true",
        "10,60,3,120,false"
    })
    @Tag(Part.SCENARIOS)
    void theSumIsWithinAFifthOfTheLimitFiveSecondsAfterEachShift(
            int requests, int per, int burst, int measured, boolean header) {
        byHeader = header;
        start(new RateLimitSpec(requests, Duration.ofSeconds(per), burst, header ? "X-Api-Key" : ""));
        double rate = (double) requests / per;
        double[][] shifts = {{4, 0, 0}, {4, 4, 4}, {0, 0, 4}, {0.2, 5, 0.2}, {1, 1, 1}, {10, 10, 10}, {2, 2, 0}};
        // The first burst is not a part of the rate.
        send(per, 4 * rate);

        for (double[] shift : shifts) {
            double[] offered = Arrays.stream(shift).map(part -> part * rate).toArray();
            send(5, offered);
            double share = send(measured, offered)[0] / (rate * measured);

            assertThat(share).as(Arrays.toString(shift)).isBetween(0.8, 1.2);
        }
    }

    @Test
    void aClientThatFloodsAllLoadBalancersPaysForWhatPassedBeforeTheirReports() {
        start(new RateLimitSpec(10, Duration.ofMinutes(1)));

        assertThat(send(300, 300, 300, 300)[0]).as("the burst and five minutes").isBetween(57, 63);
    }

    @ParameterizedTest
    @CsvSource({"1000,20", "100,100"})
    void aClientBelowItsLimitIsNotRefused(int requests, int burst) {
        start(new RateLimitSpec(requests, SECOND, burst, ""));

        assertThat(send(10, requests * 0.25, requests * 0.25, requests * 0.25)[1])
                .isZero();
    }

    @Test
    void aSmallBurstStillHoldsAtEachLoadBalancer() {
        start(new RateLimitSpec(1000, SECOND, 2, ""));

        assertThat(IntStream.range(0, 100).filter(i -> fleet.get(0).passes())).hasSize(2);
    }

    @Test
    void eachSideOfAPartitionHasTheFullLimitAndNobodyPaysForItAfterwards() {
        start(new RateLimitSpec(100, SECOND));
        network.partition("c");
        send(5, 300, 300, 300);

        assertThat(send(4, 300, 300, 300)[0]).isBetween(720, 880);
        network.partition();
        send(1, 300, 300, 300);
        assertThat(send(4, 300, 300, 300)[0]).isBetween(320, 480);
    }

    @Test
    void reportsThatHavePiledUpLockNobodyOutForLong() {
        start(new RateLimitSpec(100, SECOND));
        List<Runnable> late = new ArrayList<>();
        network.delay(late::add);
        send(30, 300, 300, 300);

        network.delay(Runnable::run);
        late.forEach(Runnable::run);
        send(5, 300, 300, 300);

        assertThat(send(4, 300, 300, 300)[0]).isBetween(320, 480);
    }

    @Test
    @Tag(Part.FLOODS)
    void aFloodOfClientsNeitherHidesAGreedyOneNorMakesMessagesLarger() {
        start(new RateLimitSpec(100, SECOND), new RateLimitSpec(1000, SECOND));
        eachStep = () -> fleet.forEach(balancer ->
                random.longs(20).forEach(client -> balancer.limits.get(1).take(client, now())));
        send(2, 300, 300, 300);
        sent.clear();

        assertThat(send(2, 300, 300, 300)[0]).isBetween(160, 240);
        assertThat(sent)
                .hasSizeLessThanOrEqualTo(2 * 10 * 3 * 2)
                .allMatch(message -> message.text().length() < 28_000);
    }

    @Test
    void aMessageShowsNoKeyAndItsHashDependsOnTheSecret() {
        byHeader = true;
        RateLimitSpec spec = new RateLimitSpec(100, SECOND, 100, "X-Api-Key");
        start(spec);
        send(1, 50);
        ClientRates stranger = new ClientRates();
        new SharedRateLimits(stranger, Optional.empty(), new Peers(), time, this::now).close();

        assertThat(sent)
                .isNotEmpty()
                .noneMatch(
                        message -> new String(Base64.getDecoder().decode(message.text()), StandardCharsets.ISO_8859_1)
                                .contains("secret"));
        assertThat(stranger.newLimit("app", spec).client(KEY, 0, KEY.length))
                .isNotEqualTo(fleet.get(0).client());
    }

    @Test
    void nothingIsPlannedWithoutALimitOrWithoutAnotherLoadBalancer() {
        ManualWorker worker = new ManualWorker();
        Balancer balancer = new Balancer("a", worker, new RateLimitSpec(1, SECOND));
        assertThat(worker.isIdleAfter(SECOND)).isTrue();

        network.join("b", new Peers());
        assertThat(worker.isIdleAfter(SECOND)).isFalse();
        balancer.rates.use(List.of());
        assertThat(worker.isIdleAfter(SECOND)).isTrue();
        balancer.rates.use(balancer.limits);
        assertThat(worker.isIdleAfter(SECOND)).isFalse();
        network.leave("b");
        assertThat(worker.isIdleAfter(SECOND)).isTrue();
    }
}
