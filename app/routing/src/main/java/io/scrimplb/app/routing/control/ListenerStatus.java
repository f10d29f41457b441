package io.scrimplb.app.routing.control;

import io.scrimplb.app.routing.registry.ListenPort;
import io.scrimplb.membership.AddressText;
import java.net.InetSocketAddress;

/**
 * A listener as the status shows it.
 *
 * @param protocol {@code http}, {@code https}, {@code http3}, {@code redirect} (to https), {@code tcp} or {@code udp}
 * @param bound whether it is open
 */
public record ListenerStatus(ListenPort port, InetSocketAddress address, String protocol, boolean bound) {
    /**
     * The protocol shown for the UDP port that accompanies an HTTPS listener. In metrics, the traffic on that port is
     * counted under the HTTPS listener.
     */
    public static final String HTTP3 = "http3";

    /** Returns the name, such as {@code 443} or {@code 51820/udp}, which is also the metric label {@code listener}. */
    public String name() {
        return port.toString();
    }

    /** A listener as the API lists it. */
    public record Entry(String name, String address, String protocol, boolean bound) {}

    public Entry toEntry() {
        return new Entry(name(), AddressText.host(address) + ":" + address.getPort(), protocol, bound);
    }
}
