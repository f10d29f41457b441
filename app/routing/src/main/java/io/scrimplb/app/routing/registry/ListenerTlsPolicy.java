package io.scrimplb.app.routing.registry;

import java.util.OptionalInt;
import java.util.Set;

/**
 * Which listeners speak TLS to clients.
 *
 * @param on whether the operator configured certificates, or a way to get them
 * @param plainPorts listen ports that stay in clear text
 * @param redirectPort port that redirects clients to https while {@code on}; empty for none
 * @param httpsPort target of the redirect; also the port of applications that asked for the redirect port, and the
 *     default port of applications that speak TLS themselves
 * @param http2 whether clients may use HTTP/2
 * @param http3 whether clients may use HTTP/3
 */
public record ListenerTlsPolicy(
        boolean on, Set<Integer> plainPorts, OptionalInt redirectPort, int httpsPort, boolean http2, boolean http3) {
    /** Default port of https URLs (RFC 9110, 4.2.2). */
    public static final int HTTPS_PORT = 443;

    /** Without certificates: clear text on every port but 443. */
    public static final ListenerTlsPolicy OFF =
            new ListenerTlsPolicy(false, Set.of(), OptionalInt.empty(), HTTPS_PORT, true, false);

    public ListenerTlsPolicy {
        plainPorts = Set.copyOf(plainPorts);
    }

    /** Whether a port redirects to https, except for applications that are served there. False if the https port is in clear text. */
    boolean redirects(int port) {
        return on
                && port != httpsPort
                && redirectPort.isPresent()
                && redirectPort.getAsInt() == port
                && !plainPorts.contains(httpsPort);
    }

    /** Whether an application that asks for a port gets the https port instead. */
    boolean movesToHttps(int port) {
        return redirects(port) && !plainPorts.contains(port);
    }

    /** Whether an HTTP listener on a port decrypts TLS. */
    boolean terminates(int port) {
        return (on || port == HTTPS_PORT) && !plainPorts.contains(port) && !redirects(port);
    }
}
