package io.scrimplb.proxy.spec;

import java.util.Optional;

/**
 * Where clients reach an application. The proxy's own requests tell the application the same.
 *
 * @param host empty if it has no domain
 * @param port of the listener
 * @param secure whether clients use TLS
 */
public record SiteSpec(Optional<String> host, int port, boolean secure) {
    public static final SiteSpec UNKNOWN = new SiteSpec(Optional.empty(), 80, false);
}
