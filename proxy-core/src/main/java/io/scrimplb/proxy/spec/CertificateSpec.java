package io.scrimplb.proxy.spec;

import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A server certificate for TLS listeners.
 *
 * <p>The proxy picks a certificate that covers the requested server name. It prefers one that is valid now, then one
 * that is not a last resort, and then an exact match to a wildcard. If several such matches have the same key type, the
 * first wins. If nothing matches, the proxy uses the first certificate in the spec. For a client that sends no server
 * name, it prefers a certificate for the IP address.
 *
 * @param name a label for error messages and the status, such as the file path
 * @param chain the leaf certificate followed by any intermediates; must not be empty
 * @param key the RSA or EC private key, which is never displayed
 * @param issuer for a wildcard that clients reject, such as {@code *.lan}, issues the certificate that is presented
 *     instead for a host below the wildcard. It must be thread-safe and use the same key. It must not block,
 *     because QUIC handshakes call it on event loops
 * @param lastResort whether it serves only the names that no other valid certificate covers
 */
public record CertificateSpec(
        String name,
        List<X509Certificate> chain,
        PrivateKey key,
        Optional<Function<String, CertificateSpec>> issuer,
        boolean lastResort) {
    public CertificateSpec {
        chain = List.copyOf(chain);
    }

    /** Creates a certificate that is not a last resort. */
    public CertificateSpec(
            String name,
            List<X509Certificate> chain,
            PrivateKey key,
            Optional<Function<String, CertificateSpec>> issuer) {
        this(name, chain, key, issuer, false);
    }

    /** Creates a certificate that is presented as it is. */
    public CertificateSpec(String name, List<X509Certificate> chain, PrivateKey key) {
        this(name, chain, key, Optional.empty());
    }

    /** Returns a copy that yields to every other valid certificate. */
    public CertificateSpec asLastResort() {
        return new CertificateSpec(name, chain, key, issuer, true);
    }

    @Override
    public String toString() {
        return "CertificateSpec[" + name + "]";
    }
}
