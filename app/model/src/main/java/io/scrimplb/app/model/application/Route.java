package io.scrimplb.app.model.application;

import io.scrimplb.membership.Claims;
import java.util.Comparator;

/**
 * A route through which clients reach an application. Immutable. The constructor clears irrelevant fields, such as the
 * path of a TCP route, so that equivalent routes are equal.
 *
 * @param port the load balancer's port, from 0 to 65535, or {@link #UNKNOWN_PORT}
 * @param host a name, an address, {@code *.example.com}, or {@code *} for any host; empty for TCP and UDP
 * @param path a prefix such as {@code /cart}; empty except for HTTP
 */
public record Route(Kind kind, int port, String host, String path) {
    /** The placeholder that a backend uses if it lets the load balancers choose the port. */
    public static final int UNKNOWN_PORT = -1;

    /** Stands for all HTTP requests. */
    public static final Route EVERYWHERE = new Route(Kind.HTTP, UNKNOWN_PORT, Claims.ANY_DOMAIN, "/");

    /** Sorts by port, host and path. */
    public static final Comparator<Route> ORDER = Comparator.comparingInt(Route::port)
            .thenComparing(Route::host)
            .thenComparing(Route::path)
            .thenComparing(Route::kind);

    /** The kind of traffic that a route forwards. */
    public enum Kind {
        /** Individual HTTP requests. */
        HTTP,
        /** All connections to a port. */
        TCP,
        /** TLS connections, which are routed by the requested server name without being decrypted. */
        PASSTHROUGH,
        /** All datagrams to a port. */
        UDP;

        /** Returns whether a route of this kind needs exclusive use of its port. */
        public boolean takesWholePort() {
            return this == TCP || this == UDP;
        }
    }

    public Route {
        host = kind.takesWholePort() ? "" : host;
        path = kind == Kind.HTTP ? path : "";
    }

    /** Returns the route that matches all traffic on a TCP or UDP port. */
    public static Route wholePort(int port, boolean udp) {
        return new Route(udp ? Kind.UDP : Kind.TCP, port, "", "");
    }

    public Route withPort(int other) {
        return new Route(kind, other, host, path);
    }

    /**
     * Formats the route as a URL, such as {@code https://shop.example.com/cart}. The port must be known.
     *
     * @param tls whether the port uses HTTPS; relevant only for HTTP routes
     */
    public String url(boolean tls) {
        return switch (kind) {
            case HTTP -> (tls ? "https://" : "http://") + host + (port == (tls ? 443 : 80) ? "" : ":" + port) + path;
            case TCP -> "tcp://*:" + port;
            case UDP -> "udp://*:" + port;
            case PASSTHROUGH -> "tls://" + host + ":" + port;
        };
    }

    /** Formats the route for a sentence, such as {@code shop.example.com/cart} or {@code TCP port 5432}. */
    public String describe() {
        String authority = port == 80 || port == 443 || port == UNKNOWN_PORT ? host : host + ":" + port;
        return switch (kind) {
            case HTTP -> authority + path;
            case TCP -> "TCP port " + port;
            case UDP -> "UDP port " + port;
            case PASSTHROUGH -> "TLS passthrough to " + authority;
        };
    }

    /**
     * Formats the route for messages and status output, such as {@code :443 shop.example.com/cart} or {@code :5432
     * tcp}.
     */
    @Override
    public String toString() {
        String target = switch (kind) {
            case HTTP -> host + path;
            case TCP -> "tcp";
            case UDP -> "udp";
            case PASSTHROUGH -> host + " tls";
        };
        return port == UNKNOWN_PORT ? target : ":" + port + " " + target;
    }
}
