package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.spec.TunnelAddress;
import java.net.InetSocketAddress;

/** What people call endpoints. They never read the invented address of an endpoint behind a tunnel. Stateless. */
public final class EndpointLabels {
    private EndpointLabels() {}

    /**
     * Such as {@code web1:3000}, {@code web1 blog-1} for a container, or {@code 10.0.0.7:80} for a static address.
     *
     * @param machine empty if no member offers it
     * @param name of a container, a directory or a socket; empty if it is only a port
     */
    public static String of(String machine, InetSocketAddress address, String name) {
        if (!name.isEmpty()) {
            return (machine + " " + name).strip();
        }
        return machine.isEmpty() ? ofUnknown(address) : machine + ":" + address.getPort();
    }

    /** For an address that belongs to no endpoint any more. */
    public static String ofUnknown(InetSocketAddress address) {
        return TunnelAddress.is(address.getAddress()) ? "tunnel:" + address.getPort() : AddressText.of(address);
    }
}
