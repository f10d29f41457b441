package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.ProtocolVersions;
import io.scrimplb.seed.Seed;
import io.scrimplb.testing.CapturedLog;
import io.scrimplb.testing.RefusingAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A backend whose seeds lead nowhere. */
class WrongSeedTest extends ClusterTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(4);

    @Test
    void eachSeedsProblemIsLoggedOnceAndTheWorkingSeedIsUsed() throws Exception {
        int free = RefusingAddress.portForLater();
        Node other = start(spec("other", Role.LOAD_BALANCER, "other", LOOPBACK, 0, 0));
        InetSocketAddress stranger = other.membership().view().self().address();
        seeds.publish(new Seed("lb.invalid", 9999, null));
        seeds.publish(new InetSocketAddress(LOOPBACK, free));
        seeds.publish(stranger);
        CapturedLog log = new CapturedLog();
        Node backend;
        try (log) {
            backend = backend("web-1");
            seeds.publish(backend.membership());
            // Only the other cluster is reported at once.
            await().until(() -> backend.told().troubles.size() == 1);
            clock.advance(GRACE_PERIOD);
            await().until(() -> backend.told().troubles.size() == 4);
        }

        assertThat(backend.told().troubles)
                .satisfiesExactlyInAnyOrder(
                        line -> assertThat(line).contains("seed lb.invalid:9999: the host name cannot be resolved"),
                        line -> assertThat(line).contains("seed 127.0.0.1:" + free + ": connection refused"),
                        line -> assertThat(line)
                                .contains("the cluster 'test' was not found at the seed 127.0.0.1:" + stranger.getPort()
                                        + ": the cluster there is called 'other'"),
                        line -> assertThat(line).contains("belongs to this backend itself"))
                .allSatisfy(line -> assertThat(line).doesNotContain("\n"));
        assertThat(log.lines("WARN SeedDiagnosis - the cluster 'test'")).hasSize(4);
        assertThat(log.lines("looking for a load balancer at lb.invalid:9999, 127.0.0.1:" + free))
                .isNotEmpty();
        assertThat(log.lines("the provider lists no addresses yet")).isEmpty();

        Node lb = start(spec(Role.LOAD_BALANCER, "lb"), null, ProtocolVersions.OWN, new TestSeeds());
        seeds.publish(lb.membership());
        awaitMembers(2, lb, backend);
        int port = lb.membership().network().advertised().getPort();
        assertThat(backend.told().troubles)
                // The grace period is over, so the new seed is reported if its handshake outlasts a search.
                .filteredOn(line -> !line.contains(":" + port + ": no answer"))
                .hasSize(4);
    }

    @Test
    void aMemberThatReachesItselfThroughAnotherAddressReportsNoRefusal() throws Exception {
        seeds.publish(new Seed("lb.invalid", 9999, null));
        Node backend = backend("web-1");
        passTimeUntilAProblemIsReported(backend);
        try (Relay nat = new Relay(backend.membership().view().self().address(), Relay::asItIs)) {
            seeds.publish(nat.address());
            await().until(() ->
                    backend.told().troubles.stream().anyMatch(line -> line.contains("belongs to this backend itself")));

            assertThat(backend.membership().stats().refusedConnections()).isZero();
        }
    }

    @Test
    void seedsWithTheSameProblemAreLoggedInOneLine() throws Exception {
        seeds.publish(new Seed("one.invalid", 9999, null));
        seeds.publish(new Seed("two.invalid", 9999, null));
        Node backend = backend("web-1");

        passTimeUntilAProblemIsReported(backend);
        assertThat(backend.told().troubles)
                .singleElement()
                .asString()
                .contains(
                        "not found at the seeds one.invalid:9999, two.invalid:9999: the host name cannot be resolved");
    }

    @Test
    void corruptSeedObjectIsReportedOnceByABackend() throws Exception {
        seeds.corrupt = true;
        seeds.writable = true;
        Node backend = backend("web-1");

        await().until(() -> !backend.told().troubles.isEmpty());

        assertThat(backend.told().troubles)
                .containsExactly("the seeds cannot be read, trying again: memory holds no seed object");
    }

    @Test
    void corruptSeedObjectIsNotReportedByALoadBalancerThatOverwritesIt() throws Exception {
        seeds.corrupt = true;
        seeds.writable = true;
        CapturedLog log = new CapturedLog();
        Node lb;
        try (log) {
            lb = start(spec(Role.LOAD_BALANCER, "lb"));
        }

        assertThat(log.lines("WARN")).isEmpty();
        await().during(Duration.ofMillis(100)).until(() -> lb.told().troubles.isEmpty());
    }

    @Test
    void corruptSeedObjectIsReportedByALoadBalancerThatDoesNotPublish() throws Exception {
        seeds.corrupt = true;
        Node lb = start(spec(Role.LOAD_BALANCER, "lb"));

        await().until(() -> lb.told().troubles.size() == 1);
    }

    @Test
    void errorInASeedProviderDoesNotStopTheReader() throws Exception {
        seeds.error = new NoClassDefFoundError("no/such/Signer");
        Node backend = backend("web-1");
        await().untilAsserted(() -> assertThat(backend.told().troubles)
                .singleElement()
                .asString()
                .contains("failed unexpectedly", "no/such/Signer"));

        seeds.error = null;

        Node lb = loadBalancer("lb");
        awaitMembers(2, lb, backend);
    }

    /** The grace period begins with the first failed search, which a test cannot see. */
    private void passTimeUntilAProblemIsReported(Node node) {
        await().until(() -> {
            clock.advance(GRACE_PERIOD);
            return !node.told().troubles.isEmpty();
        });
    }
}
