package io.scrimplb.app.core.process.handover;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.transport.port.DatagramState;
import java.io.IOException;
import java.net.InetSocketAddress;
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

    /** Writes all state except the descriptors to a message. */
    void describe(ObjectNode message) {
        ArrayNode list = message.putArray("udp-ports");
        ports.forEach((address, state) -> HandoverState.address(list.addObject(), address)
                .put("state", state.description())
                .put("sockets", state.descriptors().size()));
    }

    /**
     * Receives the old process's UDP state.
     *
     * @param description the message that lists the ports
     * @param from the socket on which the ports' file descriptors arrive
     */
    static DatagramHandover receive(JsonNode description, DescriptorSocket from) throws IOException {
        int all = 0;
        for (JsonNode port : description.path("udp-ports")) {
            all += port.path("sockets").asInt();
        }
        return read(description, all == 0 ? List.of() : from.receive(all, DescriptorSocket.PASSING));
    }

    private static DatagramHandover read(JsonNode description, List<Integer> descriptors) throws IOException {
        Map<InetSocketAddress, DatagramState> ports = new LinkedHashMap<>();
        int next = 0;
        for (JsonNode port : description.path("udp-ports")) {
            int end = next + port.path("sockets").asInt();
            ports.put(
                    HandoverState.address(port),
                    new DatagramState(port.path("state").asText(), descriptors.subList(next, end)));
            next = end;
        }
        return new DatagramHandover(ports);
    }

    /** Duplicates the descriptors within this process, like {@link HandoverState#copy}. */
    public DatagramHandover copy(StateDirectory state) throws IOException {
        ObjectNode description = Json.object();
        describe(description);
        return descriptors().isEmpty() ? this : read(description, DescriptorSocket.copy(descriptors(), state));
    }
}
