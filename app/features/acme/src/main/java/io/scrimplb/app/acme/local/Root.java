package io.scrimplb.app.acme.local;

import io.scrimplb.app.core.certificates.CertificateChains;
import io.scrimplb.app.core.certificates.CertificateNames;
import io.scrimplb.app.core.certificates.JdkCrypto;
import io.scrimplb.app.core.certificates.Pem;
import io.scrimplb.app.core.certificates.PemException;
import io.scrimplb.app.core.certificates.PrivateKeys;
import io.scrimplb.app.core.certificates.SelfSignedCertificate;
import io.scrimplb.membership.trust.CertificateWriter;
import io.scrimplb.membership.trust.DerWriter;
import io.scrimplb.membership.trust.P256;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import javax.security.auth.x500.X500Principal;

/**
 * A root certificate of the local CA, in the form in which it is saved and replicated.
 *
 * @param certificate the certificate as PEM
 * @param key the private key as PEM; encrypted in messages, and empty once the root is retired
 */
record Root(String certificate, String key, long createdMillis, State state) {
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

    // The extensions and their values are defined in RFC 5280, 4.2.1.
    private static final String SUBJECT_KEY_ID = "2.5.29.14";
    private static final String KEY_USAGE = "2.5.29.15";
    private static final String BASIC_CONSTRAINTS = "2.5.29.19";
    private static final String NAME_CONSTRAINTS = "2.5.29.30";
    private static final String AUTHORITY_KEY_ID = "2.5.29.35";
    private static final String EXTENDED_KEY_USAGE = "2.5.29.37";
    private static final String SERVER_AUTHENTICATION = "1.3.6.1.5.5.7.3.1";
    private static final Set<String> CRITICAL = Set.of(KEY_USAGE, BASIC_CONSTRAINTS, NAME_CONSTRAINTS);
    private static final byte[] USAGE_SIGN_CERTIFICATES = {0x03, 0x02, 0x02, 0x04};
    private static final byte[] USAGE_DIGITAL_SIGNATURE = {0x03, 0x02, 0x07, (byte) 0x80};
    private static final int KEY_ID_TAG = 0x80;
    private static final int KEY_ID_BYTES = 20;
    private static final int IP_ADDRESS_TAG = 0x87;

    static Root create(Instant now) {
        KeyPair pair = P256.generate();
        byte[] keyId = keyId(pair.getPublic());
        X500Principal name = CertificateWriter.name(
                "Scrimp LB local CA " + JdkCrypto.hex(keyId).substring(0, 8));
        byte[] extensions = DerWriter.bytesOf(list -> {
            add(
                    list,
                    BASIC_CONSTRAINTS,
                    value -> value.sequence(ca -> ca.bool(true).integer(BigInteger.ZERO)));
            add(list, KEY_USAGE, value -> value.encoded(USAGE_SIGN_CERTIFICATES));
            add(list, EXTENDED_KEY_USAGE, Root::writePurpose);
            add(list, SUBJECT_KEY_ID, value -> value.octetString(keyId));
            add(list, NAME_CONSTRAINTS, value -> value.sequence(Root::writeNameConstraints));
        });
        var writer = new CertificateWriter(name, name, pair.getPublic(), NOT_BEFORE, NOT_AFTER, extensions);
        String certificate = Pem.of(List.of(writer.sign(pair.getPrivate())));
        return new Root(certificate, Pem.of(pair.getPrivate()), now.toEpochMilli(), State.UNPUBLISHED);
    }

    private static void writeNameConstraints(DerWriter constraints) {
        constraints.explicit(0, permitted -> {
            for (String domain : CertificateNames.LOCAL_DOMAINS) {
                permitted.sequence(subtree -> subtree.value(SelfSignedCertificate.DNS_NAME, ascii(domain)));
            }
        });
        // An address and a mask of zeros stand for 0.0.0.0/0 and ::/0.
        constraints.explicit(
                1,
                excluded -> excluded.sequence(ipv4 -> ipv4.value(IP_ADDRESS_TAG, new byte[2 * 4]))
                        .sequence(ipv6 -> ipv6.value(IP_ADDRESS_TAG, new byte[2 * 16])));
    }

    private static void writePurpose(DerWriter value) {
        value.sequence(purposes -> purposes.oid(SERVER_AUTHENTICATION));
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
        byte[] issuerId = keyId(issuer.getPublicKey());
        byte[] names = SelfSignedCertificate.alternativeNames(host);
        byte[] extensions = DerWriter.bytesOf(list -> {
            add(list, KEY_USAGE, value -> value.encoded(USAGE_DIGITAL_SIGNATURE));
            add(list, EXTENDED_KEY_USAGE, Root::writePurpose);
            add(list, AUTHORITY_KEY_ID, value -> value.sequence(id -> id.value(KEY_ID_TAG, issuerId)));
            add(list, SelfSignedCertificate.SUBJECT_ALTERNATIVE_NAME, value -> value.encoded(names));
        });
        Instant start = now.minus(BACKDATING);
        var writer = new CertificateWriter(
                issuer.getSubjectX500Principal(),
                CertificateWriter.name("Scrimp LB local name"),
                pair.getPublic(),
                start,
                start.plus(LIFETIME),
                extensions);
        boolean wholeDomain = host.startsWith("*.") && CertificateNames.LOCAL_DOMAINS.contains(host.substring(2));
        return new CertificateSpec(
                "local:" + host,
                List.of(writer.sign(own.key())),
                pair.getPrivate(),
                wholeDomain ? Optional.of(name -> issue(own, name, pair, now)) : Optional.empty());
    }

    private static void add(DerWriter extensions, String oid, Consumer<DerWriter> value) {
        extensions.sequence(extension -> {
            extension.oid(oid);
            if (CRITICAL.contains(oid)) {
                extension.bool(true);
            }
            extension.octetString(DerWriter.bytesOf(value));
        });
    }

    private static byte[] keyId(PublicKey key) {
        return Arrays.copyOf(JdkCrypto.sha256(key.getEncoded()), KEY_ID_BYTES);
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
        return JdkCrypto.hex(JdkCrypto.sha256(der()));
    }

    byte[] der() {
        return CertificateWriter.der(parse().chain().get(0));
    }

    Root withState(State next) {
        return new Root(certificate, next == State.RETIRED ? "" : key, createdMillis, next);
    }

    Root withKey(String text) {
        return new Root(certificate, text, createdMillis, state);
    }

    /** Omits the key. */
    @Override
    public String toString() {
        return "Root[" + createdMillis + ", " + state + "]";
    }
}
