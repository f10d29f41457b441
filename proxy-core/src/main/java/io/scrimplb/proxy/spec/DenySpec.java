package io.scrimplb.proxy.spec;

import java.util.List;

/** Rejects clients in the given networks with a 403. */
public record DenySpec(List<String> networks, String tenant) implements ClientListSpec {
    public DenySpec {
        networks = List.copyOf(networks);
    }

    public DenySpec(List<String> networks) {
        this(networks, "");
    }

    @Override
    public DenySpec withTenant(String tenant) {
        return new DenySpec(networks, tenant);
    }
}
