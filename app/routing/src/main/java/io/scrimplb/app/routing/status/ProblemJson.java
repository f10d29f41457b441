package io.scrimplb.app.routing.status;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Subject;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** Problems as the admin API has them. Stateless. */
public final class ProblemJson {
    /** The load balancers that say the same. */
    public static final String SEEN_BY = "load-balancers";

    /** Only between load balancers. */
    private static final String IDENTITY = "identity";

    private static final String SINCE = "since";
    private static final String SEVERITY = "severity";

    private ProblemJson() {}

    /** The fields of an entry, in their order. */
    public static Map<String, String> fields(Problem problem) {
        Map<String, String> fields = new LinkedHashMap<>();
        fields.put("object", problem.object());
        fields.put(SEVERITY, problem.severity().label());
        fields.put("summary", problem.summary());
        fields.put("message", problem.message());
        fields.put(SINCE, problem.since().toString());
        if (!problem.state().isEmpty()) {
            fields.put("condition", problem.state());
        }
        if (!problem.endpoint().isEmpty()) {
            fields.put("endpoint", problem.endpoint());
        }
        return fields;
    }

    /** For {@link #merge}. */
    public static ArrayNode write(List<Problem> problems) {
        ArrayNode entries = JsonNodeFactory.instance.arrayNode();
        for (Problem problem : problems) {
            ObjectNode entry = entries.addObject()
                    .put(
                            IDENTITY,
                            Long.toHexString(
                                    UUID.nameUUIDFromBytes(problem.identity().getBytes(StandardCharsets.UTF_8))
                                            .getMostSignificantBits()));
            fields(problem).forEach(entry::put);
        }
        return entries;
    }

    /**
     * Shows each problem once, errors first, then the oldest. The words are those of the first load balancer by name, whichever one is asked.
     *
     * @param unanswered host names of the load balancers that have not sent their lists
     */
    public static void merge(Map<String, ArrayNode> byName, List<String> unanswered, ArrayNode list) {
        Map<String, ObjectNode> merged = new TreeMap<>();
        new TreeMap<>(byName).forEach((name, entries) -> {
            for (JsonNode node : entries) {
                if (node instanceof ObjectNode entry) {
                    ObjectNode shown =
                            merged.computeIfAbsent(entry.path(IDENTITY).asText(), first -> entry);
                    if (since(entry).isBefore(since(shown))) {
                        shown.set(SINCE, entry.path(SINCE));
                    }
                    shown.withArray(SEEN_BY).add(name);
                }
            }
        });
        for (JsonNode silent :
                write(unanswered.stream().map(ProblemJson::silent).toList())) {
            merged.putIfAbsent(silent.path(IDENTITY).asText(), (ObjectNode) silent);
        }
        merged.values().stream()
                .map(entry -> Map.entry(since(entry), entry))
                .sorted(Comparator.comparing((Map.Entry<Instant, ObjectNode> one) ->
                                one.getValue().path(SEVERITY).asText())
                        .thenComparing(Map.Entry::getKey))
                .forEachOrdered(one -> list.add((JsonNode) one.getValue().without(IDENTITY)));
    }

    private static Problem silent(String name) {
        return new Problem(
                        new Subject("load balancer", name),
                        "its own problems are missing from this list: check that the machine runs and is not overloaded, and its network")
                .called(Problem.AWAY, name + " does not answer");
    }

    private static Instant since(JsonNode entry) {
        return Instant.parse(entry.path(SINCE).asText());
    }
}
