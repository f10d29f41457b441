package io.scrimplb.app.fleet.orchestrator.scaling;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Question;
import io.scrimplb.app.core.peers.Topic;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.shredzone.acme4j.toolbox.JSON;

/** The messages among orchestrators, and between an orchestrator and the {@link OrchestratorAgent}s. Thread-safe. */
public final class OrchestratorTopics {
    /** Requests a {@link LoadReport}. Lists the applications to measure. */
    public static final String LOAD_REQUEST = "orchestrator-load";

    /** Requests the {@link ServedName}s. Has no content. */
    public static final String NAMES_REQUEST = "orchestrator-names";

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
    record Heartbeat(OrchestratorRoles.Rank rank, Optional<Ledger> ledger) {}

    /** The reports that a worker has collected, by the id of the member. */
    record Reports(Map<String, LoadReport> byMember) {
        static Reports of(List<Map.Entry<String, LoadReport>> reports) {
            Map<String, LoadReport> byMember = new HashMap<>();
            reports.forEach(report -> byMember.put(report.getKey(), report.getValue()));
            return new Reports(byMember);
        }
    }

    /** Not resent, because the orchestrator asks every second. */
    static final Question<List<String>, LoadReport> LOAD =
            new Question<>(LOAD_REQUEST, STRINGS, Codec.of(LoadReport.class)).withResendInterval(Duration.ZERO);

    /** Not resent, because the {@link CertificateMonitor} asks again. A load balancer does not answer until it is ready. */
    static final Question<String, ServedName.Listing> NAMES = new Question<>(
                    NAMES_REQUEST, Codec.TEXT, Codec.of(ServedName.Listing.class))
            .withResendInterval(Duration.ZERO);

    final Topic<List<String>> retirements;
    final Topic<Heartbeat> heartbeats;

    /** From a worker to the master. */
    final Topic<Reports> reports;

    OrchestratorTopics(Peers peers) {

        retirements = peers.topic(RETIRE, STRINGS);
        heartbeats = peers.topic("orchestrator-beat", Codec.of(Heartbeat.class));
        reports = peers.topic("orchestrator-report", Codec.of(Reports.class));
    }
}
