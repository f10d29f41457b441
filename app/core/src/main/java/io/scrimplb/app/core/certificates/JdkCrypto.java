package io.scrimplb.app.core.certificates;

import io.scrimplb.membership.trust.DerWriter;
import io.scrimplb.membership.trust.P256;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.util.Collection;
import java.util.HexFormat;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * Certificate signatures, SHA-256 and client TLS contexts, implemented with the providers of the JDK.
 */
public final class JdkCrypto {
    /** The OID of ecdsa-with-SHA256 (RFC 5758, 3.2), which takes no parameters. */
    public static final String ECDSA_SHA256 = "1.2.840.10045.4.3.2";

    private JdkCrypto() {}

    /**
     * Signs a certificate or signing request. Returns a DER SEQUENCE of the content, the algorithm and the signature
     * (RFC 5280, 4.1).
     */
    public static byte[] signed(PrivateKey key, byte[] content) {
        byte[] signature = P256.sign(key, content);
        return DerWriter.bytesOf(writer -> writer.sequence(whole -> whole.encoded(content)
                .sequence(algorithm -> algorithm.oid(ECDSA_SHA256))
                .bitString(signature)));
    }

    /** Returns the SHA-256 hash of the concatenated parts. */
    public static byte[] sha256(byte[]... parts) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            for (byte[] part : parts) {
                digest.update(part);
            }
            return digest.digest();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK does not support SHA-256", e);
        }
    }

    /** Returns a client TLS context that trusts only the given CAs. */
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

    /** Returns the bytes as lower-case hexadecimal. */
    public static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }
}
