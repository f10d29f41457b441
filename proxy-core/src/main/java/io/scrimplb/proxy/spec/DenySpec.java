package io.scrimplb.proxy.spec;

import java.util.List;

/**
 * Rejects clients in the given networks with a 403.
 *
 * @param networks CIDR ranges or single addresses
 */
public record DenySpec(List<String> networks) implements FilterSpec {
    public DenySpec {
        networks = List.copyOf(networks);
    }

    @Override
    public Protection protection() {
        return Protection.ACCESS;
    }

    @Override
    public boolean judgesConnections() {
        return true;
    }
}
