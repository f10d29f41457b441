package io.scrimplb.proxy.spec;

import java.util.List;

/**
 * Who may tell applications who the user is. The proxy removes the well-known identity headers, such as {@code Remote-User}, and those that
 * override the path, such as {@code X-Original-URL}, from every request before any filter sees it. Filters may set them afterwards.
 *
 * @param headers names of further identity headers to remove
 * @param proxies networks in CIDR form whose requests keep all these headers. Being a {@linkplain ProxySpec#trustedProxies trusted proxy}
 *     is not enough, because most proxies pass on what their clients send
 */
public record IdentitySpec(List<String> headers, List<String> proxies) {
    /** Only the well-known headers, and no proxy may send them. */
    public static final IdentitySpec DEFAULT = new IdentitySpec(List.of(), List.of());

    public IdentitySpec {
        headers = List.copyOf(headers);
        proxies = List.copyOf(proxies);
    }
}
