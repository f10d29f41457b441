package io.scrimplb.membership.trust;

import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.function.Consumer;
import javax.security.auth.x500.X500Principal;

/**
 * Writes an X.509 v3 certificate (RFC 5280, 4.1) with the given fields. The JDK has no public API for this.
 *
 * @param key the subject's public key
 * @param extensions the concatenated DER encodings of the extensions; may be empty
 */
public record CertificateWriter(
        X500Principal issuer,
        X500Principal subject,
        PublicKey key,
        Instant notBefore,
        Instant notAfter,
        byte[] extensions) {
    /** ecdsa-with-SHA256 (RFC 5758, 3.2); no parameters. */
    public static final String ECDSA_SHA256 = "1.2.840.10045.4.3.2";
    /** id-alg-unsigned (RFC 9925, 3). */
    private static final String UNSIGNED = "1.3.6.1.5.5.7.6.36";

    private static final String COMMON_NAME = "2.5.4.3";
    /** X.509 numbers its versions from zero, so version 3 is encoded as 2. */
    private static final BigInteger VERSION_3 = BigInteger.TWO;
    /**
     * Number of random bits in a serial number. Serial numbers must be unique, positive and at most 20 bytes long (RFC
     * 5280, 4.1.2.2).
     */
    private static final int SERIAL_BITS = 127;

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMddHHmmss'Z'").withZone(ZoneOffset.UTC);

    /** The end of 9999, which marks a certificate that never expires (RFC 5280, 4.1.2.5). */
    private static final Instant NEVER = Instant.ofEpochSecond(253_402_300_799L);

    private static final int EXTENSIONS_TAG = 3;

    /**
     * Describes a certificate for use within the cluster. It is valid from 1970 and never expires, so that a wrong clock
     * cannot lock out a member. Expiry would add no security, because anyone who knows the cluster secret can issue a new
     * certificate at any time.
     */
    static CertificateWriter forCluster(X500Principal issuer, X500Principal subject, PublicKey key, byte[] extensions) {
        return new CertificateWriter(issuer, subject, key, Instant.EPOCH, NEVER, extensions);
    }

    /** Creates the certificate, signed with the issuer's P-256 key. */
    public X509Certificate sign(PrivateKey issuerKey) {
        return parsed(signed(issuerKey, toBeSigned(ECDSA_SHA256)));
    }

    /** Signs a certificate or signing request. Returns a DER SEQUENCE of the content, the algorithm and the signature. */
    public static byte[] signed(PrivateKey key, byte[] content) {
        return assembled(content, ECDSA_SHA256, P256.sign(key, content));
    }

    /**
     * Wraps a CA's public key in an unsigned certificate (RFC 9925, 3), for APIs that need a certificate as their trust
     * anchor. The certificate itself proves nothing.
     */
    static X509Certificate unsigned(X500Principal name, PublicKey key) {
        byte[] toBeSigned = forCluster(name, name, key, new byte[0]).toBeSigned(UNSIGNED);
        return parsed(assembled(toBeSigned, UNSIGNED, new byte[0]));
    }

    public static X500Principal name(String commonName) {
        return new X500Principal(DerWriter.bytesOf(name -> name.sequence(parts ->
                parts.set(part -> part.sequence(pair -> pair.oid(COMMON_NAME).utf8(commonName))))));
    }

    /**
     * Parses a certificate from an untrusted source.
     *
     * @throws CertificateException if the bytes are not exactly one certificate in DER
     */
    static X509Certificate read(byte[] der) throws CertificateException {
        try {
            X509Certificate certificate = (X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
            // Require the input to be exactly the certificate's DER encoding. CertificateFactory alone would also
            // accept PEM or trailing bytes.
            if (!Arrays.equals(certificate.getEncoded(), der)) {
                throw new CertificateException("expected exactly one DER-encoded certificate");
            }
            return certificate;
        } catch (RuntimeException e) {
            throw new CertificateException("it is not a certificate", e);
        }
    }

    public static byte[] der(X509Certificate certificate) {
        try {
            return certificate.getEncoded();
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("cannot encode a certificate", e);
        }
    }

    private byte[] toBeSigned(String algorithm) {
        Consumer<DerWriter> fields = certificate -> {
            certificate
                    .explicit(0, version -> version.integer(VERSION_3))
                    .integer(new BigInteger(SERIAL_BITS, new SecureRandom()).setBit(SERIAL_BITS - 1))
                    .sequence(identifier -> identifier.oid(algorithm))
                    .encoded(issuer.getEncoded())
                    .sequence(validity -> time(time(validity, notBefore), notAfter))
                    .encoded(subject.getEncoded())
                    .encoded(key.getEncoded());
            if (extensions.length > 0) {
                certificate.explicit(EXTENSIONS_TAG, all -> all.sequence(list -> list.encoded(extensions)));
            }
        };
        return DerWriter.bytesOf(writer -> writer.sequence(fields));
    }

    private static byte[] assembled(byte[] toBeSigned, String algorithm, byte[] signature) {
        return DerWriter.bytesOf(writer -> writer.sequence(certificate -> certificate
                .encoded(toBeSigned)
                .sequence(identifier -> identifier.oid(algorithm))
                .bitString(signature)));
    }

    private static X509Certificate parsed(byte[] der) {
        try {
            return read(der);
        } catch (CertificateException e) {
            throw new IllegalStateException("cannot parse the generated certificate", e);
        }
    }

    /** Writes a time, using a two-digit year for dates through 2049 (RFC 5280, 4.1.2.5). */
    private static DerWriter time(DerWriter writer, Instant instant) {
        String text = TIME.format(instant);
        return text.compareTo("2050") < 0 ? writer.utcTime(text.substring(2)) : writer.generalizedTime(text);
    }
}
