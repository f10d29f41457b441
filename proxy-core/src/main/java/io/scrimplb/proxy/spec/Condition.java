package io.scrimplb.proxy.spec;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Which requests a filter is meant for. All parts that are not empty must fit, and one value of each. It sees the request as the client sent
 * it, whatever earlier filters have changed; see {@link ConditionalSpec} for rewritten paths.
 *
 * @param domains as the host of a {@link RouteSpec}
 * @param paths prefixes of whole segments, as in a {@link RouteSpec}
 * @param exactPaths whole paths, in the same form
 * @param suffixes such as {@code .php}. One fits if any segment of the path ends with it; in {@code unless}, only the last one counts
 * @param methods in upper case. {@code GET} covers {@code HEAD}
 * @param clients networks in CIDR form, or single addresses
 * @param headers values by name. Each header must have one of its values; a {@code *} at the end stands for any rest
 */
public record Condition(
        List<String> domains,
        List<String> paths,
        List<String> exactPaths,
        List<String> suffixes,
        List<String> methods,
        List<String> clients,
        Map<String, List<String>> headers) {
    /** Fits all requests. */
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

    /** Whether it looks at the path in any way. */
    public boolean readsPath() {
        return !paths.isEmpty() || !exactPaths.isEmpty() || !suffixes.isEmpty();
    }

    /** Whether it needs more than the client and the host. It then never fits a connection whose bytes are not read. */
    public boolean needsHttp() {
        return readsPath() || !methods.isEmpty() || !headers.isEmpty();
    }
}
