package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Prevents an event from being streamed to the same client twice. Not thread-safe.
 *
 * <p>A copy with a slightly earlier timestamp also counts as a duplicate. Such copies appear when several load
 * balancers report the same event.
 */
final class EventDeduplicator {
    private final Map<String, TreeSet<Instant>> times = new HashMap<>();

    /** Returns the events that are new for the client, and remembers them. */
    List<JsonNode> add(JsonNode events) {
        Map<String, Set<Instant>> present = new HashMap<>();
        for (JsonNode event : events) {
            EventMerge.time(event)
                    .ifPresent(time -> present.computeIfAbsent(EventMerge.text(event), text -> new HashSet<>())
                            .add(time));
        }
        List<JsonNode> fresh = new ArrayList<>();
        for (JsonNode event : events) {
            String text = EventMerge.text(event);
            EventMerge.time(event).ifPresent(time -> {
                TreeSet<Instant> sent = times.computeIfAbsent(text, first -> new TreeSet<>());
                if (sent.contains(time)) {
                    return;
                }
                Instant later = sent.higher(time);
                if (later != null
                        && later.isBefore(time.plus(EventMerge.SAME))
                        && !present.getOrDefault(text, Set.of()).contains(later)) {
                    sent.remove(later);
                } else {
                    fresh.add(event);
                }
                sent.add(time);
            });
        }
        return fresh;
    }

    /** Forgets the events older than {@code before}. */
    void forget(Instant before) {
        times.values().forEach(sent -> sent.headSet(before).clear());
        times.values().removeIf(Set::isEmpty);
    }
}
