package io.scrimplb.app.platform.process.handover;

import io.scrimplb.app.platform.process.handover.HandoverMessages.Address;
import io.scrimplb.app.platform.process.handover.HandoverMessages.Goodbye;
import io.scrimplb.app.platform.process.handover.HandoverMessages.UdpPort;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.proxy.transport.port.DatagramState;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The UDP flows and QUIC connections that a new process inherits. This state changes constantly, so a handover
 * transfers it last.
 *
 * @param ports the state of each UDP port, keyed by address. The state includes file descriptors, which must be closed
 *     by the code that receives or copies this record
 */
public record DatagramHandover(Map<InetSocketAddress, DatagramState> ports) {
    /** The empty handover, used if the old process has no UDP ports or has died. */
    public static final DatagramHandover NONE = new DatagramHandover(Map.of());

    List<Integer> descriptors() {
        return ports.values().stream()
                .flatMap(state -> state.descriptors().stream())
                .toList();
    }

    /** Returns all state except the descriptors. */
    Goodbye describe() {
        List<UdpPort> list = new ArrayList<>();
        ports.forEach((address, state) -> list.add(new UdpPort(
                Address.of(address), state.description(), state.descriptors().size())));
        return new Goodbye(list);
    }

    /**
     * Receives the old process's UDP state.
     *
     * @param description the message that lists the ports
     * @param from the socket on which the ports' file descriptors arrive
     */
    static DatagramHandover receive(Goodbye description, DescriptorSocket from) throws IOException {
        int all = description.udpPorts().stream().mapToInt(UdpPort::sockets).sum();
        return read(description, all == 0 ? List.of() : from.receive(all, DescriptorSocket.PASSING));
    }

    private static DatagramHandover read(Goodbye description, List<Integer> descriptors) {
        Map<InetSocketAddress, DatagramState> ports = new LinkedHashMap<>();
        int next = 0;
        for (UdpPort port : description.udpPorts()) {
            int end = next + port.sockets();
            ports.put(port.at().toSocketAddress(), new DatagramState(port.state(), descriptors.subList(next, end)));
            next = end;
        }
        return new DatagramHandover(ports);
    }

    /** Duplicates the descriptors within this process, like {@link HandoverState#copy}. */
    public DatagramHandover copy(StateDirectory state) throws IOException {
        return descriptors().isEmpty() ? this : read(describe(), DescriptorSocket.copy(descriptors(), state));
    }
}
