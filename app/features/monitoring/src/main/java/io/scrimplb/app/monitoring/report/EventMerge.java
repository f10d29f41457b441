package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.node.ArrayNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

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

    private record Seen(String loadBalancer, EventLog.Listed event) {}

    record Merged(@JsonUnwrapped EventLog.Listed event, List<String> loadBalancers) {}

    private EventMerge() {}

    /**
     * Returns the query with a slightly earlier start time, so that duplicates can be detected.
     *
     * <p>Suppose that two load balancers log the same event, at 11:59:59 and 12:00:01. A query starting at 12:00:00
     * would see only the duplicate and mistake it for a new event.
     */
    static EventQuery widened(EventQuery query) {
        return query.withSince(query.since().minus(SAME));
    }

    /**
     * Merges the events that match a query, and returns them oldest first. Each merged event lists the load balancers
     * that reported it.
     */
    static List<Merged> merge(Map<String, ArrayNode> byName, EventQuery wanted) {
        List<Seen> all = new ArrayList<>();
        byName.forEach((name, events) ->
                Entries.read(events, EventLog.Listed.class).forEach(event -> all.add(new Seen(name, event))));
        all.sort(Comparator.comparing((Seen seen) -> seen.event.time()).thenComparing(Seen::loadBalancer));
        Map<String, Merged> latest = new HashMap<>();
        List<Merged> merged = new ArrayList<>();
        for (Seen seen : all) {
            Merged first = latest.get(text(seen.event));
            if (first != null
                    && !first.loadBalancers.contains(seen.loadBalancer)
                    && (hasRevision(seen.event)
                            || seen.event.time().isBefore(first.event.time().plus(SAME)))) {
                first.loadBalancers.add(seen.loadBalancer);
            } else {
                Merged added = new Merged(seen.event, new ArrayList<>(List.of(seen.loadBalancer)));
                latest.put(text(seen.event), added);
                merged.add(added);
            }
        }

        merged.removeIf(entry -> !wanted.includes(entry.event.time()));
        return merged.subList(Math.max(0, merged.size() - wanted.limit()), merged.size());
    }

    /** Returns a key that is equal for duplicate events. */
    private static String text(EventLog.Listed event) {
        String kind = event.kind();
        String what = kind + '\n' + event.object() + event.revision();
        return hasRevision(event) || FailureEvents.KINDS.contains(kind) ? what : what + '\n' + event.message();
    }

    /** A revision identifies a change, even if a load balancer that was away has learnt of it much later. */
    private static boolean hasRevision(EventLog.Listed event) {
        return !event.revision().isEmpty();
    }
}
