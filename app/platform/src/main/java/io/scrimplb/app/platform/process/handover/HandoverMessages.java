package io.scrimplb.app.platform.process.handover;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.transport.port.ListenAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The fields of the messages on a {@link HandoverConnection}. The other process may run an older or a newer version. */
final class HandoverMessages {
    private HandoverMessages() {}

    /**
     * The first message in each direction.
     *
     * @param ready whether the sender is ready for clients
     */
    @Json.EmptyIfMissing
    record Greeting(int protocol, String version, long pid, boolean ready) {
        static Greeting of(String version, boolean ready) {
            return new Greeting(
                    HandoverConnection.PROTOCOL,
                    version,
                    ProcessHandle.current().pid(),
                    ready);
        }
    }

    /** The applications that are being deployed or woken. */
    record Holds(List<String> applications) {}

    /** @param to the name of the Unix socket on which the new process receives file descriptors */
    record SocketRequest(String to) {}

    /** Describes a {@link HandoverState}. Its descriptors follow in the order of the two lists. */
    record Sockets(
            List<Listener> listeners,
            List<Listener> udpListeners,
            List<byte[]> ticketKeys,
            int applications,
            int otherMembers,
            List<String> addresses) {}

    record Listener(@JsonUnwrapped Address at, int sockets) {}

    /** Lists the inherited addresses on which the new process listens. */
    record Ready(String to, List<Address> serves, List<Address> udpServes) {
        static Ready of(String to, Collection<ListenAddress> served) {
            List<Address> tcp = new ArrayList<>();
            List<Address> udp = new ArrayList<>();
            served.forEach(listener -> (listener.udp() ? udp : tcp).add(Address.of(listener.address())));
            return new Ready(to, tcp, udp);
        }

        Set<ListenAddress> served() {
            Set<ListenAddress> all = new LinkedHashSet<>();
            serves.forEach(address -> all.add(ListenAddress.tcp(address.toSocketAddress())));
            udpServes.forEach(address -> all.add(ListenAddress.udp(address.toSocketAddress())));
            return all;
        }
    }

    /** Describes a {@link DatagramHandover}. Its descriptors follow in the order of the list. */
    record Goodbye(List<UdpPort> udpPorts) {}

    record UdpPort(@JsonUnwrapped Address at, String state, int sockets) {}

    /** @param address a string, because the mapper would drop the zone of an IPv6 address */
    record Address(String address, int port) {
        Address {
            if (IpLiteral.parse(address).isEmpty()) {
                throw new IllegalArgumentException("not an IP address");
            }
        }

        static Address of(InetSocketAddress socket) {
            return new Address(socket.getAddress().getHostAddress(), socket.getPort());
        }

        InetSocketAddress toSocketAddress() {
            return new InetSocketAddress(IpLiteral.parse(address).orElseThrow(), port);
        }
    }
}
