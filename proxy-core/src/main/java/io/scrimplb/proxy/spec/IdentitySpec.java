package io.scrimplb.proxy.spec;

import java.util.List;

/**
 * Specifies who may send identity headers, such as {@code Remote-User}. If anyone else sends them, they are stripped
 * before filters run. Headers that override the path, such as {@code X-Original-URL}, are stripped too.
 *
 * <p>Even a {@linkplain ProxySpec#trustedProxies trusted proxy} must be listed in {@code proxies} to send identity
 * headers, because most proxies pass on the headers that a client has forged.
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
