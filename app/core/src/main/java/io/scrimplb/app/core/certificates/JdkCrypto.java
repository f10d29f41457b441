package io.scrimplb.app.core.certificates;

import io.scrimplb.membership.trust.DerWriter;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.spec.ECGenParameterSpec;
import java.util.Collection;
import java.util.HexFormat;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * Keys of the curve P-256, signatures with them (ECDSA), and SHA-256, as the JDK has them. Every authority supports
 * these. Stateless.
 */
public final class JdkCrypto {
    /** ecdsa-with-SHA256 (RFC 5758, 3.2); no parameters. */
    public static final String ECDSA_SHA256 = "1.2.840.10045.4.3.2";

    private JdkCrypto() {}

    public static KeyPair generate() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw unavailable(e);
        }
    }

    /**
     * Signs a certificate or a signing request: the content, the algorithm and the signature, as one SEQUENCE in DER
     * (RFC 5280, 4.1).
     */
    public static byte[] signed(PrivateKey key, byte[] content) {
        byte[] signature = sign(key, content);
        return DerWriter.bytesOf(writer -> writer.sequence(whole -> whole.encoded(content)
                .sequence(algorithm -> algorithm.oid(ECDSA_SHA256))
                .bitString(signature)));
    }

    private static byte[] sign(PrivateKey key, byte[] message) {
        try {
            Signature signer = Signature.getInstance("SHA256withECDSA");
            signer.initSign(key);
            signer.update(message);
            return signer.sign();
        } catch (GeneralSecurityException e) {
            throw unavailable(e);
        }
    }

    /** SHA-256 of the joined parts. */
    public static byte[] sha256(byte[]... parts) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            for (byte[] part : parts) {
                digest.update(part);
            }
            return digest.digest();
        } catch (GeneralSecurityException e) {
            throw unavailable(e);
        }
    }

    /** TLS for a client that trusts only these authorities. */
    public static SSLContext trusting(Collection<? extends Certificate> roots)
            throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (Certificate root : roots) {
            store.setCertificateEntry("root-" + store.size(), root);
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, factory.getTrustManagers(), null);
        return context;
    }

    /** In lower case. */
    public static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }

    private static IllegalStateException unavailable(GeneralSecurityException e) {
        return new IllegalStateException("this JDK cannot do P-256 with SHA-256 (jdk.crypto.ec)", e);
    }
}
