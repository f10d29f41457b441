package io.scrimplb.app.routing.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.SimulatedFleet;
import io.scrimplb.app.platform.peers.TableSimulation;
import io.scrimplb.app.platform.process.state.ClusterMark;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Leases on load balancers that lose messages, restart, and have different clocks. */
@Tag(Part.SLOW)
class LeaseHistoryTest {
    private static final Duration LENGTH = Duration.ofSeconds(150);

    private static final long HEAP_BYTES = 2 << 20;

    private static final LeasedEndpoint BLOG = application("blog", "10.0.0.7");

    private final List<Balancer> balancers = new ArrayList<>();
    private SimulatedFleet fleet;

    private void start(Random random, int size, double loss) {
        fleet = new SimulatedFleet(
                random.nextLong(),
                size,
                process -> balancers.get(fleet.hosts.indexOf(process.host)).open(process));
        fleet.loss = loss;
        fleet.network.delayViews((id, view) -> view.run());
        fleet.network.delay(arrival -> fleet.after(random.nextInt(200), arrival));
        for (SimulatedFleet.Host host : fleet.hosts) {
            balancers.add(new Balancer());
            host.skew = random.nextInt(200);
            host.address = "192.0.2." + balancers.size();
            host.start();
        }
    }

    private void pass(Duration time) {
        fleet.run(time.toMillis());
    }

    private static LeasedEndpoint application(String name, String address) {
        InetAddress at = IpLiteral.parse(address).orElseThrow();
        return new LeasedEndpoint(
                LeasedEndpoint.id(name, at, 8081, Claims.UNLIMITED),
                at,
                Application.named(name).withDomains(List.of(name + ".test")).withPort(8081),
                new MemberFacts(Claims.UNLIMITED, Optional.of(at)));
    }

    /** The leases of one host, across restarts. */
    private final class Balancer implements LeaseTable.Changes {
        final Set<String> served = new TreeSet<>();
        int ends;
        SimulatedFleet.Host host;
        LeaseTable table;

        void open(SimulatedFleet.Process process) {
            served.clear();
            host = process.host;
            table = new LeaseTable(
                    process.files,
                    new ClusterMark("one", "0000", "0000"),
                    process.peers,
                    process.roster,
                    () -> process.member().address().getAddress(),
                    process.worker(),
                    HEAP_BYTES);
            table.open(this);
        }

        CompletableFuture<Replication> announce(LeasedEndpoint endpoint, Duration length) {
            try {
                return table.put(table.grant(endpoint, length, "cron"), Duration.ofMillis(500));
            } catch (LeaseException e) {
                return CompletableFuture.failedFuture(e);
            }
        }

        void end(String id) {
            var unused = table.end(List.of(id), Duration.ofMillis(500));
        }

        void restart(Duration downtime) {

            fleet.run(0);
            host.kill();
            fleet.after(downtime.toMillis(), host::start);
        }

        boolean isRunning() {
            return host.responds();
        }

        List<Long> stamps() {
            return table.leases().stream().map(Lease::stampMillis).toList();
        }

        @Override
        public void leased(Lease lease) {
            served.add(lease.id());
        }

        @Override
        public void ended(String id) {
            served.remove(id);
            ends++;
        }
    }

    @Test
    void theFirstLeaseIsOfferedIfItsWriteWasLost() {
        start(new Random(1), 2, 0);
        pass(Duration.ofMinutes(1));
        fleet.loss = 1;
        var unused = balancers.get(0).announce(BLOG, LENGTH);
        pass(Duration.ofSeconds(1));

        fleet.loss = 0;
        pass(Duration.ofSeconds(11));

        assertThat(balancers.get(1).served).containsExactly(BLOG.id());
    }

