package io.scrimplb.proxy.spec;

import java.security.cert.X509Certificate;
import java.util.List;

/**
 * Requires mutual TLS. Every request is checked, and gets a 403 unless the client presented a trusted certificate in
 * the handshake.
 *
 * @param authorities the trusted CA certificates or individual client certificates; must not be empty
 */
public record ClientCertificateSpec(List<X509Certificate> authorities) implements AccessSpec {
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
    public String name() {
        return "client-certificate";
    }

    @Override
    public String summary() {
        return "a client certificate";
    }

    @Override
    public boolean refusesByDefault() {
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
