package io.scrimplb.app.acme.upload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority.Issued;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class UploadParserTest {
    private final TestCertificateAuthority authority =
            TestCertificateAuthority.root("root").intermediate("issuer");
    private final Issued shop = authority.issue("Shop.example.com", "www.example.com");
    private final Instant now = Instant.now();

    @Test
    void theChainIsPutInOrderAndNamedAfterItsFirstHost() throws RequestRefusedException {
        String everything = TestCertificateAuthority.pem(authority.certificate(), shop.leaf()) + shop.keyPem();

        CertificateSpec parsed = UploadParser.parse(everything, everything, now);

        assertThat(parsed.name()).isEqualTo("shop.example.com");
        assertThat(parsed.chain()).isEqualTo(shop.chain());
    }

    @Test
    void aWrongFileIsNamed() {
        assertRefused(shop.keyPem(), shop.chainPem(), now, "the certificate file contains no certificate");
        assertRefused(shop.chainPem(), shop.chainPem(), now, "the key file contains no private key");
        assertRefused(shop.chainPem(), authority.issue("a.test").keyPem(), now, "does not belong");
    }

    @Test
    void aCertificateThatBrowsersWouldRefuseIsRefused() {
        assertRefused(shop.chainPem(), shop.keyPem(), now.plus(Duration.ofDays(61)), "expired at");
        assertRefused(shop.chainPem(), shop.keyPem(), now.minus(Duration.ofDays(101)), "not valid before");
        Issued malformed = authority.issue("not a/domain");
        assertRefused(malformed.chainPem(), malformed.keyPem(), now, "has no domain");
    }

    @Test
    void aChainThatCannotBeSharedIsRefused() {
        Issued huge = authority.issue(IntStream.range(0, 2_000)
                .mapToObj(number -> number + ".example.com")
                .toArray(String[]::new));
        assertRefused(huge.chainPem(), huge.keyPem(), now, "larger than 40 KiB");
    }

    private static void assertRefused(String certificate, String key, Instant time, String reason) {
        assertThatThrownBy(() -> UploadParser.parse(certificate, key, time))
                .isInstanceOfSatisfying(
                        RequestRefusedException.class,
                        refused -> assertThat(refused.reply().body())
                                .asString(StandardCharsets.UTF_8)
                                .contains(reason));
    }
}
