package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.spec.ChallengeSpec;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The certificate for TLS-ALPN-01 (RFC 8737, 3). */
class SharedChallengeTest {
    @Test
    void holdsOneHostAndTheCriticalExtensionWithTheDigest() throws Exception {
        byte[] digest = new byte[SharedChallenge.Alpn.DIGEST_BYTES];
        Arrays.fill(digest, (byte) 7);
        Instant now = Instant.now();

        X509Certificate certificate = certificate(digest, now);

        certificate.verify(certificate.getPublicKey());
        certificate.checkValidity(Date.from(now));
        assertThat(certificate.getSubjectAlternativeNames()).containsExactly(List.of(2, "shop.example.com"));
        assertThat(certificate.getCriticalExtensionOIDs()).containsExactly("1.3.6.1.5.5.7.1.31");
        // The value of an extension is an OCTET STRING, which here contains another one.
        byte[] value = certificate.getExtensionValue("1.3.6.1.5.5.7.1.31");
        assertThat(Arrays.copyOf(value, 4)).containsExactly(4, 34, 4, 32);
        assertThat(Arrays.copyOfRange(value, 4, value.length)).isEqualTo(digest);
    }

    @Test
    void datesAfter2049AreWrittenCorrectly() throws Exception {
        Instant now = Instant.parse("2050-06-01T00:00:00Z");

        certificate(new byte[SharedChallenge.Alpn.DIGEST_BYTES], now).checkValidity(Date.from(now));
    }

    private static X509Certificate certificate(byte[] digest, Instant now) {
        ChallengeSpec spec = SharedChallenge.Alpn.of("shop.example.com", digest).spec(now);
        return ((ChallengeSpec.TlsAlpn) spec).certificate().chain().get(0);
    }

    @Test
    void renewalNameIsTheIssuersKeyAndTheSerialNumber() {
        X509Certificate leaf = new SampleAuthority()
                .issue("shop.example.com", Instant.now(), Instant.now().plusSeconds(60))
                .leaf();

        // The example of RFC 9773, 4.1.
        assertThat(AcmeClient.renewalName(leaf).orElseThrow())
                .startsWith("aYhba4dGQEHhs3uEe6CuLN4ByNQ.")
                .matches("[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]+");
    }
}
