package io.scrimplb.proxy.spec;

import java.util.List;

/** Restricts an application to clients in the given networks. Other clients receive a 403. */
public record AllowSpec(List<String> networks) implements ClientListSpec {
    public AllowSpec {
        networks = List.copyOf(networks);
    }

    @Override
    public String name() {
        return "allow";
    }

    @Override
    public String summary() {
        return "an allow list";
    }

    @Override
    public boolean refusesByDefault() {
        return true;
    }
}
