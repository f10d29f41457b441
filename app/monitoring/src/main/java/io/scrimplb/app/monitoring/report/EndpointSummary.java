package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.routing.registry.EndpointStatus;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Whether an endpoint is fit for requests, in one word. Several facts may speak against it; the one that a person should know first
 * counts.
 *
 * @param state {@link #FIT} or the label of an {@link EndpointFact}
 * @param since null if it is fit
 * @param why in a few words; null if the state says it all
 */
record EndpointSummary(
        String state, @Nullable String since, @Nullable String why) {
    static final String FIT = "fit";

    /** What a person did comes first, because it explains the rest. */
    private static final List<String> ORDER = List.of(
            "disabled",
            "draining",
            "leaving",
            "unhealthy",
            "ejected",
            "suspected",
            "unchecked",
            "waiting",
            "held",
            "sleeping",
            FIT);

    /** @param reason why it is ejected or unhealthy, as far as is known */
    static EndpointSummary of(EndpointStatus endpoint, @Nullable String reason) {
        EndpointSummary first = new EndpointSummary(FIT, null, null);
        for (Map.Entry<EndpointFact, Instant> fact : endpoint.facts().entrySet()) {
            String label = fact.getKey().label();
            boolean failing = fact.getKey() == EndpointFact.EJECTED || fact.getKey() == EndpointFact.UNHEALTHY;
            EndpointSummary next = new EndpointSummary(label, fact.getValue().toString(), failing ? reason : null);
            if (next.isBefore(first)) {
                first = next;
            }
        }
        return first;
    }

    static EndpointSummary read(JsonNode entry) {
        return new EndpointSummary(entry.path("state").asText(FIT), text(entry.path("since")), text(entry.path("why")));
    }

    private static @Nullable String text(JsonNode value) {
        return value.isTextual() ? value.textValue() : null;
    }

    void writeTo(ObjectNode entry) {
        entry.put("state", state);
        if (since != null) {
            entry.put("since", since);
        }
        if (why != null) {
            entry.put("why", why);
        }
    }

    /** Whether this says more than the other one. */
    boolean isBefore(EndpointSummary other) {
        return rank() < other.rank();
    }

    /** States that this version does not know come first, so that they are not hidden. */
    private int rank() {
        return ORDER.indexOf(state);
    }
}
