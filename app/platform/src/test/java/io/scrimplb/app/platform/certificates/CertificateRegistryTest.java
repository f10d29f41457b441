package io.scrimplb.app.platform.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.TestProblems;
import io.scrimplb.membership.trust.CertificateWriter;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ChallengeSpec;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import javax.security.auth.x500.X500Principal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CertificateRegistryTest {
    private final TestCertificateAuthority authority = TestCertificateAuthority.root("root");
    private final CertificateRegistry registry = new CertificateRegistry(Clock.systemUTC());

    private CertificateSpec certificate(String host) {
        TestCertificateAuthority.Issued issued = authority.issue(host);
        return new CertificateSpec(host, issued.chain(), issued.pair().getPrivate());
    }

    @Test
    void filesComeBeforeOrderedCertificates() {
        CertificateSpec file = certificate("file.test");
        CertificateSpec issued = certificate("acme.test");
        registry.replace(CertificateSource.ACME, List.of(CertificateEntry.of(issued)));
        registry.replace(CertificateSource.FILE, List.of(CertificateEntry.of(file)));
        assertThat(registry.material().certificates()).containsExactly(file, issued);
    }

    private CertificateSpec certificateFor(Duration left, String... hosts) {
        TestCertificateAuthority.Issued issued = authority.issueFor(left, hosts);
        return new CertificateSpec(hosts[0], issued.chain(), issued.pair().getPrivate());
    }

    private void show(CertificateSource origin, CertificateSpec... certificates) {
        registry.replace(
                origin, Arrays.stream(certificates).map(CertificateEntry::of).toList());
    }

    @Test
    void anUploadKeepsAutomaticCertificatesAwayUntilItsLastThirtyDays() {
        CertificateSpec fresh = certificateFor(Duration.ofDays(31), "a.test");
        CertificateSpec due = certificateFor(Duration.ofDays(29), "b.test");
        CertificateSpec automatic = certificate("c.test");
        show(CertificateSource.UPLOADED, due, fresh);
        show(CertificateSource.ACME, automatic);

        assertThat(registry.hostsCoveredByOperator()).containsExactly("a.test");
        assertThat(registry.material().certificates()).containsExactly(fresh, automatic, due);
    }

    @Test
    void anExpiringUploadIsServedWithAWarningUntilEachOfItsRoutedHostsHasASuccessor() {
        CertificateSpec upload = certificateFor(Duration.ofDays(5), "a.test", "b.test", "unused.example");
        registry.setRoutedHosts(Set.of("a.test", "b.test"));
        show(CertificateSource.UPLOADED, upload);
        show(CertificateSource.ACME, certificate("a.test"), certificateFor(Duration.ofHours(-1), "b.test"));
        assertThat(registry.material().certificates()).contains(upload);
        assertThat(registry.status().get(0).problem().orElseThrow().hint()).contains("Replace or remove it");

        CertificateSpec wildcard = certificate("*.test");
        show(CertificateSource.ACME, wildcard);
        assertThat(registry.material().certificates()).containsExactly(wildcard);
        assertThat(registry.status()).allMatch(status -> status.problem().isEmpty());

        registry.setRoutedHosts(Set.of("a.test", "*"));
        assertThat(registry.material().certificates()).containsExactly(wildcard, upload);
    }

    private static CertificateSpec origin(Duration left, String... hosts) {
        var issued = TestCertificateAuthority.cloudflareOrigin().issueFor(left, hosts);
        return new CertificateSpec(hosts[0], issued.chain(), issued.pair().getPrivate());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ST=California, OU=CloudFlare Origin SSL Certificate Authority, O="CloudFlare, Inc.", C=US | true
            OU=CloudFlare Origin SSL ECC Certificate Authority, O="CloudFlare, Inc.", C=US            | true
            CN=Cloudflare Inc ECC CA-3, O="Cloudflare, Inc.", C=US                                    | false
            """)
    void anOriginCertificateIsRecognisedByItsIssuer(String issuer, boolean expected) {
        var issued = authority.issue("a.test");
        X509Certificate leaf = new CertificateWriter(
                        new X500Principal(issuer),
                        CertificateWriter.name("a.test"),
                        issued.pair().getPublic(),
                        Instant.EPOCH,
                        Instant.now())
                .sign(issued.pair().getPrivate());
        registry.setAutomatic(true);

        assertThat(registry.isLastResort(new CertificateSpec(
                        "a.test", List.of(leaf), issued.pair().getPrivate())))
                .isEqualTo(expected);
    }

    @Test
    void anOriginCertificateIsLikeAnyOtherWhileAutomaticOnesAreOff() {
        CertificateSpec origin = origin(Duration.ofDays(5_000), "*.a.test");
        show(CertificateSource.FILE, origin);
        registry.setAutomatic(true);
        assertThat(registry.hostsCoveredByOperator()).isEmpty();
        assertThat(registry.material().certificates()).containsExactly(origin.asLastResort());

        registry.setAutomatic(false);
        assertThat(registry.hostsCoveredByOperator()).containsExactly("*.a.test");
        assertThat(registry.material().certificates()).containsExactly(origin);
        assertThat(registry.status()).noneMatch(CertificateStatus::onlyBehindCloudflare);
    }

    @Test
    void aFailedOrderIsNoProblemWhileAValidOriginCertificateStandsIn() {
        Optional<Problem> failed = Optional.of(TestProblems.of("certificate", "does not resolve"));
        registry.setAutomatic(true);
        show(CertificateSource.UPLOADED, origin(Duration.ofDays(5_000), "*.a.test"));
        registry.replace(
                CertificateSource.ACME,
                List.of(
                        new CertificateEntry("missing.a.test", Optional.empty(), failed),
                        new CertificateEntry(
                                "expired.a.test",
                                Optional.of(certificateFor(Duration.ofHours(-1), "expired.a.test")),
                                failed),
                        new CertificateEntry("valid.a.test", Optional.of(certificate("valid.a.test")), failed),
                        new CertificateEntry("b.test", Optional.empty(), failed)));
        assertThat(registry.status())
                .filteredOn(status -> status.fault().isPresent())
                .extracting(CertificateStatus::name)
                .containsExactly("valid.a.test", "b.test");

        show(CertificateSource.UPLOADED, origin(Duration.ofHours(-1), "*.a.test"));
        assertThat(registry.status()).allMatch(status -> status.fault().isPresent());
    }

    @Test
    void anOriginCertificateSupersedesOnlyUploadsThatBrowsersRefuseToo() {
        registry.setAutomatic(true);
        registry.setRoutedHosts(Set.of("a.test"));
        show(CertificateSource.UPLOADED, origin(Duration.ofDays(5_000), "*.test"));

        assertThat(registry.isSuperseded(certificateFor(Duration.ofDays(5), "a.test")))
                .isFalse();
        assertThat(registry.isSuperseded(certificateFor(Duration.ofHours(-1), "a.test")))
                .isTrue();
        assertThat(registry.isSuperseded(origin(Duration.ofDays(5), "a.test"))).isTrue();
    }

    @Test
    void aFileThatIsNotValidYetKeepsNoAutomaticCertificateAway() {
        var early = new CertificateRegistry(Clock.offset(Clock.systemUTC(), Duration.ofDays(-101)));
        early.replace(CertificateSource.FILE, List.of(CertificateEntry.of(certificate("a.test"))));

        assertThat(early.hostsCoveredByOperator()).isEmpty();
    }

    @Test
    void anExpiredCertificateIsLeftOutIfValidOnesCoverItsNames() {
        CertificateSpec expired = certificateFor(Duration.ofHours(-1), "a.test", "b.test");
        show(CertificateSource.FILE, expired);
        assertThat(registry.material().certificates()).containsExactly(expired);

        CertificateSpec first = certificate("A.test");
        show(CertificateSource.ACME, first);
        // Only the expired one covers b.test. For the other host, the valid one comes first.
        assertThat(registry.material().certificates()).containsExactly(first, expired);

        CertificateSpec wide = certificate("*.test");
        show(CertificateSource.ACME, wide);
        assertThat(registry.material().certificates()).containsExactly(wide);
        assertThat(registry.status()).hasSize(2);

        show(CertificateSource.ACME, certificateFor(Duration.ofHours(-2), "a.test", "b.test"));
        assertThat(registry.material().certificates()).hasSize(2).first().isEqualTo(expired);
    }

    @Test
    void anExpiredCertificateWithoutNamesIsKeptAsTheLast() {
        CertificateSpec valid = certificate("a.test");
        TestCertificateAuthority.Issued issued = TestCertificateAuthority.nameless(Duration.ofHours(-1));
        CertificateSpec nameless =
                new CertificateSpec("nameless", issued.chain(), issued.pair().getPrivate());
        show(CertificateSource.FILE, nameless, valid);
        assertThat(registry.material().certificates()).containsExactly(valid, nameless);
    }

    @Test
    void aCertificateThatExpiresMovesToTheEndAtTheNextReplace() {
        AtomicReference<Instant> now = new AtomicReference<>(Instant.now());
        InstantSource source = now::get;
        CertificateRegistry watched = new CertificateRegistry(source.withZone(ZoneOffset.UTC));
        List<TlsMaterial> told = new ArrayList<>();
        watched.listen(told::add);
        CertificateSpec file = certificateFor(Duration.ofHours(1), "a.test");
        CertificateSpec issued = certificateFor(Duration.ofDays(10), "a.test");
        watched.replace(CertificateSource.ACME, List.of(CertificateEntry.of(issued)));
        watched.replace(CertificateSource.FILE, List.of(CertificateEntry.of(file)));
        assertThat(told.get(told.size() - 1).certificates()).containsExactly(file, issued);

        now.set(now.get().plus(Duration.ofHours(2)));
        watched.replace(CertificateSource.FILE, List.of(CertificateEntry.of(file)));
        assertThat(told).hasSize(4);
        assertThat(told.get(3).certificates()).containsExactly(issued);
    }

    @Test
    void theListenerIsOnlyCalledIfSomethingChangesForClients() {
        List<TlsMaterial> told = new ArrayList<>();
        registry.listen(told::add);
        assertThat(told).hasSize(1);
        registry.replace(
                CertificateSource.ACME,
                List.of(CertificateEntry.missing("a.test", TestProblems.of("certificate", "does not resolve"))));
        assertThat(told).hasSize(1);
        assertThat(registry.status().get(0).problem().map(Problem::message)).contains("does not resolve");

        CertificateSpec issued = certificate("a.test");
        registry.replace(CertificateSource.ACME, List.of(CertificateEntry.of(issued)));
        registry.setChallenges(List.of(new ChallengeSpec.Http("token", "content")));
        registry.setChallenges(List.of(new ChallengeSpec.Http("token", "content")));
        assertThat(told).hasSize(3);
        assertThat(told.get(2).challenges()).hasSize(1);
        assertThat(told.get(2).certificates()).containsExactly(issued);
    }

    @Test
    void theSelfSignedCertificateIsMadeOnceAndInTheStatusIfThereIsNoOther() throws Exception {
        assertThat(registry.status()).isEmpty();
        CertificateSpec made = registry.material().fallback().get();
        assertThat(registry.material().fallback().get()).isSameAs(made);
        made.chain().get(0).verify(made.chain().get(0).getPublicKey());
        made.chain().get(0).checkValidity();
        assertThat(PrivateKeys.belongTogether(made.key(), made.chain().get(0).getPublicKey()))
                .isTrue();
        assertThat(registry.status()).singleElement().satisfies(status -> {
            assertThat(status.origin()).isEqualTo(CertificateSource.SELF_SIGNED);
            assertThat(status.hosts()).containsExactly("self-signed.invalid");
            assertThat(status.notAfter()).isAfter(Instant.now());
        });

        registry.replace(CertificateSource.FILE, List.of(CertificateEntry.of(certificate("a.test"))));
        assertThat(registry.status()).extracting(CertificateStatus::origin).containsExactly(CertificateSource.FILE);
    }

    @Test
    void theDefaultBesideARemovedCertificateIsNotInTheStatus() {
        registry.replace(CertificateSource.UPLOADED, List.of(CertificateEntry.of(certificate("a.test"))));
        assertThat(registry.material().fallback().get()).isNotNull();

        registry.replace(CertificateSource.UPLOADED, List.of());

        assertThat(registry.status()).isEmpty();
    }

    @Test
    void noTextContainsAKey() {
        CertificateSpec made = registry.material().fallback().get();
        assertThat(CertificateEntry.of(made).toString() + registry.material())
                .doesNotContain(String.valueOf(made.key()))
                .doesNotContain("java.security");
    }
}
