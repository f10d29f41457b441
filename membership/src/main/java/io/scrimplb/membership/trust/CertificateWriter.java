package io.scrimplb.membership.trust;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import java.util.Locale;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERUTF8String;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.NoSignatureContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Writes an X.509 v3 certificate (RFC 5280, 4.1). Bouncy Castle encodes it, and the JDK signs and parses it. Not
 * thread-safe.
 */
public final class CertificateWriter {
    /** ecdsa-with-SHA256 (RFC 5758, 3.2); no parameters. */
    static final String ECDSA_SHA256 = "1.2.840.10045.4.3.2";
    /**
     * Number of random bits in a serial number. Serial numbers must be unique, positive and at most 20 bytes long (RFC
     * 5280, 4.1.2.2).
     */
    private static final int SERIAL_BITS = 127;

    /** The end of 9999, which marks a certificate that never expires (RFC 5280, 4.1.2.5). */
    private static final Instant NEVER = Instant.ofEpochSecond(253_402_300_799L);

    private final X509v3CertificateBuilder builder;

    /** Starts a certificate for the subject's public key, with a random serial number and no extensions. */
    public CertificateWriter(
            X500Principal issuer, X500Principal subject, PublicKey key, Instant notBefore, Instant notAfter) {
        builder = new X509v3CertificateBuilder(
                X500Name.getInstance(issuer.getEncoded()),
                new BigInteger(SERIAL_BITS, new SecureRandom()).setBit(SERIAL_BITS - 1),
                Date.from(notBefore),
                Date.from(notAfter),
                Locale.ROOT,
                X500Name.getInstance(subject.getEncoded()),
                SubjectPublicKeyInfo.getInstance(key.getEncoded()));
    }

    /**
     * Describes a certificate for use within the cluster. It is valid from 1970 and never expires, so that a wrong clock
     * cannot lock out a member. Expiry would add no security, because anyone who knows the cluster secret can issue a new
     * certificate at any time.
     */
    static CertificateWriter forCluster(X500Principal issuer, X500Principal subject, PublicKey key) {
        return new CertificateWriter(issuer, subject, key, Instant.EPOCH, NEVER);
    }

    /** Adds an extension that a reader may ignore. Each type can be added once. */
    public CertificateWriter add(ASN1ObjectIdentifier type, ASN1Encodable value) {
        return add(type, false, value);
    }

    /** Adds an extension that a reader must understand. Each type can be added once. */
    public CertificateWriter addCritical(ASN1ObjectIdentifier type, ASN1Encodable value) {
        return add(type, true, value);
    }

    private CertificateWriter add(ASN1ObjectIdentifier type, boolean critical, ASN1Encodable value) {
        try {
            builder.addExtension(type, critical, value);
            return this;
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot encode the extension " + type, e);
        }
    }

    /** Creates the certificate, signed with the issuer's P-256 key. */
    public X509Certificate sign(PrivateKey issuerKey) {
        try {
            return build(new JcaContentSignerBuilder("SHA256withECDSA").build(issuerKey));
        } catch (OperatorCreationException e) {
            throw new IllegalArgumentException("cannot sign with this key", e);
        }
    }

    /**
     * Wraps a CA's public key in an unsigned certificate (RFC 9925, 3), for APIs that need a certificate as their trust
     * anchor. The certificate itself proves nothing.
     */
    static X509Certificate unsigned(X500Principal name, PublicKey key) {
        return forCluster(name, name, key).build(new NoSignatureContentSigner());
    }

    public static X500Principal name(String commonName) {
        // The JDK would choose a PrintableString, but issued certificates name their issuer in a UTF8String.
        RDN[] parts = {new RDN(BCStyle.CN, new DERUTF8String(commonName))};
        try {
            return new X500Principal(new X500Name(parts).getEncoded());
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot encode the name " + commonName, e);
        }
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

    private X509Certificate build(ContentSigner signer) {
        try {
            return read(builder.build(signer).getEncoded());
        } catch (IOException | CertificateException e) {
            throw new IllegalStateException("cannot parse the generated certificate", e);
        }
    }
}
