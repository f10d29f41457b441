package io.scrimplb.proxy.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.ssl.util.LazyX509Certificate;
import io.scrimplb.proxy.partners.TestAuthority;
import java.lang.reflect.Proxy;
import java.math.BigInteger;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.spec.RSAPublicKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLSession;
import org.bouncycastle.asn1.x509.GeneralName;
import org.junit.jupiter.api.Test;

/** Chains and authorities that strangers, clients and limited backends have made to get in, or to keep the event loop busy. */
final class ClientTrustTest {
    private static final List<GeneralName> PLAIN = List.of();

    private final Instant now = Instant.now();
    private final KeyPair rootKeys = TestAuthority.generate("EC", "secp256r1");
    private final KeyPair keys = TestAuthority.generate("EC", "secp256r1");
    private final PublicKey other = TestAuthority.generate("EC", "secp256r1").getPublic();
    private final X509Certificate root = byRoot("root", rootKeys.getPublic(), true, now);

    private X509Certificate byRoot(String subject, PublicKey key, boolean authority, Instant issued) {
        return TestAuthority.sign("root", rootKeys.getPrivate(), subject, key, PLAIN, authority, issued);
    }

    private static ClientCertificate shown(X509Certificate... chain) {
        return new ClientCertificate(null, (SSLSession) Proxy.newProxyInstance(
                ClientTrustTest.class.getClassLoader(),
                new Class<?>[] {SSLSession.class},
                (session, method, arguments) -> chain));
    }

    @Test
    void anIntermediateAuthorityCountsInAnyOrderAndUntilItExpires() {
        X509Certificate team = byRoot("team", keys.getPublic(), true, now.minus(Duration.ofDays(29)));
        X509Certificate anna = TestAuthority.sign("team", keys.getPrivate(), "anna", other, PLAIN, false, now);
        X509Certificate forged = TestAuthority.sign("team", rootKeys.getPrivate(), "anna", other, PLAIN, false, now);
        var trust = new ClientTrust(List.of(root));
        ClientCertificate connection = shown(anna, root, team);

        assertThat(connection.isTrustedBy(trust, now.toEpochMilli())).isTrue();
        assertThat(connection.isTrustedBy(trust, now.plus(Duration.ofDays(2)).toEpochMilli()))
                .isFalse();
        assertThat(shown(anna).isTrustedBy(trust, now.toEpochMilli())).isFalse();
        assertThat(shown(forged, team).isTrustedBy(trust, now.toEpochMilli())).isFalse();
    }

    /** Correct signatures are not enough. This is one of the rules of RFC 5280 that only the JDK checks. */
    @Test
    void anIntermediateAuthorityDoesNotCountBeforeItIsValid() {
        X509Certificate team = byRoot("team", keys.getPublic(), true, now.plus(Duration.ofDays(2)));
        X509Certificate anna = TestAuthority.sign("team", keys.getPrivate(), "anna", other, PLAIN, false, now);

        assertThat(shown(anna, team).isTrustedBy(new ClientTrust(List.of(root)), now.toEpochMilli()))
                .isFalse();
    }

    @Test
    void theSearchForAnAuthorityEndsAtACertificateThatIsItsOwnIssuer() {
        X509Certificate own = TestAuthority.sign("eve", keys.getPrivate(), "eve", keys.getPublic(), PLAIN, true, now);

        assertThat(shown(own).isTrustedBy(new ClientTrust(List.of(root)), now.toEpochMilli()))
                .isFalse();
    }

    /** 'openssl x509 -req' without extensions makes version 1. */
    @Test
    void aClientWhoseCertificateIsListedCannotSignAnotherName() {
        X509Certificate anna =
                TestAuthority.sign("root", rootKeys.getPrivate(), "anna", keys.getPublic(), null, false, now);
        X509Certificate boss = TestAuthority.sign("anna", keys.getPrivate(), "boss", other, PLAIN, false, now);
        var trust = new ClientTrust(List.of(anna));

        assertThat(shown(anna).isTrustedBy(trust, now.toEpochMilli())).isTrue();
        assertThat(shown(boss, anna).isTrustedBy(trust, now.toEpochMilli())).isFalse();
    }

    @Test
    void authoritiesThatMakeEachCheckCostlyAreRefused() throws Exception {
        PublicKey costly = KeyFactory.getInstance("RSA")
                .generatePublic(new RSAPublicKeySpec(BigInteger.ONE.setBit(3071), BigInteger.ONE.setBit(3000)));
        List<X509Certificate> namesakes =
                Stream.generate(() -> byRoot("root", other, true, now)).limit(4).toList();

        assertThatThrownBy(() -> new ClientTrust(List.of(byRoot("slow", costly, true, now))))
                .hasMessageContaining("unsupported key");
        assertThatThrownBy(() -> new ClientTrust(namesakes)).hasMessageContaining("same name");
    }

    @Test
    void aCertificateThatOnlyTheTlsEngineCanReadCountsAsNone() {
        assertThat(shown(new LazyX509Certificate(new byte[] {0x30, 0})).isPresent())
                .isFalse();
    }
}
