package io.scrimplb.proxy.spec;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Selects the requests to which a filter applies. A request must match at least one value of every non-empty component.
 * Conditions see the request as the client sent it, without other filters' changes; see {@link ConditionalSpec} for
 * rewritten paths.
 *
 * @param domains host patterns, as in a {@link RouteSpec}
 * @param paths path prefixes of whole segments, as in a {@link RouteSpec}
 * @param exactPaths complete paths, in the same format
 * @param suffixes suffixes such as {@code .php}, which may match any path segment; in {@code unless}, only the last
 *     segment is matched
 * @param methods upper-case methods; {@code GET} includes {@code HEAD}
 * @param clients CIDR ranges or single addresses
 * @param headers the accepted values of each header, all of which must match; a trailing {@code *} makes a value a
 *     prefix
 */
public record Condition(
        List<String> domains,
        List<String> paths,
        List<String> exactPaths,
        List<String> suffixes,
        List<String> methods,
        List<String> clients,
        Map<String, List<String>> headers) {
    /** Matches all requests. */
    public static final Condition ALWAYS =
            new Condition(List.of(), List.of(), List.of(), List.of(), List.of(), List.of(), Map.of());

    public Condition {
        domains = List.copyOf(domains);
        paths = List.copyOf(paths);
        exactPaths = List.copyOf(exactPaths);
        suffixes = List.copyOf(suffixes);
        methods = List.copyOf(methods);
        clients = List.copyOf(clients);
        // Sorted, so that equal conditions have the same text in every process.
        headers = headers.isEmpty() ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(headers));
    }

    /** Returns whether the condition depends on the path. */
    public boolean readsPath() {
        return !paths.isEmpty() || !exactPaths.isEmpty() || !suffixes.isEmpty();
    }

    /**
     * Returns whether the condition tests the path, method or headers. Such a condition never matches a connection that
     * is relayed without parsing, such as raw TCP.
     */
    public boolean needsHttp() {
        return readsPath() || !methods.isEmpty() || !headers.isEmpty();
    }
}
