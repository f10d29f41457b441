package io.scrimplb.proxy.tcp;

import io.scrimplb.proxy.balance.RequestView;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/** The view of a TCP session for balancing policies, which contains only the client address. */
public record BalancedSession(InetAddress client) implements RequestView {
    @Override
    public @Nullable String header(String name) {
        return null;
    }

    @Override
    public @Nullable String cookie(String name) {
        return null;
    }

    @Override
    public String path() {
        return "";
    }
}
