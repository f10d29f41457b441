package io.scrimplb.proxy.spec;

import java.util.List;

/** Rejects clients in the given networks with a 403. */
public record DenySpec(List<String> networks) implements ClientListSpec {
    public DenySpec {
        networks = List.copyOf(networks);
    }

    @Override
    public String name() {
        return "deny";
    }

    @Override
    public String summary() {
        return "a deny list";
    }

    @Override
    public boolean refusesByDefault() {
        return false;
    }
}
