package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Question;
import io.scrimplb.app.platform.peers.Topic;
import io.scrimplb.io.Json;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The messages among orchestrators, and between an orchestrator and the {@link OrchestratorDelegate}s. Thread-safe. */
public final class OrchestratorTopics {
    /** The topic for asking a load balancer for a {@link LoadReport}. The request lists the applications to measure. */
    public static final String LOAD_REQUEST = "orchestrator-load";

    /**
     * The master orchestrator uses this topic to announce which members are being removed. A message is a list of
     * member IDs.
     */
    public static final String RETIRE = "orchestrator-retire";

    private static final Codec<List<String>> STRINGS =
            new Codec<>(Json::text, text -> Json.readList(Json.parse(text), String.class));

    /**
     * Signals that the sender is running an orchestrator.
     *
     * @param ledger the sender's record of provisioned machines; empty if a database stores the record
     */
    record Heartbeat(OrchestratorRoles.Rank rank, Optional<Ledger> ledger) {}

    /**
     * The load reports that an orchestrator forwards to the master, keyed by the ID of the member that was measured.
     */
    record Reports(Map<String, LoadReport> byMember) {
        static Reports of(List<Map.Entry<String, LoadReport>> reports) {
            Map<String, LoadReport> byMember = new HashMap<>();
            reports.forEach(report -> byMember.put(report.getKey(), report.getValue()));
            return new Reports(byMember);
        }
    }

    /**
     * Asks a load balancer for its load. An unanswered request is not resent, because the orchestrator sends a new one
     * every second.
     */
    static final Question<List<String>, LoadReport> LOAD =
            new Question<>(LOAD_REQUEST, STRINGS, Codec.of(LoadReport.class)).withResendInterval(Duration.ZERO);

    final Topic<List<String>> retirements;
    final Topic<Heartbeat> heartbeats;

    /** Carries load reports from the workers to the master. */
    final Topic<Reports> reports;

    OrchestratorTopics(Peers peers) {
        retirements = peers.topic(RETIRE, STRINGS);
        heartbeats = peers.topic("orchestrator-beat", Codec.of(Heartbeat.class));
        reports = peers.topic("orchestrator-report", Codec.of(Reports.class));
    }
}
