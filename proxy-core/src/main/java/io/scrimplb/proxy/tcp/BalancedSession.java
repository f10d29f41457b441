package io.scrimplb.proxy.tcp;

import io.scrimplb.proxy.balance.RequestView;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Presents a TCP session as a request, so that balancing policies can choose an endpoint for it. It has a client
 * address, but no headers, cookies or path.
 */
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
