package io.scrimplb.app.acme.order;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Rosters;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.StateDirectory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which orders are started and stopped, with a clock set by the test. */
class CertificateOrdersTest {
    private static final String HOST = "shop.example.com";

    @TempDir
    Path directory;

    private final List<Thread> orderThreads = new CopyOnWriteArrayList<>();
    private final AcmeWorkers workers = new AcmeWorkers(
            name -> {
                Worker worker = Worker.named(name);
                if (name.equals("acme-order")) {
                    orderThreads.add(worker.submit(Thread::currentThread).join());
                }
                return worker;
            },
            PATIENCE);
    private volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private AcmeState state;
    private boolean checks;

    @AfterEach
    void end() {
        workers.close(() -> {}, () -> {});
    }

    @Test
    void anOrderEndsIfTheAuthorityStopsAnswering() throws Exception {
        try (SilentAuthority authority = new SilentAuthority()) {
            CertificateOrders orders = orders(AcmeConfig.Challenge.AUTO, authority.directory(), HOST);
            tick(orders);
            authority.awaitCalls(1);

            now = now.plus(AcmeOrder.LONGEST).plusSeconds(1);
            tick(orders);

            assertThat(state.ledger().host(HOST).reason()).contains("did not finish within");
            await().until(() -> orderThreads.stream().noneMatch(Thread::isAlive));
            now = state.ledger().nextAttempt(HOST, now);
            tick(orders);
            authority.awaitCalls(2);
        }
    }

    @Test
    void aHostAndItsWildcardAreOrderedOneAfterTheOtherWithDns() throws Exception {
        try (SilentAuthority authority = new SilentAuthority()) {
            tick(orders(AcmeConfig.Challenge.DNS_01, authority.directory(), HOST, "*." + HOST, "b.example.com"));
            assertThat(orderThreads).hasSize(2);
            tick(orders(AcmeConfig.Challenge.AUTO, authority.directory(), HOST, "*." + HOST, "b.example.com"));
            assertThat(orderThreads).hasSize(2 + 3);
        }
    }

    @Test
    void ordersAgainstANegativeCheckThatHangDelayNoOtherName() throws Exception {
        try (SilentAuthority authority = new SilentAuthority()) {
            checks = true;
            CertificateOrders orders = orders(AcmeConfig.Challenge.TLS_ALPN_01, authority.directory());
            SampleAuthority signer = new SampleAuthority();
            TreeSet<String> hosts = new TreeSet<>();
            for (int i = 0; i < CertificateOrders.AT_ONCE; i++) {
                hosts.add("wrong" + i + ".example.com");
                state.add(signer.issue(hosts.last(), now.minus(Duration.ofDays(89)), now.plusSeconds(60)));
            }
            hosts.add(HOST);
            state.setWanted(new WantedCertificates(hosts, new TreeMap<>()));

            await().until(() -> {
                tick(orders);
                return orderThreads.size() == hosts.size();
            });
        }
    }

    @Test
    void anUnknownAddressOnlyDelaysAnOrder() throws Exception {
        try (SilentAuthority authority = new SilentAuthority()) {
            checks = true;
            CertificateOrders orders = orders(AcmeConfig.Challenge.TLS_ALPN_01, authority.directory(), "localhost");
            tick(orders);
            await().until(() -> reason("localhost").contains("not one of the load balancers"));

            now = now.plusSeconds(600);
            tick(orders);

            authority.awaitCalls(1);
        }
    }

    @Test
    void ourOwnChecksDoNotPreventTheRenewalOfACertificateNearItsEnd() throws Exception {
        try (SilentAuthority authority = new SilentAuthority()) {
            checks = true;
            CertificateOrders orders = orders(AcmeConfig.Challenge.AUTO, authority.directory(), HOST);
            state.add(new SampleAuthority().issue(HOST, now.minus(Duration.ofDays(70)), now.plus(Duration.ofDays(20))));
            tick(orders);
            await().until(() -> reason(HOST).contains("has no address in DNS"));

            now = now.plus(Duration.ofDays(6));
            tick(orders);

            authority.awaitCalls(1);
        }
    }

    /** Resolves only {@code localhost}. Our address is public, so the check takes its address for a stranger's. */
    private static final class LocalhostOnly implements HostProbe {
        @Override
        public Collection<InetAddress> resolve(String host) {
            return host.equals("localhost") ? List.of(InetAddress.getLoopbackAddress()) : List.of();
        }

        @Override
        public PreflightCheck.Result fetch(SharedChallenge.Http challenge, int port) {
            return new PreflightCheck.Result(PreflightCheck.Outcome.NOBODY, "no answer in time");
        }
    }

    private String reason(String host) throws Exception {
        return workers.call(() -> String.valueOf(state.ledger().host(host).reason()));
    }

    private void tick(CertificateOrders orders) throws Exception {
        workers.call(Executors.callable(orders::tick));
    }

    private CertificateOrders orders(AcmeConfig.Challenge challenge, URI authority, String... hosts) {
        AcmeSettings settings = new AcmeSettings(
                Optional.empty(),
                authority,
                Optional.empty(),
                false,
                anyHost -> Optional.of(new DnsHook(Path.of("/bin/true"))),
                challenge,
                checks,
                80,
                Optional.empty(),
                Optional.empty(),
                directory);
        InstantSource source = () -> now;
        state = new AcmeState(new StateDirectory(directory), source.withZone(ZoneOffset.UTC));
        state.setWanted(new WantedCertificates(new TreeSet<>(List.of(hosts)), new TreeMap<>()));
        Peers peers = new Peers();
        Set<InetAddress> own = Set.of(new InetSocketAddress("203.0.113.7", 0).getAddress());
        CertificateSharing sharing = new CertificateSharing(
                state, "authority", peers, Rosters.of(peers), workers.events(), () -> own, () -> {});
        new SimulatedNetwork().join("a", peers).watch(Runnable::run, sharing::updateView);
        CertificatePublisher publisher =
                new CertificatePublisher(new CertificateRegistry(source.withZone(ZoneOffset.UTC)), state, settings);
        return new CertificateOrders(
                new OrderContext(
                        settings,
                        new AcmeClient(settings, NEVER),
                        new LocalhostOnly(),
                        state,
                        sharing,
                        publisher,
                        workers),
                state,
                sharing,
                publisher,
                workers,
                new AcmeMetrics(new Metrics()));
    }
}
