package io.scrimplb.proxy.spec;

import java.util.List;

/** Restricts an application to clients in the given networks. Other clients receive a 403. */
public record AllowSpec(List<String> networks, String tenant) implements ClientListSpec {
    public AllowSpec {
        networks = List.copyOf(networks);
    }

    public AllowSpec(List<String> networks) {
        this(networks, "");
    }

    @Override
    public AllowSpec withTenant(String tenant) {
        return new AllowSpec(networks, tenant);
    }
}
