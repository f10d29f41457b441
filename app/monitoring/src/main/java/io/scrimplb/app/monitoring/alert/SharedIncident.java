package io.scrimplb.app.monitoring.alert;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.seed.io.JsonTrees;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * The state of an incident, as load balancers exchange it.
 *
 * @param finding the message is empty
 * @param seen whether that load balancer sees it now
 * @param since when it began
 * @param over the beginning of the last such incident whose end was reported; {@link Instant#EPOCH} if there is none
 */
record SharedIncident(Finding finding, State state, boolean seen, Instant since, Instant over) {
    /** Further incidents are left out, and may then be reported by several load balancers. */
    private static final int MAX_MESSAGE_CHARS = 60_000;

    private static final JsonTrees JSON = new JsonTrees();

    static final Codec<Collection<SharedIncident>> CODEC =
            new Codec<>(SharedIncident::write, text -> read(text).values());

    enum State {
        /** Not there, or its end was reported. */
        NONE,
        /** Not there for long enough to be reported. */
        PENDING,
        /** A load balancer tries to report it. */
        TELLING,
        /** A webhook has accepted it. */
        TOLD
    }

    /** See {@link Finding#from}. */
    SharedIncident from(String member) {
        return new SharedIncident(finding.from(member), state, seen, since, over);
    }

    /** Writes a message: one JSON object a line. */
    static String write(Collection<SharedIncident> incidents) {
        StringBuilder message = new StringBuilder();
        for (SharedIncident incident : incidents) {
            ObjectNode node = JSON.createObjectNode();
            node.put("kind", incident.finding.kind().name());
            node.put("subject", incident.finding.subject());
            node.put("object", incident.finding.object());
            node.put("severity", incident.finding.severity().name());
            node.put("summary", incident.finding.summary());
            node.put("state", incident.state.name());
            node.put("seen", incident.seen);
            node.put("since", incident.since.toString());
            node.put("over", incident.over.toString());
            if (!incident.finding.reporter().isEmpty()) {
                node.put("reporter", incident.finding.reporter());
            }
            String line = node.toString();
            if (message.length() + line.length() < MAX_MESSAGE_CHARS) {
                message.append(line).append('\n');
            }
        }
        return message.toString();
    }

    /**
     * Reads a message. Leaves out kinds of incidents that this version does not know.
     *
     * @return by key
     * @throws IllegalArgumentException if it is not valid
     */
    static Map<String, SharedIncident> read(String message) {
        Map<String, SharedIncident> incidents = new HashMap<>();
        for (String line : message.lines().toList()) {
            try {
                JsonNode node = JSON.readTree(line);
                for (IncidentKind kind : IncidentKind.values()) {
                    if (kind.name().equals(node.path("kind").asText())) {
                        Finding finding = new Finding(
                                kind,
                                node.path("subject").asText(),
                                node.path("object").asText(),
                                Problem.Severity.valueOf(node.path("severity").asText()),
                                node.path("summary").asText(),
                                "",
                                node.path("reporter").asText());
                        incidents.put(
                                finding.key(),
                                new SharedIncident(
                                        finding,
                                        State.valueOf(node.path("state").asText()),
                                        node.path("seen").asBoolean(),
                                        Instant.parse(node.path("since").asText()),
                                        Instant.parse(node.path("over").asText())));
                    }
                }
            } catch (JsonProcessingException | DateTimeException e) {
                throw new IllegalArgumentException(e);
            }
        }
        return incidents;
    }
}
