package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.app.platform.config.file.PemTypes;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WantedCertificatesTest {
    @ParameterizedTest
    @ValueSource(strings = {"shop.example.com", "a.b.c.example.org", "xn--mnchen-3ya.de", "9to5.example.com"})
    void publicHostNamesAreIssuable(String host) {
        assertThat(WantedCertificates.refusal(host, false, false)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "localhost",
                "app.localhost",
                "printer.local",
                "127.0.0.1",
                "169.254.169.254",
                "0.0.0.0",
                "224.0.0.1",
                "[::1]",
                "[fe80::1]",
                "[::ffff:10.0.0.7]",
                "010.0.0.7",
                "*.2.3.4",
                "single",
                "a_b.example.com",
                "-a.example.com",
                "a..example.com",
                "x.onion",
                "1.0.0.10.in-addr.arpa",
                "shop.invalid",
                "*",
                "*.com",
                ""
            })
    void otherNamesAreNeverIssuable(String host) {
        assertThat(WantedCertificates.refusal(host, true, true)).isPresent();
    }

    @Test
    void namesOfPrivateNetworksNeedAPrivateAuthority() {
        for (String host : List.of("shop.test", "db.internal", "nas.home", "a.corp", "nas.office.local")) {
            assertThat(WantedCertificates.refusal(host, false, false)).as(host).isPresent();
            assertThat(WantedCertificates.refusal(host, false, true)).as(host).isEmpty();
        }
    }

    @Test
    void aWildcardNeedsTheHook() {
        assertThat(WantedCertificates.refusal("*.example.com", false, false)
                        .orElseThrow()
                        .hint())
                .contains("acme.dns-hook");
        assertThat(WantedCertificates.refusal("*.example.com", true, false)).isEmpty();
    }

    @Test
    void aNameThatIsTooLongForItsChallengeRecordIsRefused() {
        String label = "a".repeat(60) + ".";
        assertThat(WantedCertificates.refusal(label.repeat(3) + "b".repeat(50) + ".de", false, false))
                .isEmpty();
        assertThat(WantedCertificates.refusal(label.repeat(3) + "b".repeat(60) + ".de", false, false))
                .isPresent();
    }

    @Test
    void hostsCoveredByAFileAreNotOrdered() {
        WantedCertificates wanted = WantedCertificates.of(
                Set.of("a.example.com", "b.example.com", "x.y.example.com", "example.org"),
                List.of("*.example.com", "example.org"),
                Set.of(),
                anyHost -> false,
                false);

        assertThat(wanted.hosts()).containsExactly("x.y.example.com");
    }

    @Test
    void hostsCoveredByAnExistingWildcardAreNotOrdered() {
        Set<String> held = Set.of("*.example.com", "a.example.com", "example.com", "x.y.example.com");
        Set<String> there = Set.of("*.example.com");

        assertThat(WantedCertificates.of(held, List.of(), there, anyHost -> true, false)
                        .hosts())
                .containsExactly("*.example.com", "example.com", "x.y.example.com");
        assertThat(WantedCertificates.of(held, List.of(), Set.of(), anyHost -> true, false)
                        .hosts())
                .containsExactly("*.example.com", "a.example.com", "example.com", "x.y.example.com");
        assertThat(WantedCertificates.of(held, List.of(), there, anyHost -> false, false)
                        .hosts())
                .containsExactly("a.example.com", "example.com", "x.y.example.com");
    }

    @Test
    void hostsWithACertificateStayWantedIfThereAreTooMany() {
        Set<String> held = IntStream.range(0, 3 * WantedCertificates.MAX_HOSTS)
                .mapToObj(i -> "h" + (10_000 + i) + ".example.com")
                .collect(Collectors.toSet());

        WantedCertificates wanted =
                WantedCertificates.of(held, List.of(), Set.of("h15999.example.com"), anyHost -> false, false);

        assertThat(wanted.hosts()).hasSize(WantedCertificates.MAX_HOSTS).contains("h15999.example.com");
        assertThat(wanted.refused()).hasSize(WantedCertificates.MAX_HOSTS);
    }

    @Test
    void unwantedAndExpiredCertificatesAreHiddenIfAnotherCoversTheHost() {
        Set<String> none = Set.of();
        Set<String> own = Set.of("a.example.com");
        Set<String> wildcard = Set.of("*.example.com");

        assertThat(CertificatePublisher.isShown("a.example.com", false, wildcard, own))
                .isFalse();
        assertThat(CertificatePublisher.isShown("a.example.com", true, none, wildcard))
                .isFalse();
        assertThat(CertificatePublisher.isShown("a.example.com", true, none, Set.of("a.example.com", "*.example.com")))
                .isTrue();
        assertThat(CertificatePublisher.isShown("a.example.com", false, none, none))
                .isTrue();
        assertThat(CertificatePublisher.isShown("*.example.com", true, none, wildcard))
                .isTrue();
    }

    @Test
    void hostsBeyondTheLimitAreRefused() {
        Set<String> held = IntStream.range(0, WantedCertificates.MAX_HOSTS + 3)
                .mapToObj(i -> "h" + (10_000 + i) + ".example.com")
                .collect(Collectors.toSet());

        WantedCertificates wanted = WantedCertificates.of(held, List.of(), Set.of(), anyHost -> false, false);

        assertThat(wanted.hosts()).hasSize(WantedCertificates.MAX_HOSTS);
        assertThat(wanted.refused()).hasSize(3);
    }

    @Test
    void localNamesAreOrderedOnlyFromAPrivateAuthorityAndAreNeverAProblem() {
        Set<String> hosts = Set.of("localhost", "blog.localhost", "nas.lan", "nas.home.arpa", "*.apps.internal");

        assertThat(WantedCertificates.of(hosts, List.of(), Set.of(), anyHost -> true, false))
                .isEqualTo(WantedCertificates.NONE);
        WantedCertificates wanted = WantedCertificates.of(hosts, List.of(), Set.of(), anyHost -> false, true);
        assertThat(wanted.hosts()).containsExactly("nas.home.arpa", "nas.lan");
        assertThat(wanted.refused()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "10.0.0.7",
                "100.64.0.1",
                "192.168.1.1",
                "203.0.113.7",
                "[2001:db8::1]",
                "[fd00::1]",
                "[64:ff9b::a00:7]"
            })
    void privateAndReservedAddressesNeedAPrivateAuthority(String host) {
        assertThat(WantedCertificates.refusal(host, true, false)).isPresent();
        assertThat(WantedCertificates.refusal(host, false, true)).isEmpty();
    }

    @Test
    void aLimitedBackendGetsACertificateOnlyForAnAddressThatItsTokenLists() {
        Claims guest = new Claims(List.of("*", "1.2.3.4"), List.of(PortRange.of(8443)));
        Map<String, Claims> held =
                Map.of("1.2.3.4", guest, "1.2.3.5", guest, "example.com", guest, "[2a01::1]", Claims.UNLIMITED);

        WantedCertificates wanted = WantedCertificates.of(held.keySet(), List.of(), Set.of(), anyHost -> false, false)
                .withOnlyGranted(held);

        assertThat(wanted.hosts()).containsExactly("1.2.3.4", "[2a01::1]", "example.com");
        assertThat(wanted.refused()).containsOnlyKeys("1.2.3.5");
    }

    @ParameterizedTest
    @CsvSource({
        "ca.lan, , true",
        "192.168.1.5:9000, , true",
        "[fd00::5], , true",
        "step-ca:9000, , true",
        "ca.example.com, true, true",
        "relay.lan, false, false",
        "ca.example.com, , false",
        "ca.lan.example.com, , false",
        "8.8.8.8, , false",
        "134744072, , false",
        "[64:ff9b::808:808], , false",
        "acme-v02.api.letsencrypt.org, , false",
        "acme-v02.api.letsencrypt.org., , false"
    })
    void customRootsDoNotMakeAnAuthorityPrivate(String host, Boolean declared, boolean expected) {
        var acme = new AcmeConfig(
                true,
                Optional.empty(),
                Optional.of(URI.create("https://" + host + "/directory")),
                Optional.of(new PemTypes.Authorities(Path.of("roots.pem"), "")),
                Optional.ofNullable(declared),
                Optional.empty(),
                Optional.empty(),
                AcmeConfig.Challenge.AUTO,
                true,
                80,
                Optional.empty(),
                Optional.empty(),
                List.of(),
                List.of());

        assertThat(AcmeSettings.canOrderLocal(acme, "nas.lan")).isEqualTo(expected);
    }

    @Test
    void aLimitedBackendGetsNoWildcardBeyondItsToken() {
        Claims guest = new Claims(List.of("a.example.com", "*.example.org"), List.of(PortRange.ALL));
        Map<String, Claims> held = Map.of("*.example.com", guest, "*.example.org", guest);

        WantedCertificates wanted = WantedCertificates.of(held.keySet(), List.of(), Set.of(), anyHost -> true, false)
                .withOnlyGranted(held);

        assertThat(wanted.hosts()).containsExactly("*.example.org");
        assertThat(wanted.refused()).containsOnlyKeys("*.example.com");
    }
}
