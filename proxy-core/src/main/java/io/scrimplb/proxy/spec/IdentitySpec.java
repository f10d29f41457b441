package io.scrimplb.proxy.spec;

import java.util.List;

/**
 * Prevents clients from forging identity headers, such as {@code Remote-User}. These headers are stripped before
 * filters run, along with path overrides such as {@code X-Original-URL}.
 *
 * @param headers custom identity headers to strip in addition to the well-known ones
 * @param proxies the CIDR ranges that may send identity headers. Being a {@linkplain ProxySpec#trustedProxies trusted
 *     proxy} is not enough, because most proxies forward forged headers
 */
public record IdentitySpec(List<String> headers, List<String> proxies) {
    /**
     * Removes the well-known identity headers, such as {@code Remote-User}, from all incoming requests, even those from
     * a trusted proxy.
     */
    public static final IdentitySpec DEFAULT = new IdentitySpec(List.of(), List.of());

    public IdentitySpec {
        headers = List.copyOf(headers);
        proxies = List.copyOf(proxies);
    }
}
