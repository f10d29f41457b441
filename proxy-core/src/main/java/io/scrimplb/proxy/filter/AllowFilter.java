package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.TrustedNetworks;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Refuses clients by their network: those outside for {@code allow}, those inside for {@code deny}. */
final class AllowFilter implements RequestFilter {
    private static final LocalReply REFUSAL =
            new LocalReply(403, ErrorCause.NOT_ALLOWED, "your address is not allowed to access this application", 0);

    private final TrustedNetworks networks;
    private final boolean allows;

    AllowFilter(List<String> networks, boolean allows) {
        this.networks = TrustedNetworks.parse(networks);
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
