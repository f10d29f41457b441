package io.scrimplb.proxy.spec;

import java.util.List;

/**
 * Specifies who may send identity headers, such as {@code Remote-User}. The proxy strips these headers from incoming
 * requests before filters run. It also strips headers that override the path, such as {@code X-Original-URL}.
 *
 * <p>A {@linkplain ProxySpec#trustedProxies trusted proxy} is not automatically exempt, because most proxies forward
 * forged headers.
 *
 * @param headers custom identity headers to strip in addition to the well-known ones
 * @param proxies the CIDR ranges that may send identity headers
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
