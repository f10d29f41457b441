package io.scrimplb.proxy.spec;

import java.util.List;

/**
 * Rewrites the path or host sent to the application, and maps the response's {@code Location} and cookies back. The
 * request is not rerouted. Rewrites always run after all other filters. If several apply, the first path and the first
 * host win.
 *
 * @param prefixes path prefixes as in a {@link RouteSpec}; the longest match is replaced, and the path is unchanged if
 *     none matches
 * @param whole whether {@code path} replaces the whole path instead of a prefix
 * @param path the replacement; empty to keep the path
 * @param host the new {@code Host} header, also used for health checks; empty to keep the host
 */
public record RewriteSpec(List<String> prefixes, boolean whole, String path, String host) implements FilterSpec {
    public RewriteSpec {
        prefixes = List.copyOf(prefixes);
    }

    /**
     * Supplies default path prefixes to rewrite. Returns a copy that uses {@code ofRoutes}, or this spec if it already
     * has prefixes of its own.
     */
    public RewriteSpec orWith(List<String> ofRoutes) {
        return prefixes.isEmpty() ? new RewriteSpec(ofRoutes, whole, path, host) : this;
    }
}
