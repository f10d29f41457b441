package io.scrimplb.membership.trust;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Prerequisite;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CertificateWriterTest {
    private static final ClusterSecret SECRET = ClusterSecret.generate();
    private static final KeyPair AUTHORITY_KEY = CertificateSigner.authorityKey(SECRET);
    private static final ClusterAuthority AUTHORITY = ClusterAuthority.of(AUTHORITY_KEY.getPublic());

    @Test
    void jdkReadsTheCertificate() throws Exception {
        KeyPair key = P256.generate();
        X509Certificate member = member(key);

        assertThat(member.getVersion()).isEqualTo(3);
        assertThat(member.getIssuerX500Principal().getName()).isEqualTo("CN=" + AUTHORITY.fingerprint());
        assertThat(member.getPublicKey()).isEqualTo(key.getPublic());
        assertThat(member.getSigAlgName()).isEqualTo("SHA256withECDSA");
        assertThat(member.getNotBefore().toInstant()).isEqualTo(Instant.EPOCH);
        assertThat(member.getNotAfter().toInstant()).isEqualTo("9999-12-31T23:59:59Z");
        assertThat(member.getSerialNumber().signum()).isPositive();
        assertThat(member.getNonCriticalExtensionOIDs()).containsExactly(GrantExtension.OID);
        assertThat(member.getCriticalExtensionOIDs()).isEmpty();
        assertThat(member.getEncoded()).hasSizeLessThan(400);
        member.verify(AUTHORITY.key());
        assertThat(member(key).getSerialNumber()).isNotEqualTo(member.getSerialNumber());
    }

    @Test
    void opensslReadsTheCertificate(@TempDir Path directory) throws Exception {
        Prerequisite.program("openssl");
        JoinToken token = JoinToken.create(
                SECRET,
                Role.BACKEND,
                new Claims(List.of("*.example.com"), List.of()),
                Instant.parse("2100-01-01T00:00:00Z"));
        for (X509Certificate certificate : List.of(member(P256.generate()), token.certificate())) {
            Path file = Files.write(directory.resolve("certificate.der"), certificate.getEncoded());

            Optional<String> text = openssl("x509", "-inform", "DER", "-noout", "-text", "-in", file.toString());

            assertThat(text)
                    .hasValueSatisfying(shown -> assertThat(shown)
                            .containsPattern("Version: 3")
                            .containsPattern("Issuer: CN ?= ?" + AUTHORITY.fingerprint())
                            .containsPattern("Not After : Dec 31 23:59:59 9999 GMT")
                            .containsPattern("NIST CURVE: P-256")
                            .containsPattern("Signature Algorithm: ecdsa-with-SHA256")
                            .containsPattern(GrantExtension.OID));
        }
    }

    private static X509Certificate member(KeyPair key) {
        return new CertificateSigner(AUTHORITY.name(), AUTHORITY_KEY.getPrivate())
                .issue(key.getPublic(), Optional.of(new GrantExtension(GrantExtension.Kind.MEMBER, Grant.FULL)));
    }

    /** The output of openssl; empty if it is not installed or fails. */
    private static Optional<String> openssl(String... arguments) throws InterruptedException {
        try {
            String[] command = new String[arguments.length + 1];
            command[0] = "openssl";
            System.arraycopy(arguments, 0, command, 1, arguments.length);
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return process.waitFor(PATIENCE_MILLIS, TimeUnit.MILLISECONDS) && process.exitValue() == 0
                    ? Optional.of(text)
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
