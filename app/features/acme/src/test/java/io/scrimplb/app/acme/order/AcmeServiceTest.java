package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Rosters;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.spec.ChallengeSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.spec.TlsSpec;
import io.scrimplb.testing.TestClock;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When a load balancer without certificates is ready. The other one never answers, and nothing is ordered. */
class AcmeServiceTest {
    private static final Member SELF = loadBalancer("self");
    private static final Member OTHER = loadBalancer("other");

    private final Peers peers = new Peers();
    private final ManualWorker events = new ManualWorker();
    private AcmeService service;

    @BeforeEach
    void start(@TempDir Path directory) {
        AcmeSettings settings = new AcmeSettings(
                Optional.empty(),
                URI.create("https://authority.invalid/directory"),
                Optional.empty(),
                true,
                anyHost -> Optional.empty(),
                AcmeConfig.Challenge.AUTO,
                false,
                80,
                Optional.empty(),
                Optional.empty(),
                directory);
        Clock clock = new TestClock();
        service = new AcmeService(
                settings,
                new CertificateRegistry(clock),
                new Metrics(),
                peers,
                Rosters.of(peers),
                clock,
                new AcmeWorkers(name -> events));
        service.open(new FeatureContext());
        service.start();
    }

    @AfterEach
    void stop() {
        service.close();
    }

    @Test
    void theOnlyLoadBalancerIsReadyAtOnce() {
        view(SELF);

        assertThat(service.notReady()).isEmpty();
    }

    @Test
    void itWaitsForOneThatIsTakenForGoneBeforeItHasAnswered() {
        view(OTHER, SELF);
        view(SELF);

        assertThat(service.notReady()).isNotEmpty();
    }

    @Test
    void aProcessThatReplacesAnotherDoesNotWaitForOneThatIsGone() {
        service.markReplacing();
        view(OTHER, SELF);
        view(SELF);

        assertThat(service.notReady()).isEmpty();
    }

    @Test
    void itWaitsForOneThatAppearsBeforeAnybodyHasAsked() {
        view(SELF);
        view(OTHER, SELF);

        assertThat(service.notReady()).isNotEmpty();
    }

    @Test
    void aChallengeThatTheProxyRefusedIsNotAnswered() {
        ChallengeSpec good = new ChallengeSpec.Http("good", "good.x");
        ChallengeSpec bad = new ChallengeSpec.Http("bad", "bad.x");
        ProxySpec spec = new ProxySpec(
                1,
                List.of(),
                List.of(),
                List.of(),
                new TlsSpec(List.of(), List.of(), List.of(good, bad)),
                LimitSpec.defaults(),
                TimeoutSpec.defaults(),
                List.of());

        assertThat(AcmeService.answered(spec, List.of(new SpecProblem(SpecProblem.Kind.HTTP_CHALLENGE, "bad", "why"))))
                .containsExactly(good);
    }

    private void view(Member... members) {
        peers.viewChanged(new ClusterView(SELF, List.of(members), Set.of()));
        events.runDue();
    }

    private static Member loadBalancer(String id) {
        return new Member(id, id, Role.LOAD_BALANCER, new InetSocketAddress(InetAddress.getLoopbackAddress(), 9999));
    }
}
