package io.scrimplb.proxy.spec;

import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * A server certificate for TLS listeners, selected by the names in its leaf certificate. An exact name takes precedence
 * over a wildcard. Among certificates with the same key type, the earlier in the spec wins. Clients that send an
 * unknown server name, or none, receive the first certificate in the spec.
 *
 * @param name a label for error messages and the status, such as the file path
 * @param chain the leaf certificate followed by any intermediates; must not be empty
 * @param key the leaf's RSA or EC private key, which is never displayed
 */
public record CertificateSpec(String name, List<X509Certificate> chain, PrivateKey key) {
    public CertificateSpec {
        chain = List.copyOf(chain);
    }

    @Override
    public String toString() {
        return "CertificateSpec[" + name + "]";
    }
}
