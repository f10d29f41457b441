package io.scrimplb.app.acme.local;

import io.scrimplb.app.platform.certificates.CertificateChains;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.certificates.Pem;
import io.scrimplb.app.platform.certificates.PemException;
import io.scrimplb.app.platform.certificates.PrivateKeys;
import io.scrimplb.app.platform.certificates.SelfSignedCertificate;
import io.scrimplb.app.platform.peers.SealedTable;
import io.scrimplb.io.Sha256;
import io.scrimplb.membership.trust.CertificateWriter;
import io.scrimplb.membership.trust.P256;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;

/**
 * A root certificate of the local CA, in the form in which it is saved and replicated.
 *
 * @param certificate the certificate as PEM
 * @param key the private key as PEM; encrypted in messages, and empty once the root is retired
 */
record Root(String certificate, String key, long createdMillis, State state) implements SealedTable.Entry<Root> {
    /** A root only moves forward through these states. */
    enum State {
        /** Nobody has asked for the certificate, so no client trusts it. */
        UNPUBLISHED,
        /** An operator has fetched the certificate, so clients may trust it. */
        PUBLISHED,
        RETIRED
    }

    /** Lifetime of a host's certificate. Apple's systems reject more than 825 days, even from a private CA. */
    static final Duration LIFETIME = Duration.ofDays(90);

    /** How far a host's certificate is backdated, in case a client's clock is slow. */
    private static final Duration BACKDATING = Duration.ofDays(1);

    // The root's dates are fixed, so that it is usable even if the clock was wrong when it was created.
    private static final Instant NOT_BEFORE = Instant.parse("2020-01-01T00:00:00Z");
    private static final Instant NOT_AFTER = Instant.parse("2099-12-31T00:00:00Z");

    private static final int KEY_ID_BYTES = 20;

    static Root create(Instant now) {
        KeyPair pair = P256.generate();
        byte[] keyId = keyId(pair.getPublic());
        X500Principal name = CertificateWriter.name(
                "Scrimp LB local CA " + HexFormat.of().formatHex(keyId).substring(0, 8));
        var writer = new CertificateWriter(name, name, pair.getPublic(), NOT_BEFORE, NOT_AFTER)
                .addCritical(Extension.basicConstraints, new BasicConstraints(0))
                .addCritical(Extension.keyUsage, new KeyUsage(KeyUsage.keyCertSign))
                .add(Extension.extendedKeyUsage, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth))
                .add(Extension.subjectKeyIdentifier, new SubjectKeyIdentifier(keyId))
                .addCritical(Extension.nameConstraints, nameConstraints());
        String certificate = Pem.of(List.of(writer.sign(pair.getPrivate())));
        return new Root(certificate, Pem.of(pair.getPrivate()), now.toEpochMilli(), State.UNPUBLISHED);
    }

    private static NameConstraints nameConstraints() {
        GeneralSubtree[] permitted = CertificateNames.LOCAL_DOMAINS.stream()
                .map(domain -> new GeneralSubtree(new GeneralName(GeneralName.dNSName, domain)))
                .toArray(GeneralSubtree[]::new);
        // An address and a mask of zeros stand for 0.0.0.0/0 and ::/0.
        GeneralSubtree[] excluded = {
            new GeneralSubtree(new GeneralName(GeneralName.iPAddress, new DEROctetString(new byte[2 * 4]))),
            new GeneralSubtree(new GeneralName(GeneralName.iPAddress, new DEROctetString(new byte[2 * 16])))
        };
        return new NameConstraints(permitted, excluded);
    }

    /**
     * Issues a certificate for a host name or wildcard. Clients reject a wildcard for a whole local domain, such as {@code
     * *.lan}, so such a certificate comes with an issuer for the individual hosts. Their certificates have the wildcard's
     * key and dates, and are discarded when it is renewed.
     */
    CertificateSpec issue(String host, KeyPair pair, Instant now) {
        return issue(parse(), host, pair, now);
    }

    private static CertificateSpec issue(CertificateSpec own, String host, KeyPair pair, Instant now) {
        X509Certificate issuer = own.chain().get(0);

        Instant start = now.minus(BACKDATING);
        var writer = new CertificateWriter(
                        issuer.getSubjectX500Principal(),
                        CertificateWriter.name("Scrimp LB local name"),
                        pair.getPublic(),
                        start,
                        start.plus(LIFETIME))
                .addCritical(Extension.keyUsage, new KeyUsage(KeyUsage.digitalSignature))
                .add(Extension.extendedKeyUsage, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth))
                .add(Extension.authorityKeyIdentifier, new AuthorityKeyIdentifier(keyId(issuer.getPublicKey())))
                .add(Extension.subjectAlternativeName, SelfSignedCertificate.alternativeNames(host));
        boolean wholeDomain = host.startsWith("*.") && CertificateNames.LOCAL_DOMAINS.contains(host.substring(2));
        return new CertificateSpec(
                "local:" + host,
                List.of(writer.sign(own.key())),
                pair.getPrivate(),
                wholeDomain ? Optional.of(name -> issue(own, name, pair, now)) : Optional.empty());
    }

    private static byte[] keyId(PublicKey key) {
        return Arrays.copyOf(Sha256.hash(key.getEncoded()), KEY_ID_BYTES);
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private CertificateSpec parse() {
        try {
            return new CertificateSpec(
                    "root", CertificateChains.authorities(certificate), PrivateKeys.read(ascii(key)));
        } catch (PemException e) {
            throw new IllegalStateException("the root of the local CA " + e.getMessage(), e);
        }
    }

    /** Returns whether the certificate and the key can be read and belong together. A retired root needs no key. */
    boolean isIntact() {
        try {
            return state == State.RETIRED
                    || PrivateKeys.belongTogether(
                            parse().key(), parse().chain().get(0).getPublicKey());
        } catch (IllegalStateException unreadable) {
            return false;
        }
    }

    /** Returns the SHA-256 fingerprint that browsers display. The root must not be retired. */
    String fingerprint() {
        return Sha256.hex(der());
    }

    byte[] der() {
        return CertificateWriter.der(parse().chain().get(0));
    }

    Root withState(State next) {
        return new Root(certificate, next == State.RETIRED ? "" : key, createdMillis, next);
    }

    @Override
    public String secret() {
        return key;
    }

    @Override
    public Root withSecret(String text) {
        return new Root(certificate, text, createdMillis, state);
    }

    /** Omits the key. */
    @Override
    public String toString() {
        return "Root[" + createdMillis + ", " + state + "]";
    }
}
