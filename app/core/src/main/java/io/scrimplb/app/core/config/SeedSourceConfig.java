package io.scrimplb.app.core.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Where a member finds load balancers to join, and where a load balancer publishes its address.
 *
 * @param provider type in lower case: {@code manual}, {@code file}, {@code s3}, {@code http}, {@code dns},
 *     {@code dummy}
 * @param providerConfig the keys of the provider; do not modify
 * @param resolver how the address to publish is found, such as {@code interface:eth0}; see {@code AddressResolver}
 */
public record SeedSourceConfig(String provider, ObjectNode providerConfig, String resolver) {
    private static final Pattern LOOPBACK = Pattern.compile("(localhost|127(\\.[0-9]+){3}|\\[::1])(:[0-9]+)?|::1");

    /** Returns whether there are no seeds, or only loopback seeds. */
    boolean namesOnlyThisMachine() {
        List<String> seeds = new ArrayList<>(providerConfig.findValuesAsText("ip"));
        providerConfig.path("addresses").forEach(address -> seeds.add(address.asText()));
        return provider.equals("dummy")
                || (provider.equals("manual") && seeds.stream().allMatch(LOOPBACK.asMatchPredicate()));
    }

    /** Leaves out the keys of the provider, which may contain a token. */
    @Override
    public String toString() {
        return "SeedSourceConfig[provider=" + provider + ", resolver=" + resolver + "]";
    }
}
