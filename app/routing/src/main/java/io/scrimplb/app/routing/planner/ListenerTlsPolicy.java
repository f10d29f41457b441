package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Route;
import java.util.OptionalInt;
import java.util.Set;

/**
 * Determines which listeners use TLS.
 *
 * @param on whether the operator has configured certificates or a way to obtain them
 * @param plainPorts ports that never use TLS
 * @param redirectPort the port that redirects to HTTPS, if any. Ignored unless {@code on} is true
 * @param httpsPort the main HTTPS port, and the default for TLS passthrough. Applications configured for {@code
 *     redirectPort} are served here instead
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

    /** Returns whether {@code port} redirects to HTTPS. Individual applications may opt out. */
    boolean redirects(int port) {
        return on
                && port != httpsPort
                && redirectPort.isPresent()
                && redirectPort.getAsInt() == port
                && !plainPorts.contains(httpsPort);
    }

    /** Returns whether applications configured for {@code port} are moved to the HTTPS port. */
    boolean movesToHttps(int port) {
        return redirects(port) && !plainPorts.contains(port);
    }

    /** Returns whether an HTTP listener on this port terminates TLS. */
    boolean terminates(int port) {
        return (on || port == HTTPS_PORT) && !plainPorts.contains(port) && !redirects(port);
    }

    String url(Route route) {
        return route.url(terminates(route.port()));
    }
}
