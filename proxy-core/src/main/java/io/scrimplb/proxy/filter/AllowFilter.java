package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.NetworkSet;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Rejects clients by address. {@code allow} rejects clients outside the given networks, and {@code deny} rejects
 * clients inside them.
 */
final class AllowFilter implements RequestFilter {
    private static final LocalReply REFUSAL =
            new LocalReply(403, ErrorCause.NOT_ALLOWED, "your address is not allowed to access this application", 0);

    private final NetworkSet networks;
    private final boolean allows;

    AllowFilter(List<String> networks, boolean allows) {
        this.networks = NetworkSet.parse(networks);
        this.allows = allows;
    }

    @Override
    public String name() {
        return allows ? "allow" : "deny";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        return admits(request.client()) ? null : REFUSAL;
    }

    boolean admits(InetAddress client) {
        return networks.contains(client) == allows;
    }
}
