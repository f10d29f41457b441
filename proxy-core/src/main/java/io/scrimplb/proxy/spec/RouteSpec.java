package io.scrimplb.proxy.spec;

import java.util.List;
import java.util.Locale;

/**
 * Routes requests to an upstream by host and path.
 *
 * <p>The most specific host wins: first an exact name, then the longest wildcard, and finally {@code *}. Host matching
 * ignores case and the port.
 *
 * <p>Within a host, the longest path prefix wins. Prefixes match whole segments of the normalised path. For example,
 * {@code /api} matches {@code /api} and {@code /api/x}, but not {@code /apix}.
 *
 * <p>A listener that redirects to HTTPS can have routes too. It skips the redirect if the route has {@code plain} set,
 * or if a trusted proxy received the request over HTTPS.
 *
 * @param listener the name of the {@link HttpListenerSpec}
 * @param host {@code blog.example.com}, {@code *.example.com} or {@code *}; converted to lower case. A star matches one
 *     or more labels
 * @param pathPrefixes one or more prefixes that start with {@code /}
 * @param upstream the name of the {@link UpstreamSpec}, or {@link #NOBODY}
 * @param plain whether the route is exempt from its listener's HTTPS redirect
 */
public record RouteSpec(String listener, String host, List<String> pathPrefixes, String upstream, boolean plain) {
    /**
     * A special upstream name that makes the route respond with 404. This keeps its requests from falling through to a
     * route with a wildcard host.
     */
    public static final String NOBODY = "";

    public RouteSpec {
        host = host.toLowerCase(Locale.ROOT);
        pathPrefixes = List.copyOf(pathPrefixes);
    }

    /** Creates a route that is subject to the listener's HTTPS redirect. */
    public RouteSpec(String listener, String host, List<String> pathPrefixes, String upstream) {
        this(listener, host, pathPrefixes, upstream, false);
    }

    /** A route with one path prefix. */
    public RouteSpec(String listener, String host, String pathPrefix, String upstream) {
        this(listener, host, List.of(pathPrefix), upstream);
    }
}
