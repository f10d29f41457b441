package io.scrimplb.app.platform.certificates;

import io.scrimplb.membership.trust.CertificateWriter;
import io.scrimplb.membership.trust.P256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;

/** A certificate authority for tests. */
public final class TestCertificateAuthority {

    private final String name;
    private final KeyPair pair;
    private final X509Certificate certificate;

    private TestCertificateAuthority(String name, KeyPair pair, X509Certificate certificate) {
        this.name = name;
        this.pair = pair;
        this.certificate = certificate;
    }

    /** A certificate with its intermediates and its key. */
    public record Issued(List<X509Certificate> chain, KeyPair pair) {
        public X509Certificate leaf() {
            return chain.get(0);
        }

        public String chainPem() {
            return pem(chain.toArray(X509Certificate[]::new));
        }

        public String keyPem() {
            return Pem.of(pair.getPrivate());
        }

        /** Replaces both files, first the chain. */
        public void write(Path chainFile, Path keyFile) throws IOException {
            replace(chainFile, chainPem());
            replace(keyFile, keyPem());
        }
    }

    public static TestCertificateAuthority root(String name) {
        KeyPair pair = P256.generate();
        return new TestCertificateAuthority(
                name, pair, signed(name, pair, name, pair, true, List.of(), Duration.ofDays(10)));
    }

    /** Has the name of Cloudflare's CA for origin certificates with EC keys. */
    public static TestCertificateAuthority cloudflareOrigin() {
        return root("CloudFlare Origin SSL ECC Certificate Authority");
    }

    /** An authority below this one. */
    public TestCertificateAuthority intermediate(String below) {
        KeyPair own = P256.generate();
        return new TestCertificateAuthority(
                below, own, signed(name, pair, below, own, true, List.of(), Duration.ofDays(10)));
    }

    public X509Certificate certificate() {
        return certificate;
    }

    public Issued issue(String... hosts) {
        return issueFor(Duration.ofDays(60), hosts);
    }

    /** @param left time until it expires; it is valid since a hundred days ago */
    public Issued issueFor(Duration left, String... hosts) {
        KeyPair own = P256.generate();
        X509Certificate leaf = signed(name, pair, hosts[0], own, false, List.of(hosts), left);
        List<X509Certificate> chain = new ArrayList<>(List.of(leaf));
        if (!certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
            chain.add(certificate);
        }
        return new Issued(chain, own);
    }

    /** A self-signed certificate without a host. */
    static Issued nameless(Duration left) {
        KeyPair own = P256.generate();
        return new Issued(List.of(signed("nameless", own, "nameless", own, false, List.of(), left)), own);
    }

    public static String pem(X509Certificate... certificates) {
        return Pem.of(List.of(certificates));
    }

    /** Replaces a file atomically. */
    public static void replace(Path file, String text) throws IOException {
        Path fresh = file.resolveSibling(file.getFileName() + ".new");
        Files.writeString(fresh, text);
        Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    private static X509Certificate signed(
            String issuer,
            KeyPair issuerPair,
            String subject,
            KeyPair own,
            boolean authority,
            List<String> hosts,
            Duration left) {
        Instant now = Instant.now();
        var writer = new CertificateWriter(
                        CertificateWriter.name(issuer),
                        CertificateWriter.name(subject),
                        own.getPublic(),
                        now.minus(Duration.ofDays(100)),
                        now.plus(left))
                .addCritical(Extension.basicConstraints, new BasicConstraints(authority));
        if (!hosts.isEmpty()) {
            writer.add(
                    Extension.subjectAlternativeName,
                    new GeneralNames(hosts.stream()
                            .map(host -> new GeneralName(GeneralName.dNSName, host))
                            .toArray(GeneralName[]::new)));
        }
        return writer.sign(issuerPair.getPrivate());
    }
}
