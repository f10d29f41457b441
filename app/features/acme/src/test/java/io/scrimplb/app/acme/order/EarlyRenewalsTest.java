package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.app.acme.order.RenewalReply.Outcome;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Rosters;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.StateDirectory;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What operators can do to get a certificate earlier, with a clock set by the test. */
class EarlyRenewalsTest {
    private static final Duration LEAST_AGE = Duration.ofDays(2);
    private static final String HOST = "shop.example.com";

    @TempDir
    Path directory;

    private final AcmeWorkers workers = new AcmeWorkers(Worker::named);
    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private AcmeState state;
    private EarlyRenewals renewals;

    @BeforeEach
    void create() {
        InstantSource source = () -> now;
        AcmeSettings settings = new AcmeSettings(
                Optional.empty(),
                URI.create("https://authority.example/"),
                Optional.empty(),
                false,
                anyHost -> Optional.empty(),
                AcmeConfig.Challenge.AUTO,
                false,
                80,
                Optional.empty(),
                Optional.empty(),
                directory);
        state = new AcmeState(new StateDirectory(directory), source.withZone(ZoneOffset.UTC));
        state.setWanted(new WantedCertificates(new TreeSet<>(List.of(HOST)), new TreeMap<>()));
        Peers peers = new Peers();
        CertificateSharing sharing = new CertificateSharing(
                state, "authority", peers, Rosters.of(peers), workers.events(), Set::of, () -> {});
        CertificatePublisher publisher =
                new CertificatePublisher(new CertificateRegistry(source.withZone(ZoneOffset.UTC)), state, settings);
        renewals = new EarlyRenewals(
                state,
                new OrderContext(
                        settings, new AcmeClient(settings), new PreflightCheck(), state, sharing, publisher, workers));
    }

    @AfterEach
    void end() {
        workers.close(() -> {}, () -> {});
    }

    private boolean isDue(IssuedCertificate certificate) {
        Instant renewal = RenewalSchedule.renewalTime(
                certificate.notBefore(),
                certificate.notAfter(),
                state.ledger().host(HOST).window(),
                certificate.chance());
        return !RenewalSchedule.due(List.of(HOST), Map.of(HOST, renewal), state.ledger(), Set.of(), now)
                .isEmpty();
    }

    @Test
    void aCertificateIsRenewedAtOnceUnlessItIsNew() throws Exception {
        Duration lifetime = Duration.ofDays(90);
        IssuedCertificate certificate = new SampleAuthority().issue(HOST, now, now.plus(lifetime));
        state.add(certificate);
        state.ledger().succeeded(HOST, lifetime, now);

        now = now.plus(LEAST_AGE).minusSeconds(1);
        RenewalReply early = renewals.request(HOST);
        assertThat(early.outcome()).isEqualTo(Outcome.REFUSED);
        assertThat(early.message()).contains("after 2026-01-03T00:00:01Z");
        assertThat(isDue(certificate)).isFalse();

        now = now.plusSeconds(2);
        assertThat(isDue(certificate)).isFalse();
        assertThat(renewals.request(HOST).outcome()).isEqualTo(Outcome.ACCEPTED);
        assertThat(isDue(certificate)).isTrue();
    }

    @Test
    void aFailedOrderIsRepeatedWithoutTheLongPause() {
        for (int i = 0; i < 4; i++) {
            now = state.ledger().nextAttempt(HOST, now);
            state.ledger().failed(HOST, OrderFailure.authority("no"), now, 0);
        }
        now = now.plus(Duration.ofMinutes(2));
        assertThat(state.ledger().nextAttempt(HOST, now)).isAfter(now);

        assertThat(renewals.request(HOST).message()).contains("is being ordered");
        assertThat(state.ledger().nextAttempt(HOST, now)).isEqualTo(now);

        state.ledger().failed(HOST, OrderFailure.authority("no"), now, 0);
        now = now.plus(Duration.ofMinutes(2));
        assertThat(renewals.request(HOST).message())
                .as("the fifth failure in an hour")
                .contains("will be ordered at 2026-01-01T01:00:01Z");
    }

    @Test
    void aTimeThatTheAuthorityNamedStaysInForce() {
        Instant named = now.plus(Duration.ofDays(1));
        state.ledger().failed(HOST, OrderFailure.authority("rateLimited").notBefore(named), now, 0);
        for (int i = 0; i < 3; i++) {
            now = now.plus(Duration.ofMinutes(2));
            assertThat(renewals.request(HOST).message()).contains("will be ordered at 2026-01-02T00:00:01Z");
        }
        assertThat(state.ledger().nextAttempt(HOST, now)).isEqualTo(named);
    }

    @Test
    void aRequestIsNotForgottenWhenTheAuthoritySuggestsALaterTime() throws Exception {
        IssuedCertificate certificate = new SampleAuthority().issue(HOST, now, now.plus(Duration.ofDays(90)));
        state.add(certificate);
        now = now.plus(Duration.ofDays(10));
        renewals.request(HOST);
        state.ledger()
                .suggested(
                        HOST,
                        new RenewalSchedule.Window(now.plus(Duration.ofDays(50)), now.plus(Duration.ofDays(52))),
                        now);
        assertThat(isDue(certificate)).isTrue();
    }

    @Test
    void aNameWithoutAutomaticCertificateIsUnknown() {
        assertThat(renewals.request("other.example.com").outcome()).isEqualTo(Outcome.UNKNOWN);
    }
}
