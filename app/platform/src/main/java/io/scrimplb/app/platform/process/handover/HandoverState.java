package io.scrimplb.app.platform.process.handover;

import io.scrimplb.app.platform.process.handover.HandoverMessages.Address;
import io.scrimplb.app.platform.process.handover.HandoverMessages.Listener;
import io.scrimplb.app.platform.process.handover.HandoverMessages.Sockets;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.proxy.transport.port.ListenAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The state that a new process inherits from the process that it replaces.
 *
 * @param sockets the file descriptors of the listening sockets, by address. The owner of this record must close them
 * @param ticketKeys the keys for TLS session resumption
 * @param applications the number of applications that clients can reach
 * @param otherMembers the number of other members in the old process's cluster
 * @param addresses the local addresses in the old process's configuration, for which the new one may wait
 */
public record HandoverState(
        Map<ListenAddress, List<Integer>> sockets,
        List<byte[]> ticketKeys,
        int applications,
        int otherMembers,
        Set<String> addresses) {
    /** The empty state, for a process that is not replacing another. */
    public static final HandoverState NONE = new HandoverState(Map.of(), List.of(), 0, 0, Set.of());

    /** Returns the descriptors in transfer order. */
    private List<Integer> descriptors() {
        return inOrder(sockets.keySet()).stream()
                .flatMap(address -> sockets.getOrDefault(address, List.of()).stream())
                .toList();
    }

    /** Sorts the addresses into sending order, which is that of the lists in {@link Sockets}: TCP before UDP. */
    private static List<ListenAddress> inOrder(Collection<ListenAddress> addresses) {
        return addresses.stream()
                .sorted(Comparator.comparing(ListenAddress::udp))
                .toList();
    }

    /** Returns all state except the descriptors. */
    Sockets describe() {
        List<Listener> tcp = new ArrayList<>();
        List<Listener> udp = new ArrayList<>();
        sockets.forEach((listener, descriptors) ->
                (listener.udp() ? udp : tcp).add(new Listener(Address.of(listener.address()), descriptors.size())));
        return new Sockets(tcp, udp, ticketKeys, applications, otherMembers, List.copyOf(addresses));
    }

    void send(Path to) throws IOException {
        DescriptorSocket.send(to, descriptors(), DescriptorSocket.PASSING);
    }

    /**
     * Receives the old process's listening sockets and TLS session keys.
     *
     * @param description the message with the list of listeners and the keys
     * @param from the socket on which the file descriptors arrive
     */
    static HandoverState receive(Sockets description, DescriptorSocket from) throws IOException {
        Map<ListenAddress, Integer> counts = new LinkedHashMap<>();
        for (Listener tcp : description.listeners()) {
            counts.put(ListenAddress.tcp(tcp.at().toSocketAddress()), tcp.sockets());
        }
        for (Listener udp : description.udpListeners()) {
            counts.put(ListenAddress.udp(udp.at().toSocketAddress()), udp.sockets());
        }
        int all = counts.values().stream().mapToInt(Integer::intValue).sum();

        return new HandoverState(
                divide(counts, from.receive(all, DescriptorSocket.PASSING)),
                description.ticketKeys(),
                description.applications(),
                description.otherMembers(),
                Set.copyOf(description.addresses()));
    }

    private static Map<ListenAddress, List<Integer>> divide(
            Map<ListenAddress, Integer> counts, List<Integer> descriptors) {
        Map<ListenAddress, List<Integer>> sockets = new LinkedHashMap<>();
        int next = 0;
        for (Map.Entry<ListenAddress, Integer> entry : counts.entrySet()) {
            sockets.put(entry.getKey(), List.copyOf(descriptors.subList(next, next + entry.getValue())));
            next += entry.getValue();
        }
        return sockets;
    }

    /**
     * Duplicates the descriptors within this process.
     *
     * @param state this process's state directory, in which a temporary Unix socket is created
     */
    public HandoverState copy(StateDirectory state) throws IOException {
        Map<ListenAddress, Integer> counts = new LinkedHashMap<>();
        inOrder(sockets.keySet())
                .forEach(address -> counts.put(
                        address, sockets.getOrDefault(address, List.of()).size()));
        return new HandoverState(
                divide(counts, DescriptorSocket.copy(descriptors(), state)),
                ticketKeys,
                applications,
                otherMembers,
                addresses);
    }
}
