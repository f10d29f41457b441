package io.scrimplb.membership.trust;

import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Consumer;
import javax.security.auth.x500.X500Principal;

/** Creates minimal X.509 v3 certificates (RFC 5280, 4.1). The JDK has no public API for this. Stateless. */
final class CertificateWriter {
    /** ecdsa-with-SHA256 (RFC 5758, 3.2); no parameters. */
    static final String ECDSA_SHA256 = "1.2.840.10045.4.3.2";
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
    /**
     * Certificates are valid from 1970 and never expire (RFC 5280, 4.1.2.5), so that a wrong clock cannot lock out a
     * member. Expiry would add no security, because anyone who knows the cluster secret can issue a new certificate at
     * any time.
     */
    private static final String NOT_BEFORE = "700101000000Z";

    private static final String NOT_AFTER = "99991231235959Z";
    private static final int EXTENSIONS_TAG = 3;

    private CertificateWriter() {}

    /**
     * Creates a certificate for {@code key}, signed by {@code issuer}. The {@code extension}, if present, lists the key
     * holder's permissions.
     */
    static X509Certificate signed(
            CertificateSigner issuer, X500Principal subject, PublicKey key, Optional<GrantExtension> extension) {
        byte[] toBeSigned = toBeSigned(issuer.name(), subject, key, ECDSA_SHA256, extension);
        return parsed(assembled(toBeSigned, ECDSA_SHA256, P256.sign(issuer.key(), toBeSigned)));
    }

    /**
     * Wraps a CA's public key in an unsigned certificate (RFC 9925, 3), for APIs that need a certificate as their trust
     * anchor. The certificate itself proves nothing.
     */
    static X509Certificate unsigned(X500Principal name, PublicKey key) {
        byte[] toBeSigned = toBeSigned(name, name, key, UNSIGNED, Optional.empty());
        return parsed(assembled(toBeSigned, UNSIGNED, new byte[0]));
    }

    static X500Principal name(String commonName) {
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

    static byte[] der(X509Certificate certificate) {
        try {
            return certificate.getEncoded();
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("cannot encode a certificate", e);
        }
    }

    private static byte[] toBeSigned(
            X500Principal issuer,
            X500Principal subject,
            PublicKey key,
            String algorithm,
            Optional<GrantExtension> extension) {
        Consumer<DerWriter> fields = certificate -> {
            certificate
                    .explicit(0, version -> version.integer(VERSION_3))
                    .integer(new BigInteger(SERIAL_BITS, new SecureRandom()).setBit(SERIAL_BITS - 1))
                    .sequence(identifier -> identifier.oid(algorithm))
                    .encoded(issuer.getEncoded())
                    .sequence(validity -> validity.utcTime(NOT_BEFORE).generalizedTime(NOT_AFTER))
                    .encoded(subject.getEncoded())
                    .encoded(key.getEncoded());
            extension.ifPresent(grant -> certificate.explicit(
                    EXTENSIONS_TAG,
                    extensions -> extensions.sequence(list ->
                            list.sequence(one -> one.oid(GrantExtension.OID).octetString(grant.encoded())))));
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
}
