package io.scrimplb.proxy.spec;

import java.security.cert.X509Certificate;
import java.util.List;

/**
 * Requires a client certificate (mutual TLS), and rejects other clients with a 403. The certificate is requested in the
 * TLS handshake and checked on every request.
 *
 * @param authorities the trusted certificates, at least one; a client's certificate must be in this list or be signed
 *     by an entry in it
 */
public record ClientCertificateSpec(List<X509Certificate> authorities) implements FilterSpec {
    /** The header that carries the client certificate's subject, as ASCII in RFC 4514 format. */
    public static final String SUBJECT_HEADER = "X-Client-Subject";

    /** The header that carries the client certificate (RFC 9440, 2.2). */
    public static final String CERTIFICATE_HEADER = "Client-Cert";

    /**
     * The header for a client's certificate chain. The proxy never sets it, but removes it from requests, because an
     * application that implements RFC 9440 would trust a forged value.
     */
    public static final String CHAIN_HEADER = "Client-Cert-Chain";

    public ClientCertificateSpec {
        authorities = List.copyOf(authorities);
    }

    @Override
    public Protection protection() {
        return Protection.ACCESS;
    }

    /**
     * Returns true, so that this filter also applies to raw TCP and other connections that are relayed without parsing.
     * The proxy cannot see a client certificate on those, so it rejects them rather than letting them bypass the check.
     */
    @Override
    public boolean judgesConnections() {
        return true;
    }

    @Override
    public List<String> replacedHeaders() {
        return List.of(SUBJECT_HEADER, CERTIFICATE_HEADER, CHAIN_HEADER);
    }

    @Override
    public String toString() {
        return "ClientCertificateSpec"
                + authorities.stream()
                        .map(X509Certificate::getSubjectX500Principal)
                        .toList();
    }
}
