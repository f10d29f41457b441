package io.scrimplb.app.routing.registry;

import java.util.OptionalInt;
import java.util.Set;

/**
 * Determines which listeners use TLS.
 *
 * @param on whether the operator has configured certificates or a way to obtain them
 * @param plainPorts listen ports that never use TLS
 * @param redirectPort the port that redirects to HTTPS if {@code on} is true, or empty
 * @param httpsPort the target of the redirect. It also serves applications that requested the redirect port, and is the
 *     default port for TLS passthrough
 * @param http2 whether clients may use HTTP/2
 * @param http3 whether clients may use HTTP/3
 */
public record ListenerTlsPolicy(
        boolean on, Set<Integer> plainPorts, OptionalInt redirectPort, int httpsPort, boolean http2, boolean http3) {
    /** Default port of https URLs (RFC 9110, 4.2.2). */
    public static final int HTTPS_PORT = 443;

    /** The policy when no certificates are configured. Every port except 443 is unencrypted. */
    public static final ListenerTlsPolicy OFF =
            new ListenerTlsPolicy(false, Set.of(), OptionalInt.empty(), HTTPS_PORT, true, false);

    public ListenerTlsPolicy {
        plainPorts = Set.copyOf(plainPorts);
    }

    /**
     * Returns whether a port redirects to HTTPS. Applications served on the port itself are exempt from the redirect.
     * Always false if the HTTPS port is unencrypted.
     */
    boolean redirects(int port) {
        return on
                && port != httpsPort
                && redirectPort.isPresent()
                && redirectPort.getAsInt() == port
                && !plainPorts.contains(httpsPort);
    }

    /** Returns whether an application that requests this port is served on the HTTPS port instead. */
    boolean movesToHttps(int port) {
        return redirects(port) && !plainPorts.contains(port);
    }

    /** Returns whether an HTTP listener on this port terminates TLS. */
    boolean terminates(int port) {
        return (on || port == HTTPS_PORT) && !plainPorts.contains(port) && !redirects(port);
    }
}
