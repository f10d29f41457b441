package io.scrimplb.app.core.process.handover;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.proxy.transport.port.ListenAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * The state that a new process inherits from the process that it replaces.
 *
 * @param sockets the file descriptors of the listening sockets, by address. The owner of this record must close them
 * @param ticketKeys the keys for TLS session resumption
 * @param applications the number of applications that clients can reach
 * @param otherMembers the number of other members in the old process's cluster
 */
public record HandoverState(
        Map<ListenAddress, List<Integer>> sockets, List<byte[]> ticketKeys, int applications, int otherMembers) {

    /** The empty state, for a process that is not replacing another. */
    public static final HandoverState NONE = new HandoverState(Map.of(), List.of(), 0, 0);

    /** Returns the descriptors in transfer order. */
    private List<Integer> descriptors() {
        return inOrder(sockets.keySet()).stream()
                .flatMap(address -> sockets.getOrDefault(address, List.of()).stream())
                .toList();
    }

    /**
     * Sorts the addresses into sending order, with TCP before UDP. Older Scrimp versions know only TCP listeners, and
     * expect their descriptors first.
     */
    private static List<ListenAddress> inOrder(Collection<ListenAddress> addresses) {
        return addresses.stream()
                .sorted(Comparator.comparing(ListenAddress::udp))
                .toList();
    }

    /**
     * Adds two JSON arrays to {@code message}. TCP addresses go under the key {@code name}, and UDP addresses under
     * {@code "udp-" + name}.
     */
    static void writeAddresses(
            ObjectNode message,
            String name,
            Collection<ListenAddress> addresses,
            BiConsumer<ListenAddress, ObjectNode> more) {
        ArrayNode tcp = message.putArray(name);
        ArrayNode udp = message.putArray("udp-" + name);
        for (ListenAddress one : addresses) {
            more.accept(one, address((one.udp() ? udp : tcp).addObject(), one.address()));
        }
    }

    /** Reads the addresses written by {@link #writeAddresses}, with the TCP addresses first. */
    static Map<ListenAddress, JsonNode> readAddresses(JsonNode message, String name) throws IOException {
        Map<ListenAddress, JsonNode> found = new LinkedHashMap<>();
        for (JsonNode tcp : message.path(name)) {
            found.put(ListenAddress.tcp(address(tcp)), tcp);
        }
        for (JsonNode udp : message.path("udp-" + name)) {
            found.put(ListenAddress.udp(address(udp)), udp);
        }
        return found;
    }

    /** Writes all state except the descriptors to a message. */
    void describe(ObjectNode message) {
        writeAddresses(
                message,
                "listeners",
                sockets.keySet(),
                (address, json) -> json.put(
                        "sockets", sockets.getOrDefault(address, List.of()).size()));
        ArrayNode keys = message.putArray("ticket-keys");
        ticketKeys.forEach(keys::add);

        message.put("applications", applications).put("other-members", otherMembers);
    }

    static ObjectNode address(ObjectNode json, InetSocketAddress address) {
        return json.put("address", address.getAddress().getHostAddress()).put("port", address.getPort());
    }

    /** Reads a socket address. The host must be an IP literal. */
    static InetSocketAddress address(JsonNode json) throws IOException {
        InetAddress host = IpLiteral.parse(json.path("address").asText())
                .orElseThrow(() -> new IOException("a listener has no IP address"));
        return new InetSocketAddress(host, json.path("port").asInt());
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
    static HandoverState receive(JsonNode description, DescriptorSocket from) throws IOException {
        Map<ListenAddress, Integer> counts = new LinkedHashMap<>();
        readAddresses(description, "listeners")
                .forEach((address, listener) ->
                        counts.put(address, listener.path("sockets").asInt()));
        int all = counts.values().stream().mapToInt(Integer::intValue).sum();
        List<byte[]> keys = new ArrayList<>();
        for (JsonNode key : description.path("ticket-keys")) {
            keys.add(key.binaryValue());
        }

        return new HandoverState(
                divide(counts, from.receive(all, DescriptorSocket.PASSING)),
                keys,
                description.path("applications").asInt(),
                description.path("other-members").asInt());
    }

    private static Map<ListenAddress, List<Integer>> divide(
            Map<ListenAddress, Integer> counts, List<Integer> descriptors) {
        Map<ListenAddress, List<Integer>> sockets = new LinkedHashMap<>();
        int next = 0;
        for (Map.Entry<ListenAddress, Integer> one : counts.entrySet()) {
            sockets.put(one.getKey(), List.copyOf(descriptors.subList(next, next + one.getValue())));
            next += one.getValue();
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
                divide(counts, DescriptorSocket.copy(descriptors(), state)), ticketKeys, applications, otherMembers);
    }
}
