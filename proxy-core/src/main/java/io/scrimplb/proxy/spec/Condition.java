package io.scrimplb.proxy.spec;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Selects the requests to which a filter applies. Values within a list are combined with OR, and the non-empty lists
 * with AND. Conditions are tested against the original request; see {@link ConditionalSpec} for rewritten paths.
 *
 * @param domains host patterns, as in a {@link RouteSpec}
 * @param paths path prefixes, as in a {@link RouteSpec}
 * @param exactPaths complete paths, in the same format. They may {@linkplain PathPrefix#endsInWildcard end in a wildcard}
 * @param suffixes suffixes such as {@code .php}. A "when" condition tests every path segment, and an "unless" condition
 *     only the last
 * @param methods upper-case methods. GET also matches HEAD
 * @param clients CIDR ranges or single addresses
 * @param headers the accepted values by header name. Every listed header must match. A value may have the wildcard
 *     {@code *} at either end or at both ends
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

    /** Returns whether nothing but {@code paths} limits the requests that match. */
    public boolean readsOnlyPathPrefixes() {
        return equals(new Condition(List.of(), paths, List.of(), List.of(), List.of(), List.of(), Map.of()));
    }
}
