package io.scrimplb.app.acme.order;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.certificates.SealedBox;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Rosters;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.process.PatientWorker;
import io.scrimplb.app.platform.process.state.StateDirectory;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OrderContextTest {
    @TempDir
    Path directory;

    private final AcmeWorkers workers = new AcmeWorkers(PatientWorker::new, PATIENCE);

    @AfterEach
    void end() {
        workers.close(() -> {}, () -> {});
    }

    @Test
    void addressesOfAllLoadBalancersAreKnownToOrders() throws Exception {
        InetAddress own = InetAddress.getByName("203.0.113.7");
        InetAddress others = InetAddress.getByName("203.0.113.8");
        AcmeState state = new AcmeState(new StateDirectory(directory), Clock.systemUTC());
        Peers peers = new Peers();
        CertificateSharing sharing = new CertificateSharing(
                state, "authority", peers, Rosters.of(peers), workers.events(), () -> Set.of(own), () -> {});
        SimulatedNetwork network = new SimulatedNetwork();
        network.join("a", peers).watch(Runnable::run, sharing::updateView);
        network.join("b", new Peers());
        state.members().helloReceived("b", SealedBox.publicKey(new SealedBox().publicKey()), Set.of(others));

        Set<InetAddress> addresses = context(state, sharing).addresses();

        assertThat(PreflightCheck.objection("www.example.com", List.of(own, others), addresses))
                .isEmpty();
        assertThat(PreflightCheck.objection(
                        "www.example.com", List.of(InetAddress.getByName("203.0.113.9")), addresses))
                .isPresent();
    }

    @Test
    void aLoadBalancerThatDoesNotConfirmAChallengeDoesNotStopTheOrder() throws Exception {
        AcmeState state = new AcmeState(new StateDirectory(directory), Clock.systemUTC());
        Peers peers = new Peers();
        CertificateSharing sharing = new CertificateSharing(
                state, "authority", peers, Rosters.of(peers), workers.events(), Set::of, () -> {});
        var challenge = new SharedChallenge.Http("www.example.com", "token", "token.thumbprint");

        assertThat(context(state, sharing).show(challenge, Duration.ZERO)).isFalse();

        assertThat(workers.call(() -> state.challenges().own().challenges())).containsExactly(challenge);
    }

    private OrderContext context(AcmeState state, CertificateSharing sharing) {
        AcmeSettings settings = new AcmeSettings(
                Optional.empty(),
                URI.create("https://authority.invalid"),
                Optional.empty(),
                true,
                anyHost -> Optional.empty(),
                AcmeConfig.Challenge.AUTO,
                true,
                80,
                Optional.empty(),
                Optional.empty(),
                directory);
        return new OrderContext(
                settings,
                new AcmeClient(settings),
                new PreflightCheck(),
                state,
                sharing,
                new CertificatePublisher(new CertificateRegistry(Clock.systemUTC()), state, settings),
                workers);
    }
}
