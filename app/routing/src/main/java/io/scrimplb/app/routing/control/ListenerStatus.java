package io.scrimplb.app.routing.control;

import io.scrimplb.app.routing.planner.ListenPort;
import io.scrimplb.membership.AddressText;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The status of a listener.
 *
 * @param protocol {@code http}, {@code https}, {@code http3}, {@code redirect} (to HTTPS), {@code tcp} or {@code udp}
 * @param bound whether the port is open on all its addresses
 */
public record ListenerStatus(ListenPort port, List<InetSocketAddress> addresses, String protocol, boolean bound) {
    /** The protocol name shown for an HTTPS listener's UDP port. Metrics do not list this port separately. */
    public static final String HTTP3 = "http3";

    /** Returns the listener's name, such as {@code 443} or {@code 51820/udp}. Metrics use the same name. */
    public String name() {
        return port.toString();
    }

    /** A listener as the API lists it. */
    public record Entry(String name, String address, String protocol, boolean bound) {}

    public Entry toEntry() {
        String shown = addresses.stream()
                .map(address -> AddressText.host(address) + ":" + address.getPort())
                .collect(Collectors.joining(", "));
        return new Entry(name(), shown, protocol, bound);
    }
}
