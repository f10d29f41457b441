package io.scrimplb.proxy.tls;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a client's first TLS message (RFC 8446, 4.1.2; RFC 5246, 7.4.1.2) that decide how it is served. The engine
 * checks the rest, including the reserved values of RFC 8701 (GREASE). Lists are in the client's order.
 *
 * @param serverName the requested host, in lower case and without a trailing dot; null if there is none, or if it is an IP
 *     address (forbidden by RFC 6066, 3) or otherwise not a host name
 * @param protocols application protocols (RFC 7301); empty if none is offered
 * @param version13 whether TLS 1.3 is offered
 * @param cipherSuites as numbers
 * @param signatureSchemes as numbers; empty if the client sends no list
 * @param groups named groups as numbers; empty if the client sends no list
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
