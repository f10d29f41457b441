package io.scrimplb.app.routing.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.routing.lease.SimulatedBalancers.Balancer;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.testing.TestSize;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Leases on load balancers that lose messages, restart, and have different clocks. */
class LeaseSharingTest {
    private static final Duration LENGTH = Duration.ofSeconds(150);
    private static final LeasedEndpoint BLOG = SimulatedBalancers.application("blog", "10.0.0.7");

    static IntStream seeds() {
        return IntStream.range(0, TestSize.of(4, 40));
    }

    /** One message in ten is lost, and each load balancer is now and then down for up to three minutes. */
    @ParameterizedTest
    @MethodSource("seeds")
    void anApplicationThatIsAnnouncedEveryMinuteIsServedAllTheTime(int seed) {
        Random random = new Random(seed);
        SimulatedBalancers fleet = new SimulatedBalancers(random, 2, 0.1);
        List<String> gaps = new ArrayList<>();
        fleet.balancers.get(0).announce(BLOG, LENGTH);
        fleet.pass(Duration.ofSeconds(60));
        for (int minute = 1; minute <= 60; minute++) {
            Balancer asked = fleet.balancers.get(random.nextInt(2));
            Balancer other = fleet.balancers.get(asked == fleet.balancers.get(0) ? 1 : 0);
            (asked.isRunning() ? asked : other).announce(BLOG, LENGTH);
            if (random.nextInt(8) == 0 && asked.isRunning() && other.isRunning()) {
                asked.restart(Duration.ofSeconds(random.nextInt(180)));
            }
            for (int second = 0; second < 60; second += 5) {
                fleet.pass(Duration.ofSeconds(5));
                for (Balancer one : fleet.balancers) {
                    if (one.isRunning() && !one.served.contains(BLOG.id())) {
                        gaps.add(one.id + " at " + minute + ":" + second);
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
        SimulatedBalancers fleet = new SimulatedBalancers(random, 3, 0.5);
        for (int step = 0; step < 100; step++) {
            LeasedEndpoint application =
                    SimulatedBalancers.application("app" + random.nextInt(20), "10.0.0." + random.nextInt(3));
            Balancer asked = fleet.balancers.get(random.nextInt(3));
            if (random.nextInt(3) == 0) {
                asked.end(application.id());
            } else {
                asked.announce(application, Duration.ofHours(1));
            }
            fleet.pass(Duration.ofMillis(random.nextInt(2_000)));
        }
        fleet.pass(Duration.ofMinutes(10));

        Balancer first = fleet.balancers.get(0);
        assertThat(first.served).as("seed %s", seed).isNotEmpty();
        for (Balancer other : fleet.balancers) {
            assertThat(other.served).as("seed %s", seed).isEqualTo(first.served);
            assertThat(other.digest()).as("seed %s", seed).isEqualTo(first.digest());
        }
    }

    @Test
    void anApplicationIsOutWithinItsLeaseOnAllLoadBalancers() {
        SimulatedBalancers fleet = new SimulatedBalancers(new Random(1), 2, 0);
        fleet.balancers.get(0).announce(BLOG, Duration.ofSeconds(30));

        fleet.pass(Duration.ofSeconds(29));
        assertThat(fleet.balancers).allSatisfy(one -> assertThat(one.served).containsExactly(BLOG.id()));

        fleet.pass(Duration.ofMillis(1_300));
        assertThat(fleet.balancers).allSatisfy(one -> assertThat(one.served).isEmpty());
        fleet.pass(Duration.ofMinutes(1));
        assertThat(fleet.balancers).allSatisfy(one -> assertThat(one.ends).isOne());
    }

    @Test
    void aLoadBalancerThatWasAwayDoesNotBringBackWhatWasRemoved() {
        SimulatedBalancers fleet = new SimulatedBalancers(new Random(1), 2, 0);
        fleet.balancers.get(0).announce(BLOG, Duration.ofMinutes(10));
        fleet.pass(Duration.ofSeconds(1));

        fleet.balancers.get(1).restart(Duration.ofSeconds(30));
        fleet.balancers.get(0).end(BLOG.id());
        fleet.pass(Duration.ofSeconds(32));

        assertThat(fleet.balancers).allSatisfy(one -> assertThat(one.served).isEmpty());
        assertThat(fleet.balancers.get(1).isRunning()).isTrue();
    }
}
