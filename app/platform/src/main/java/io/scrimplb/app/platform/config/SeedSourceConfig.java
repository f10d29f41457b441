package io.scrimplb.app.platform.config;

import com.fasterxml.jackson.databind.node.ObjectNode;

/**
 * Configures the seed source. Load balancers publish their addresses there, and other members read the addresses to
 * join the cluster.
 *
 * @param provider one of {@code manual}, {@code file}, {@code s3}, {@code http}, {@code dns} or {@code dummy}, in lower
 *     case
 * @param providerConfig the provider's settings; do not modify
 * @param resolver how a load balancer finds its own address, such as {@code interface:eth0}; see {@code
 *     AddressResolver}
 */
public record SeedSourceConfig(String provider, ObjectNode providerConfig, String resolver) {
    /** Omits {@code providerConfig}, which may contain a secret such as an access token. */
    @Override
    public String toString() {
        return "SeedSourceConfig[provider=" + provider + ", resolver=" + resolver + "]";
    }
}
