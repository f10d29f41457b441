package io.scrimplb.membership.trust;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.util.Optional;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1EncodableVector;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1Object;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.BERTags;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERGeneralizedTime;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.DERTaggedObject;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;

/** Creates certificates that no member would create. */
final class ForgedCertificates {
    static final String RSA_SHA256 = "1.2.840.113549.1.1.11";

    private final X500Principal issuer;
    private final PrivateKey issuerKey;
    private X500Principal subject = CertificateWriter.name("anybody");
    private Optional<byte[]> extension = Optional.empty();
    private String algorithm = CertificateWriter.ECDSA_SHA256;
    private String notBefore = "20260101000000Z";
    private String notAfter = "20270101000000Z";
    private boolean versioned = true;

    private ForgedCertificates(X500Principal issuer, PrivateKey issuerKey) {
        this.issuer = issuer;
        this.issuerKey = issuerKey;
    }

    static ForgedCertificates by(X500Principal issuer, PrivateKey key) {
        return new ForgedCertificates(issuer, key);
    }

    static ForgedCertificates by(CertificateSigner issuer) {
        return new ForgedCertificates(issuer.name(), issuer.key());
    }

    ForgedCertificates granting(GrantExtension.Kind kind, Grant grant) {
        return json(new GrantExtension(kind, grant).toJson());
    }

    ForgedCertificates json(String json) {
        return extension(utf8String(json.getBytes(StandardCharsets.UTF_8)));
    }

    /** Encodes bytes as a UTF8String, even if they are not UTF-8. */
    static byte[] utf8String(byte[] content) {
        byte[] der = encode(new DEROctetString(content));
        der[0] = BERTags.UTF8_STRING;
        return der;
    }

    private static byte[] encode(ASN1Object value) {
        try {
            return value.getEncoded();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    ForgedCertificates extension(byte[] content) {
        extension = Optional.of(content);
        return this;
    }

    ForgedCertificates algorithm(String oid) {
        algorithm = oid;
        return this;
    }

    ForgedCertificates valid(String from, String until) {
        notBefore = from;
        notAfter = until;
        return this;
    }

    ForgedCertificates version1() {
        versioned = false;
        return this;
    }

    /** With an invalid signature, which is cheap. */
    X509Certificate unsignedForKey(PublicKey key) throws GeneralSecurityException {
        return assembled(toBeSigned(key), new byte[0]);
    }

    X509Certificate forKey(PublicKey key) throws GeneralSecurityException {
        DERSequence toBeSigned = toBeSigned(key);
        Signature signer = Signature.getInstance(RSA_SHA256.equals(algorithm) ? "SHA256withRSA" : "SHA256withECDSA");
        signer.initSign(issuerKey);
        signer.update(encode(toBeSigned));
        return assembled(toBeSigned, signer.sign());
    }

    private DERSequence toBeSigned(PublicKey key) {
        var fields = new ASN1EncodableVector();
        if (versioned) {
            fields.add(new DERTaggedObject(0, new ASN1Integer(2)));
        }
        fields.add(new ASN1Integer(4711));
        fields.add(new AlgorithmIdentifier(new ASN1ObjectIdentifier(algorithm)));
        fields.add(X500Name.getInstance(issuer.getEncoded()));
        fields.add(new DERSequence(new DERGeneralizedTime(notBefore), new DERGeneralizedTime(notAfter)));
        fields.add(X500Name.getInstance(subject.getEncoded()));
        fields.add(SubjectPublicKeyInfo.getInstance(key.getEncoded()));
        extension
                .map(content -> new Extension(new ASN1ObjectIdentifier(GrantExtension.OID), false, content))
                .ifPresent(grant -> fields.add(new DERTaggedObject(3, new DERSequence(grant))));
        return new DERSequence(fields);
    }

    private X509Certificate assembled(DERSequence toBeSigned, byte[] signature) throws GeneralSecurityException {
        ASN1Encodable[] parts = {
            toBeSigned, new AlgorithmIdentifier(new ASN1ObjectIdentifier(algorithm)), new DERBitString(signature)
        };
        return CertificateWriter.read(encode(new DERSequence(parts)));
    }

    static KeyPair rsa() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        // The smallest size that TLS allows. A larger key takes seconds to generate.
        generator.initialize(1024);
        return generator.generateKeyPair();
    }

    static KeyPair p384() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp384r1"));
        return generator.generateKeyPair();
    }

    /** Replaces some characters in a certificate by others of the same length. */
    static X509Certificate altered(X509Certificate certificate, String from, String to)
            throws GeneralSecurityException {
        String bytes = new String(certificate.getEncoded(), StandardCharsets.ISO_8859_1);
        return CertificateWriter.read(bytes.replace(from, to).getBytes(StandardCharsets.ISO_8859_1));
    }
}