    @Test
    void leasesSurviveFaults() {
        IntFunction<LeasedEndpoint> endpoints = number -> application("app" + number, "10.0.0.7");
        TableSimulation.of((process, context) -> {
                    Balancer balancer = new Balancer();
                    balancer.open(process);
                    return new TableSimulation.Replica(
                            number -> {
                                if (number % 2 == 0) {
                                    balancer.announce(BLOG, LeaseService.MAX_LENGTH);
                                } else {
                                    balancer.end(BLOG.id());
                                }
                                return balancer.announce(endpoints.apply(number), LeaseService.MAX_LENGTH);
                            },
                            number -> balancer.served.contains(
                                    endpoints.apply(number).id()),
                            () -> List.of(balancer.served, balancer.stamps()));
                })
                .withoutReadiness()
                .run();
    }

    @Test
    void aTombstoneIsForgottenEvenIfAnotherLoadBalancerFetchedItLater() {
        start(new Random(1), 2, 0);
        balancers.get(1).restart(Duration.ofHours(1));
        balancers.get(0).end(BLOG.id());

        pass(Duration.ofHours(2).minusMinutes(1));
        assertThat(balancers)
                .allSatisfy(balancer -> assertThat(file(balancer)).content().contains(BLOG.id()));
        pass(Duration.ofMinutes(2));
        assertThat(balancers).allSatisfy(balancer -> assertThat(file(balancer)).isEmptyFile());
    }

    @ParameterizedTest
    @CsvSource({"59, true", "61, false"})
    void aSavedLeaseIsRestoredForAnHourAfterItsEnd(int minutes, boolean restored) {
        start(new Random(1), 1, 0);
        Balancer balancer = balancers.get(0);
        balancer.announce(BLOG, LENGTH);
        Duration downtime = LENGTH.plusMinutes(minutes);

        balancer.restart(downtime);
        pass(downtime.plusSeconds(1));

        assertThat(balancer.served.contains(BLOG.id())).isEqualTo(restored);
    }

    @Test
    void theLeasesOfARevokedTokenEndAndAreNotFetchedAgain() {
        start(new Random(1), 2, 0);
        balancers.get(0).announce(BLOG, LENGTH);
        pass(Duration.ofSeconds(1));

        balancers.get(1).table.admitOnly(facts -> false);
        pass(Duration.ofMinutes(1));

        assertThat(balancers.get(0).served).containsExactly(BLOG.id());
        assertThat(balancers.get(1).served).isEmpty();
    }

    private static Path file(Balancer balancer) {
        return balancer.host.process().files.path("leases.jsonl");
    }

    @Test
    void aRenewalNeitherWritesTheFileAtOnceNorMakesTheDefinitionNewer() throws IOException {
        start(new Random(1), 1, 0);
        Balancer balancer = balancers.get(0);
        balancer.announce(BLOG, LENGTH);
        pass(Duration.ofSeconds(1));
        String saved = Files.readString(file(balancer));
        long defined =
                balancer.table.find(BLOG.id()).endpoint().application().origin().timeMillis();

        var renewal = balancer.announce(BLOG, LENGTH);
        pass(Duration.ofSeconds(1));

        assertThat(renewal.getNow(null).message()).isEqualTo("saved");
        assertThat(file(balancer)).hasContent(saved);
        assertThat(balancer.table
                        .find(BLOG.id())
                        .endpoint()
                        .application()
                        .origin()
                        .timeMillis())
                .isEqualTo(defined)
                .isPositive();

        pass(Duration.ofSeconds(13));
        assertThat(file(balancer)).hasContent(saved);
        pass(Duration.ofSeconds(2));
        assertThat(file(balancer)).content().isNotEqualTo(saved);
    }

    @Test
    void aLoopbackAddressRefersToTheMachineThatGrantedTheLease() {
        start(new Random(1), 2, 0);
        balancers.get(0).announce(application("blog", "127.0.0.1"), LENGTH);
        pass(Duration.ofSeconds(1));

        assertThat(balancers)
                .flatMap(balancer -> balancer.table.leases())
                .map(lease -> lease.endpoint().address().getHostAddress())
                .containsExactly("127.0.0.1", "192.0.2.1");
    }

