package io.scrimplb.app.fleet.orchestrator.scaling;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Topic;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The messages among orchestrators, and between an orchestrator and the {@link OrchestratorAgent}s. Thread-safe. */
public final class OrchestratorTopics {
    /** Requests a {@link LoadReport}. Lists the applications to measure. */
    public static final String LOAD_REQUEST = "orchestrator-heartbeat";

    /** Requests the {@link ServedName}s. Has no content. */
    public static final String NAMES_REQUEST = "orchestrator-which-names";

    /** Lists the ids of the members whose machines are being removed. */
    public static final String RETIRE = "orchestrator-retire";

    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
    private static final Codec<List<String>> STRINGS = Codec.json(
            texts -> JSON.arrayNode().addAll(texts.stream().map(JSON::textNode).toList()),
            json -> json.valueStream().map(JsonNode::asText).toList());

    /**
     * Shows that a load balancer runs an orchestrator.
     *
     * @param ledger the sender's; empty with a database
     */
    record Heartbeat(OrchestratorRoles.Rank rank, Optional<Ledger> ledger) {
        private JsonNode toJson() {
            ObjectNode json = JSON.objectNode().put("rank", rank.name());
            ledger.ifPresent(whole -> json.set("ledger", whole.toJson()));
            return json;
        }

        private static Heartbeat of(JsonNode json) {
            return new Heartbeat(
                    OrchestratorRoles.Rank.valueOf(json.path("rank").asText()),
                    json.optional("ledger").map(Ledger::of));
        }
    }

    final Topic<List<String>> loadRequests;
    final Topic<LoadReport> loadResponses;
    final Topic<String> nameRequests;
    final Topic<List<ServedName>> nameResponses;
    final Topic<List<String>> retirements;
    final Topic<Heartbeat> heartbeats;

    /** From a worker to the master, by the id of the member. */
    final Topic<List<Map.Entry<String, LoadReport>>> reports;

    OrchestratorTopics(Peers peers) {
        loadRequests = peers.topic(LOAD_REQUEST, STRINGS);
        loadResponses = peers.topic("orchestrator-vitals", Codec.json(LoadReport::toJson, LoadReport::of));
        nameRequests = peers.topic(NAMES_REQUEST, Codec.TEXT);
        nameResponses = peers.topic("orchestrator-names", Codec.json(ServedName::toJson, ServedName::listOf));
        retirements = peers.topic(RETIRE, STRINGS);
        heartbeats = peers.topic("orchestrator-beat", Codec.json(Heartbeat::toJson, Heartbeat::of));
        reports = peers.topic("orchestrator-report", Codec.json(OrchestratorTopics::write, OrchestratorTopics::read));
    }

    private static JsonNode write(List<Map.Entry<String, LoadReport>> reports) {
        ObjectNode json = JSON.objectNode();
        reports.forEach(report -> json.set(report.getKey(), report.getValue().toJson()));
        return json;
    }

    private static List<Map.Entry<String, LoadReport>> read(JsonNode json) {
        return json.properties().stream()
                .map(report -> Map.entry(report.getKey(), LoadReport.of(report.getValue())))
                .toList();
    }
}
