package io.scrimplb.app.platform.certificates;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.bouncycastle.util.io.pem.PemObject;
import org.jspecify.annotations.Nullable;

/**
 * Reads certificates from PEM files and puts them in the order in which a server sends them (RFC 8446, 4.4.2).
 * Stateless.
 */
public final class CertificateChains {
    /** The maximum number of certificates in a chain. This is generous, since clients accept only about ten. */
    private static final int MAX_CHAIN = 20;

    private CertificateChains() {}

    /** Parses CA certificates, in any order, from PEM text. */
    public static List<X509Certificate> authorities(String pem) throws PemException {
        return read(pem.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Returns the certificates of a PEM file in file order, without duplicates. The result is never empty. */
    public static List<X509Certificate> read(byte[] file) throws PemException {
        List<PemObject> blocks = Pem.blocks(file);
        Set<X509Certificate> found = new LinkedHashSet<>();
        for (PemObject block : blocks) {
            if (block.getType().equals("CERTIFICATE") || block.getType().equals("X509 CERTIFICATE")) {
                found.add(certificate(block.getContent()));
            } else if (block.getType().equals("TRUSTED CERTIFICATE")) {
                throw new PemException("contains a TRUSTED CERTIFICATE, which only OpenSSL reads; convert it with:"
                        + " openssl x509 -in FILE");
            }
        }
        if (found.isEmpty()) {
            throw new PemException(
                    blocks.isEmpty()
                            ? "is not a PEM file: it has no line -----BEGIN CERTIFICATE-----"
                            : "contains no certificate");
        }
        return List.copyOf(found);
    }

    private static X509Certificate certificate(byte[] der) throws PemException {
        try {
            return (X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
        } catch (CertificateException | RuntimeException damaged) {
            throw new PemException("contains a certificate that cannot be read; it is damaged");
        }
    }

    /**
     * A chain in the order in which it is sent to clients.
     *
     * @param certificates the server certificate first, with each certificate followed by its issuer
     * @param rearranged whether the file had a different order or contained unrelated certificates
     */
    public record Ordered(List<X509Certificate> certificates, boolean rearranged) {}

    /** Builds the chain for a key from the given certificates. Returns empty if no certificate matches the key. */
    public static Optional<Ordered> ordered(List<X509Certificate> available, PrivateKey key) {
        return available.stream()
                .filter(candidate -> PrivateKeys.belongTogether(key, candidate.getPublicKey()))
                .findFirst()
                .map(leaf -> ordered(available, leaf));
    }

    private static Ordered ordered(List<X509Certificate> available, X509Certificate leaf) {
        List<X509Certificate> rest = new ArrayList<>(available);
        rest.remove(leaf);
        List<X509Certificate> chain = new ArrayList<>(List.of(leaf));
        X509Certificate last = leaf;
        while (!rest.isEmpty() && chain.size() < MAX_CHAIN) {
            X509Certificate issuer = issuer(last, rest);
            if (issuer == null) {
                break;
            }
            rest.remove(issuer);
            chain.add(issuer);
            last = issuer;
        }
        return new Ordered(List.copyOf(chain), !chain.equals(available));
    }

    private static @Nullable X509Certificate issuer(X509Certificate subject, List<X509Certificate> candidates) {
        for (X509Certificate candidate : candidates) {
            if (candidate.getSubjectX500Principal().equals(subject.getIssuerX500Principal())) {
                try {
                    subject.verify(candidate.getPublicKey());
                    return candidate;
                } catch (GeneralSecurityException another) {
                    // This candidate has the issuer's name but not its key. Keep looking, because a CA can have several
                    // keys under one name.

                }
            }
        }
        return null;
    }

    /** Returns whether a server's chain, which must not be empty, leads to a CA that this machine trusts. */
    public static boolean isTrusted(List<X509Certificate> chain) {
        try {
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init((KeyStore) null);
            // UNKNOWN is the JDK's name for the key exchange of TLS 1.3.
            ((X509TrustManager) factory.getTrustManagers()[0])
                    .checkServerTrusted(chain.toArray(X509Certificate[]::new), "UNKNOWN");
            return true;
        } catch (GeneralSecurityException | RuntimeException untrusted) {
            // The exception is unchecked if the machine has no CAs at all.
            return false;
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
}
