package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Merges the events of several load balancers. Identical events reported at about the same time are combined.
 * Stateless.
 */
final class EventMerge {
    /**
     * Maximum time difference between two reports of the same event. Load balancers notice an event at different times,
     * and their clocks may differ.
     */
    private static final Duration SAME = Duration.ofSeconds(15);

    private record Seen(String loadBalancer, Instant time, ObjectNode event) {}

    private EventMerge() {}

    /**
     * Returns the query with a slightly earlier start time, so that duplicates can be detected.
     *
     * <p>Suppose that two load balancers log the same event, at 11:59:59 and 12:00:01. A query starting at 12:00:00
     * would see only the duplicate and mistake it for a new event.
     */
    static String from(String query) {
        return EventQuery.parse(query).shifted(SAME.negated()).text();
    }

    /**
     * Merges the events that match a query, and returns them oldest first. Each merged event lists the load balancers
     * that reported it.
     */
    static List<ObjectNode> merge(Map<String, ArrayNode> byName, String query) {
        List<Seen> all = new ArrayList<>();
        byName.forEach((name, events) -> {
            for (JsonNode node : events) {
                if (node instanceof ObjectNode event) {
                    time(event).ifPresent(time -> all.add(new Seen(name, time, event)));
                }
            }
        });
        all.sort(Comparator.comparing(Seen::time).thenComparing(Seen::loadBalancer));
        Map<String, Seen> latest = new HashMap<>();
        List<ObjectNode> merged = new ArrayList<>();
        for (Seen seen : all) {
            Seen first = latest.get(text(seen.event));
            if (first != null
                    && !first.loadBalancer.equals(seen.loadBalancer)
                    && !names(first.event).contains(seen.loadBalancer)
                    && seen.time.isBefore(first.time.plus(SAME))) {
                first.event.withArray(Entries.SEEN_BY).add(seen.loadBalancer);
            } else {
                latest.put(text(seen.event), seen);
                seen.event.putArray(Entries.SEEN_BY).add(seen.loadBalancer);
                merged.add(seen.event);
            }
        }
        EventQuery wanted = EventQuery.parse(query);
        merged.removeIf(event -> time(event).filter(wanted.since()::isBefore).isEmpty());
        return merged.subList(Math.max(0, merged.size() - wanted.limit()), merged.size());
    }

    /**
     * Returns an event's time, or empty if it cannot be parsed, as may happen with a peer that runs another version.
     */
    private static Optional<Instant> time(JsonNode event) {
        try {
            return Optional.of(Instant.parse(event.path("time").asText()));
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    private static List<String> names(ObjectNode event) {
        List<String> names = new ArrayList<>();
        event.path(Entries.SEEN_BY).forEach(name -> names.add(name.asText()));
        return names;
    }

    /** Returns a key that is equal for duplicate events. */
    private static String text(JsonNode event) {
        String kind = event.path("kind").asText();
        String what = kind
                + '\n'
                + event.path("object").asText()
                + event.path("revision").asText();
        return FailureEvents.KINDS.contains(kind)
                ? what
                : what + '\n' + event.path("message").asText();
    }
}
