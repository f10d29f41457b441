package io.scrimplb.app.model.application;

/**
 * One way by which clients reach an application. Parts that do not apply to its kind are made empty, so that two routes
 * are equal if they match the same traffic. Immutable.
 *
 * @param port the port at which the load balancer listens, from 0 to 65535, or {@link #UNKNOWN_PORT}
 * @param host a name, an address, {@code *.example.com}, or {@code *} for any; empty if the route takes a whole port
 * @param path a prefix such as {@code /cart}; empty if the route is not for HTTP
 */
public record Route(Kind kind, int port, String host, String path) {
    /** The port of a route as a backend sees it, if the backend leaves the choice to the load balancers. */
    public static final int UNKNOWN_PORT = -1;

    /** What is forwarded. */
    public enum Kind {
        /** Single requests. */
        HTTP,
        /** All connections to a port. */
        TCP,
        /** TLS connections by the requested name, without decrypting them. */
        PASSTHROUGH,
        /** All datagrams to a port. */
        UDP;

        /** Whether such a route leaves no room for other routes on its port. */
        public boolean takesWholePort() {
            return this == TCP || this == UDP;
        }
    }

    public Route {
        host = kind.takesWholePort() ? "" : host;
        path = kind == Kind.HTTP ? path : "";
    }

    /** The route for everything that arrives at a TCP port or a UDP port. */
    public static Route wholePort(int port, boolean udp) {
        return new Route(udp ? Kind.UDP : Kind.TCP, port, "", "");
    }

    /**
     * The route as a client would write it, such as {@code https://shop.example.com/cart}. The port must be known.
     *
     * @param tls whether the port speaks HTTPS; matters only to routes for HTTP
     */
    public String url(boolean tls) {
        return switch (kind) {
            case HTTP -> (tls ? "https://" : "http://") + host + (port == (tls ? 443 : 80) ? "" : ":" + port) + path;
            case TCP -> "tcp://*:" + port;
            case UDP -> "udp://*:" + port;
            case PASSTHROUGH -> "tls://" + host + ":" + port;
        };
    }

    /** The route as messages and the status show it, such as {@code :443 shop.example.com/cart} or {@code :5432 tcp}. */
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
