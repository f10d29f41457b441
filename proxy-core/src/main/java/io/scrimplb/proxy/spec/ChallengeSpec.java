package io.scrimplb.proxy.spec;

import java.util.Locale;

/** A challenge of a certificate authority (RFC 8555). It is answered as long as it is in the spec. */
public sealed interface ChallengeSpec {
    /**
     * Answered at {@code /.well-known/acme-challenge/<token>} of every HTTP listener, for any host, before routes and redirects
     * (RFC 8555, 8.3).
     *
     * @param token letters, digits, {@code -} and {@code _}
     * @param content body of the answer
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
