package io.scrimplb.proxy.spec;

import java.util.Optional;

/**
 * An application's public address. The proxy also includes this address in requests that it creates itself, such as
 * health checks.
 *
 * @param host the domain, or empty if the application has none
 * @param port the listener's port
 * @param secure whether clients use TLS
 */
public record SiteSpec(Optional<String> host, int port, boolean secure) {
    public static final SiteSpec UNKNOWN = new SiteSpec(Optional.empty(), 80, false);
}
