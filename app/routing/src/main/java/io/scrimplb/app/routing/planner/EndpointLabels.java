package io.scrimplb.app.routing.planner;

import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.spec.TunnelAddress;
import java.net.InetSocketAddress;

/**
 * Builds display names for endpoints, so that users never see the synthetic address of a tunnelled endpoint. Stateless.
 */
public final class EndpointLabels {
    private EndpointLabels() {}

    /**
     * Returns an endpoint's display name. Examples are {@code web1:3000} (a port), {@code web1 blog-1} (a container)
     * and {@code 10.0.0.7:80} (a static address).
     *
     * @param machine the machine's name, or empty if the endpoint does not belong to a member
     * @param name the name of the container, directory or socket; empty for a plain port
     */
    public static String of(String machine, InetSocketAddress address, String name) {
        if (!name.isEmpty()) {
            return (machine + " " + name).strip();
        }
        return machine.isEmpty() ? ofUnknown(address) : machine + ":" + address.getPort();
    }

    /** Returns a display name for an address that no longer belongs to an endpoint. */
    public static String ofUnknown(InetSocketAddress address) {
        return TunnelAddress.is(address.getAddress()) ? "tunnel:" + address.getPort() : AddressText.of(address);
    }
}
