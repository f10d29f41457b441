package io.scrimplb.app.core.peers;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * All that one {@link Roster} knows, for the other load balancers and for its file.
 *
 * @param self the cluster address of the writer
 * @param clockMillis the writer's clock, in ms since 1970
 * @param drainMillis how long the writer, which stops, may still have requests in flight; else 0
 * @param asks whether the writer does not know the receiver's clock yet, and wants an answer
 */
record RosterMessage(String self, long clockMillis, long drainMillis, boolean asks, List<Entry> entries) {
    static final Codec<RosterMessage> CODEC = Codec.json(RosterMessage::write, RosterMessage::read);

    private static final int MAX_TEXT_CHARS = 200;

    /** Of two entries with the same incarnation, that with the later state counts. */
    enum State {
        /** It runs, or has vanished without a word. */
        ACTIVE,
        /** It has said that it stops. */
        STOPPED,
        /** It will not come back. */
        FORGOTTEN
    }

    /**
     * One load balancer.
     *
     * @param address in the cluster. It identifies the load balancer over restarts, and also after the loss of its disk
     * @param incarnation grows when it is active again, as in SWIM (Das et al., 2002)
     */
    record Entry(String address, String name, long incarnation, State state) {
        static final Comparator<Entry> PRECEDENCE = Comparator.comparingLong(Entry::incarnation)
                .thenComparing(Entry::state)
                .thenComparing(Entry::name);

        Entry in(State next) {
            return new Entry(address, name, incarnation, next);
        }
    }

    private JsonNode write() {
        ObjectNode json = JsonNodeFactory.instance
                .objectNode()
                .put("self", self)
                .put("clock", clockMillis)
                .put("drain", drainMillis);
        if (asks) {
            json.put("asks", true);
        }
        ArrayNode list = json.putArray("load-balancers");
        entries.forEach(one -> list.addObject()
                .put("address", one.address())
                .put("name", one.name())
                .put("incarnation", one.incarnation())
                .put("state", one.state().name()));
        return json;
    }

    private static RosterMessage read(JsonNode json) {
        List<Entry> entries = new ArrayList<>();
        for (JsonNode one : json.path("load-balancers")) {
            entries.add(new Entry(
                    printable(one.path("address")),
                    printable(one.path("name")),
                    one.path("incarnation").asLong(),
                    State.valueOf(one.path("state").asText())));
        }
        return new RosterMessage(
                printable(json.path("self")),
                json.path("clock").asLong(),
                json.path("drain").asLong(),
                json.path("asks").asBoolean(),
                entries);
    }

    /** Names are shown in terminals. */
    private static String printable(JsonNode json) {
        String text = json.asText().replaceAll("\\p{Cntrl}", "?");
        return text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS));
    }
}