    @Test
    void aFullTableRefusesNewLeasesButRenewsTheOthers() {
        start(new Random(1), 1, 0);
        Balancer balancer = balancers.get(0);
        balancer.announce(BLOG, LENGTH);
        IntStream.range(0, 1_000).forEach(number -> balancer.announce(application("app" + number, "10.0.0.7"), LENGTH));

        assertThat(balancer.served).hasSizeBetween(50, 500);
        assertThat(balancer.announce(BLOG, LENGTH)).isNotCompletedExceptionally();
    }

    static IntStream seeds() {
        return IntStream.range(0, TestSize.of(4, 40));
    }

    /** One message in ten is lost, and each load balancer is now and then down for up to three minutes. */
    @ParameterizedTest
    @MethodSource("seeds")
    void anApplicationThatIsAnnouncedEveryMinuteIsServedAllTheTime(int seed) {
        Random random = new Random(seed);
        start(random, 2, 0.1);
        List<String> gaps = new ArrayList<>();
        balancers.get(0).announce(BLOG, LENGTH);
        pass(Duration.ofSeconds(60));
        for (int minute = 1; minute <= 60; minute++) {
            Balancer asked = balancers.get(random.nextInt(2));
            Balancer other = balancers.get(asked == balancers.get(0) ? 1 : 0);
            (asked.isRunning() ? asked : other).announce(BLOG, LENGTH);
            if (random.nextInt(8) == 0 && asked.isRunning() && other.isRunning()) {
                asked.restart(Duration.ofSeconds(random.nextInt(180)));
            }
            for (int second = 0; second < 60; second += 5) {
                pass(Duration.ofSeconds(5));
                for (Balancer balancer : balancers) {
                    if (balancer.isRunning() && !balancer.served.contains(BLOG.id())) {
                        gaps.add(balancer.host.name + " at " + minute + ":" + second);
                    }
                }
            }
        }
        assertThat(gaps).as("seed %s", seed).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void allLoadBalancersAgreeAfterTheLastChangeWhateverWasLost(int seed) {
        Random random = new Random(seed);
        start(random, 3, 0.5);
        for (int step = 0; step < 100; step++) {
            LeasedEndpoint application = application("app" + random.nextInt(20), "10.0.0." + random.nextInt(3));
            Balancer asked = balancers.get(random.nextInt(3));
            if (random.nextInt(3) == 0) {
                asked.end(application.id());
            } else {
                asked.announce(application, Duration.ofHours(1));
            }
            pass(Duration.ofMillis(random.nextInt(2_000)));
        }
        pass(Duration.ofMinutes(10));

        Balancer first = balancers.get(0);
        assertThat(first.served).as("seed %s", seed).isNotEmpty();
        for (Balancer other : balancers) {
            assertThat(other.served).as("seed %s", seed).isEqualTo(first.served);
            assertThat(other.stamps()).as("seed %s", seed).isEqualTo(first.stamps());
        }
    }

    @Test
    void anApplicationIsOutWithinItsLeaseOnAllLoadBalancers() {
        start(new Random(1), 2, 0);
        balancers.get(0).announce(BLOG, Duration.ofSeconds(30));

        pass(Duration.ofSeconds(29));
        assertThat(balancers).allSatisfy(balancer -> assertThat(balancer.served).containsExactly(BLOG.id()));

        pass(Duration.ofMillis(1_300));
        assertThat(balancers).allSatisfy(balancer -> assertThat(balancer.served).isEmpty());
        pass(Duration.ofMinutes(1));
        assertThat(balancers).allSatisfy(balancer -> assertThat(balancer.ends).isOne());
    }

    @Test
    void aLoadBalancerThatWasAwayDoesNotBringBackWhatWasRemoved() {
        start(new Random(1), 2, 0);
        balancers.get(0).announce(BLOG, Duration.ofMinutes(10));
        pass(Duration.ofSeconds(1));

        balancers.get(1).restart(Duration.ofSeconds(30));
        balancers.get(0).end(BLOG.id());
        pass(Duration.ofSeconds(32));

        assertThat(balancers).allSatisfy(balancer -> assertThat(balancer.served).isEmpty());
        assertThat(balancers.get(1).isRunning()).isTrue();
    }
}
