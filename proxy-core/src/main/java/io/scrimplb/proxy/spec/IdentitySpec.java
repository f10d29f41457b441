package io.scrimplb.proxy.spec;

import java.util.List;

/**
 * Specifies who may send identity headers, such as {@code Remote-User}, to applications. Before any filter runs, the
 * proxy removes the well-known identity headers, as well as path override headers such as {@code X-Original-URL}.
 * Filters may set them afterwards.
 *
 * <p>By default, they are removed even from the requests of a {@linkplain ProxySpec#trustedProxies trusted proxy},
 * because most proxies would pass on a header that a client has forged.
 *
 * @param headers additional identity headers to remove
 * @param proxies the CIDR ranges whose requests keep these headers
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
