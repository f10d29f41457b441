package io.scrimplb.proxy.http;

/**
 * The facts that a script needs to know about a request, but that only load balancers can observe. They travel in the
 * {@link #HEADER}, through child load balancers, to the process that runs the script.
 *
 * @param protocol the client's HTTP version, such as {@code HTTP/2.0}
 * @param clientPort the port from which the client connected
 * @param serverAddress the IP address to which the client connected
 * @param bodyLimited whether a load balancer enforces a configured limit on the size of the body
 */
public record ScriptContext(
        String protocol, String clientPort, String serverAddress, boolean bodyLimited, User user, Mount mount) {
    /**
     * The request header that carries this context. A load balancer accepts it only from a parent load balancer, so
     * that clients cannot forge it; see {@link IdentityHeaders}.
     */
    public static final String HEADER = "Scrimp-Cgi";

    /** The context of a request that has no valid header, such as a health check. */
    public static final ScriptContext UNKNOWN = new ScriptContext("HTTP/1.1", "", "", false, User.NOBODY, Mount.ROOT);

    private static final int FIELDS = 9;

    /**
     * A user whom a filter has authenticated.
     *
     * @param scheme the authentication method as a single word, such as {@code Basic}
     * @param name the user name as a header value, with one character per byte
     */
    public record User(String scheme, String name) {
        public static final User NOBODY = new User("", "");

        /** The scheme of a client certificate, whose subject is the name. Scripts do not get it as their user. */
        public static final String CERTIFICATE = "Certificate";

        /** Returns the user after a further login. The later one counts, unless it has no name or is only a certificate. */
        public User followedBy(User later) {
            return !name.isEmpty() && (later.name.isEmpty() || later.scheme.equals(CERTIFICATE)) ? this : later;
        }
    }

    /**
     * A rewrite of the start of a path, such as {@code /shop} to {@code /app}. Both strings are percent-encoded.
     *
     * @param outside the original part, as sent by the client
     * @param inside the replacement
     * @param whole true if the entire path was replaced, rather than a prefix
     */
    public record Mount(String outside, String inside, boolean whole) {
        public static final Mount ROOT = new Mount("", "", false);

        /** Returns the combined effect of this rewrite and a later one. */
        public Mount followedBy(Mount later) {
            boolean eitherWhole = whole || later.whole;
            if (later.outside.startsWith(inside)) {
                return new Mount(outside + later.outside.substring(inside.length()), later.inside, eitherWhole);
            }
            return inside.startsWith(later.outside)
                    ? new Mount(outside, later.inside + inside.substring(later.outside.length()), eitherWhole)
                    : later;
        }
    }

    /** Parses the value of the header. Returns {@link #UNKNOWN} if it is malformed. */
    public static ScriptContext parse(String value) {
        String[] fields = value.split(" ", -1);
        if (fields.length != FIELDS) {
            return UNKNOWN;
        }
        return new ScriptContext(
                fields[0],
                fields[1],
                fields[2],
                Boolean.parseBoolean(fields[3]),
                new User(fields[4], RequestPath.decode(fields[5])),
                new Mount(fields[6], fields[7], Boolean.parseBoolean(fields[8])));
    }

    /** Returns the value of the header. */
    public String format() {
        return protocol + " " + clientPort + " " + serverAddress + " " + bodyLimited + " " + user.scheme + " "
                + RequestPath.encode(user.name) + " " + mount.outside + " " + mount.inside + " " + mount.whole;
    }

    /**
     * Returns the context of a request that passed through two load balancers: first the parent ({@code this}), then
     * {@code child}. The connection details come from the parent, and the path rewrites of both apply. If both
     * authenticated a user, the child's user is kept.
     */
    public ScriptContext followedBy(ScriptContext child) {
        return new ScriptContext(
                protocol,
                clientPort,
                serverAddress,
                bodyLimited || child.bodyLimited,
                child.user.name.isEmpty() ? user : child.user,
                mount.followedBy(child.mount));
    }
}
