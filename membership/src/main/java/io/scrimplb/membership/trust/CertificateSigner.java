package io.scrimplb.membership.trust;

import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Optional;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERUTF8String;

/**
 * The name and key used to sign member certificates. They belong either to the cluster's CA or to a join token, which
 * has a signing key of its own.
 *
 * @param name the issuer name in signed certificates
 * @param key the signing key, which is never logged or sent
 */
record CertificateSigner(X500Principal name, PrivateKey key) {
    private static final String DERIVATION_SALT = "scrimp-lb cluster authority v1";
    private static final String DERIVATION_INFO = "P-256 scalar";

    /**
     * Derives the cluster CA's key pair from the secret. Every process gets the same result, regardless of the JDK. For
     * a passphrase, this takes up to half a second.
     */
    static KeyPair authorityKey(ClusterSecret secret) {
        byte[] material = secret.keyingMaterial();
        byte[] seed = Hkdf.derive(DERIVATION_SALT, material, DERIVATION_INFO, P256.SCALAR_SEED_BYTES);
        try {
            return P256.derive(seed);
        } finally {
            Arrays.fill(material, (byte) 0);
            Arrays.fill(seed, (byte) 0);
        }
    }

    X509Certificate issue(PublicKey subject, Optional<GrantExtension> extension) {
        X500Principal subjectName = CertificateWriter.name(ClusterAuthority.shortFingerprint(subject));
        CertificateWriter writer = CertificateWriter.forCluster(name, subjectName, subject);
        extension.ifPresent(
                grant -> writer.add(new ASN1ObjectIdentifier(GrantExtension.OID), new DERUTF8String(grant.toJson())));
        return writer.sign(key);
    }

    @Override
    public String toString() {
        return "CertificateSigner[" + name + "]";
    }
}
