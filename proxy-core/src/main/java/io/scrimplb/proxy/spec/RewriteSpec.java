package io.scrimplb.proxy.spec;

import java.util.List;

/**
 * Rewrites a request's path or host. The request still goes to the application that the original path and host
 * selected. Paths and hosts in the response's cookies and {@code Location} header are translated back.
 *
 * <p>Rewrites run after all other filters. If several rewrites would change the path, only the first does so. The same
 * holds for the host.
 *
 * @param prefixes the path prefixes to replace, in {@link RouteSpec} syntax. The longest match is used
 * @param whole true to replace the whole path instead of a prefix
 * @param path the replacement; empty to keep the path
 * @param host the new {@code Host} header, also used for health checks; empty to keep the host
 */
public record RewriteSpec(List<String> prefixes, boolean whole, String path, String host) implements FilterSpec {
    public RewriteSpec {
        prefixes = List.copyOf(prefixes);
    }

    /** If this spec has no path prefixes, returns a copy with the given prefixes. Otherwise returns this spec. */
    public RewriteSpec orWith(List<String> ofRoutes) {
        return prefixes.isEmpty() ? new RewriteSpec(ofRoutes, whole, path, host) : this;
    }

    /** Returns whether the rewrite replaces the beginning of a path and keeps the rest. */
    public boolean replacesPrefix() {
        return !whole && !path.isEmpty();
    }

    /** Returns the name or address in {@link #host}. */
    public String hostWithoutPort() {
        return AuthorityText.port(host, "").matches("[0-9]+") ? AuthorityText.host(host) : host;
    }
}
