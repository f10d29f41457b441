package io.scrimplb.proxy.spec;

import java.util.List;

/**
 * Restricts an application to clients in the given networks. Other clients receive a 403.
 *
 * @param networks CIDR ranges or single addresses
 */
public record AllowSpec(List<String> networks) implements FilterSpec {
    public AllowSpec {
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
