package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Member;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The responses of the load balancers to one {@link FleetRequest}. The merges here apply to entries of any type, and so
 * work on JSON. A merge modifies the entries, so use only one. Not thread-safe.
 *
 * @param byName the entries by load balancer name, beginning with the local load balancer
 * @param silent the load balancers that did not respond
 */
record FleetAnswers(Map<String, ArrayNode> byName, List<Member> silent) {
    /** Reads responses that consist of a {@link BalancerStatus}, and keeps their keys and order. */
    static Map<String, BalancerStatus> statuses(Map<String, ArrayNode> answers) {
        Map<String, BalancerStatus> statuses = new LinkedHashMap<>();
        answers.forEach((balancer, answer) ->
                Entries.read(answer, BalancerStatus.class).forEach(status -> statuses.put(balancer, status)));
        return statuses;
    }

    Map<String, BalancerStatus> statuses() {
        return statuses(byName);
    }

    /** Replaces each {@link BalancerStatus} with one of its lists. */
    FleetAnswers select(Function<BalancerStatus, Stream<? extends Record>> list) {
        Map<String, ArrayNode> selected = new LinkedHashMap<>();
        statuses().forEach((name, status) -> selected.put(name, Entries.write(list.apply(status))));
        return new FleetAnswers(selected, silent);
    }

    /**
     * Returns the entries of all load balancers, without duplicates. Entries that differ only in their
     * {@code since} time count as duplicates, and the earliest time is kept. Each entry names the load balancers that
     * reported it.
     */
    ArrayNode mergeDistinct() {
        Map<JsonNode, ObjectNode> merged = new LinkedHashMap<>();
        byName.forEach((name, entries) -> {
            for (JsonNode node : entries) {
                if (node instanceof ObjectNode entry) {
                    JsonNode since = entry.path("since");
                    ObjectNode key = entry.deepCopy().without("since");
                    ObjectNode first = merged.putIfAbsent(key, entry);
                    ObjectNode shown = first == null ? entry : first;
                    if (since.asText().compareTo(shown.path("since").asText()) < 0) {
                        shown.set("since", since);
                    }
                    shown.withArray(Entries.SEEN_BY).add(name);
                }
            }
        });
        return Json.array().addAll(merged.values());
    }

    /** Merges the request lists, beginning with the request that ended last, up to {@code limit} entries. */
    ArrayNode mergeNewest(int limit) {
        List<ObjectNode> all = new ArrayList<>();
        byName.forEach((name, entries) -> entries.forEach(entry -> {
            if (entry instanceof ObjectNode request) {
                all.add(request.put("load-balancer", name));
            }
        }));
        all.sort(Comparator.comparing(
                        (ObjectNode request) -> request.path("ended").asText())
                .reversed());
        return Json.array().addAll(all.stream().limit(limit).toList());
    }
}
