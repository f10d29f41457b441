package io.scrimplb.app.routing.rollout.service;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.routing.rollout.RolloutMessage;
import io.scrimplb.app.routing.rollout.RolloutState;
import io.scrimplb.app.routing.rollout.RolloutState.Mark;
import io.scrimplb.app.routing.rollout.VersionSample;
import io.scrimplb.proxy.telemetry.LatencyDistribution;
import io.scrimplb.seed.io.JsonTrees;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Writes messages about roll-outs as JSON, one to a line, and reads them. A reader skips lines that it does not understand. A change that older
 * readers would misunderstand needs a new {@link #FORMAT}. Thread-safe.
 */
final class RolloutCodec {
    private static final int FORMAT = 1;

    private final JsonTrees json = new JsonTrees();

    /** One line without its end, of some hundred characters. With all marks, it has about ten thousand. */
    String write(RolloutMessage message) {
        RolloutState state = message.state();
        ObjectNode line = json.createObjectNode()
                .put("v", FORMAT)
                .put("application", message.application())
                .put("decided-at", state.decidedAt())
                .put("current", state.choice().version().text())
                .put("chosen-at", state.choice().at())
                .put("since", state.choice().since())
                .put("canary", state.step().canary().text())
                .put("step", state.step().passed())
                .put("step-at", state.step().at());
        write(state.marks(), line.putArray("marks"));
        write(state.rollBacks(), line.putArray("roll-backs"));
        ArrayNode serving = line.put("reach", message.reach().name()).putArray("serving");
        message.serving().forEach(version -> serving.add(version.text()));
        message.evidence().ifPresent(evidence -> {
            ObjectNode seen =
                    line.putObject("evidence").put("version", evidence.version().text());
            seen.put("fit", evidence.fit());
            write(evidence.current(), seen.putObject("current"));
            write(evidence.canary(), seen.putObject("canary"));
        });
        return json.text(line);
    }

    private static void write(SortedMap<ApplicationVersion, Mark> marks, ArrayNode to) {
        marks.forEach((version, mark) -> to.addObject()
                .put("version", version.text())
                .put("kind", mark.kind().name())
                .put("why", mark.why())
                .put("at", mark.at())
                .put("automatic", mark.automatic()));
    }

    private static void write(VersionSample sample, ObjectNode to) {
        to.put("requests", sample.requests()).put("failures", sample.failures());
        ArrayNode latencies = to.putArray("latencies");
        for (int bucket = 0; bucket < LatencyDistribution.BUCKETS; bucket++) {
            latencies.add(sample.latencies().count(bucket));
        }
    }

    List<RolloutMessage> read(String lines) {
        return lines.lines().flatMap(line -> message(line).stream()).toList();
    }

    private Optional<RolloutMessage> message(String text) {
        try {
            JsonNode line = json.readTree(text);
            if (line.path("v").asInt() != FORMAT || !line.path("application").isTextual()) {
                return Optional.empty();
            }
            List<ApplicationVersion> serving = new ArrayList<>();
            line.path("serving").forEach(version -> serving.add(ApplicationVersion.of(version.asText())));
            JsonNode seen = line.path("evidence");
            return Optional.of(new RolloutMessage(
                    line.path("application").asText(),
                    state(line),
                    serving,
                    RolloutMessage.Reach.valueOf(line.path("reach").asText("UNKNOWN")),
                    seen.isObject()
                            ? Optional.of(new RolloutMessage.Evidence(
                                    version(seen, "version"),
                                    sample(seen.path("current")),
                                    sample(seen.path("canary")),
                                    seen.path("fit").asBoolean()))
                            : Optional.empty()));
        } catch (JsonProcessingException | IllegalArgumentException notUnderstood) {
            return Optional.empty();
        }
    }

    private static RolloutState state(JsonNode line) {
        return new RolloutState(
                count(line.path("decided-at")),
                new RolloutState.Choice(
                        version(line, "current"), line.path("chosen-at").asLong(), count(line.path("since"))),
                new RolloutState.Step(
                        version(line, "canary"),
                        Math.max(0, line.path("step").asInt()),
                        line.path("step-at").asLong()),
                marks(line.path("marks")),
                marks(line.path("roll-backs")));
    }

    private static SortedMap<ApplicationVersion, Mark> marks(JsonNode list) {
        SortedMap<ApplicationVersion, Mark> marks = new TreeMap<>();
        list.forEach(json -> marks.put(version(json, "version"), mark(json)));
        return marks;
    }

    private static Mark mark(JsonNode json) {
        return new Mark(
                Mark.Kind.valueOf(json.path("kind").asText()),
                json.path("why").asText(),
                json.path("at").asLong(),
                json.path("automatic").asBoolean());
    }

    private static ApplicationVersion version(JsonNode object, String field) {
        return ApplicationVersion.of(object.path(field).asText());
    }

    private static VersionSample sample(JsonNode sample) {
        LatencyDistribution latencies = new LatencyDistribution();
        for (int bucket = 0; bucket < LatencyDistribution.BUCKETS; bucket++) {
            latencies.add(bucket, count(sample.path("latencies").path(bucket)));
        }
        return new VersionSample(count(sample.path("requests")), count(sample.path("failures")), latencies);
    }

    private static long count(JsonNode number) {
        return Math.max(0, number.asLong());
    }
}
