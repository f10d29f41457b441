package io.scrimplb.proxy.tls;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The ClientHello fields that the proxy needs (RFC 8446, 4.1.2; RFC 5246, 7.4.1.2). Lists keep the client's order. The
 * proxy does not act on the dummy GREASE values (RFC 8701) that clients may send.
 *
 * @param serverName the requested host name, in lower case and without a trailing dot. Null if the client sent no name,
 *     an invalid name or an IP address (forbidden by RFC 6066, 3)
 * @param protocols the offered application protocols (RFC 7301); may be empty
 * @param version13 whether TLS 1.3 is offered
 * @param cipherSuites the cipher suite codes
 * @param signatureSchemes the signature scheme codes; may be empty
 * @param groups the named group codes; may be empty
 */
public record ClientHello(
        @Nullable String serverName,
        List<String> protocols,
        boolean version13,
        List<Integer> cipherSuites,
        List<Integer> signatureSchemes,
        List<Integer> groups) {
    /** The ALPN protocol that a certificate authority offers when it connects to validate a host (RFC 8737, 6.2). */
    static final String ACME = "acme-tls/1";

    /**
     * Returns a ClientHello like that of a modern browser.
     *
     * @param host the requested host, which may be an IP address
     */
    public static ClientHello ofBrowser(String host) {
        List<Integer> suites = new ArrayList<>(TlsParameters.ECDSA_SUITES);
        suites.addAll(TlsParameters.RSA_SUITES);
        return new ClientHello(
                ClientHelloParser.hostName(host),
                TlsContextFactory.clientProtocols(true),
                true,
                suites,
                KeyKind.ALL_SCHEMES,
                List.of());
    }

    /** Returns whether this is a CA's validation request, which offers only the ACME protocol (RFC 8737, 3). */
    public boolean isAcmeChallenge() {
        return protocols.size() == 1 && ACME.equals(protocols.get(0));
    }
}
