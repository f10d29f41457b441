package io.scrimplb.proxy.spec;

import java.util.Locale;

/**
 * An ACME challenge (RFC 8555), with which a certificate authority verifies control of a domain. The proxy answers the
 * challenge for as long as it is in the spec.
 */
public sealed interface ChallengeSpec {
    /**
     * An HTTP-01 challenge (RFC 8555, 8.3). Every HTTP listener serves it at {@code
     * /.well-known/acme-challenge/<token>} for any host, taking precedence over routes and redirects.
     *
     * @param token consists of letters, digits, {@code -} and {@code _}
     * @param content the response body
     */
    record Http(String token, String content) implements ChallengeSpec {}

    /**
     * A TLS-ALPN-01 challenge (RFC 8737). Every TLS listener presents the given certificate to a client that asks for
     * this host and offers only the protocol {@code acme-tls/1}.
     *
     * @param host exact name; converted to lower case
     */
    record TlsAlpn(String host, CertificateSpec certificate) implements ChallengeSpec {
        public TlsAlpn {
            host = host.toLowerCase(Locale.ROOT);
        }
    }
}
