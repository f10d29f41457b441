package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.routing.status.ProblemJson;
import io.scrimplb.app.routing.traffic.TrafficStats;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Merges what several load balancers say about the same applications: rates are added, percentiles are computed from all requests, and
 * an endpoint has the worst state that somebody sees. Not thread-safe.
 */
final class ApplicationMerge {
    private static final String ERRORS = "errors";
    private static final String ENDPOINTS = "endpoints";
    private static final String WAITING = "waiting";
    private static final String BY_LOAD_BALANCER = "requests-by-load-balancer";

    /**
     * An application.
     *
     * @param entry what all say; the first one counts
     * @param requests in a second, by load balancer
     */
    private record MergedApplication(
            ObjectNode entry,
            TrafficStats figures,
            Map<String, Double> errors,
            Map<String, Double> requests,
            Map<String, MergedEndpoint> endpoints) {}

    private static final class MergedEndpoint {
        private final ObjectNode entry;
        private final TrafficStats figures = new TrafficStats();
        private final List<String> seenBy = new ArrayList<>();
        private EndpointSummary verdict;
        private int reports;

        MergedEndpoint(ObjectNode entry) {
            this.entry = entry;
            this.verdict = EndpointSummary.read(entry);
        }

        void add(String loadBalancer, JsonNode from) {
            reports++;
            figures.add(TrafficStats.read(from));
            EndpointSummary reported = EndpointSummary.read(from);
            if (reported.isBefore(verdict)) {
                verdict = reported;
                seenBy.clear();
            }
            if (reported.state().equals(verdict.state())) {
                seenBy.add(loadBalancer);
            }
        }

        ObjectNode shown() {
            verdict.writeTo(entry);
            if (seenBy.size() < reports) {
                ArrayNode names = entry.putArray(ProblemJson.SEEN_BY);
                seenBy.forEach(names::add);
            }
            figures.writeForClient(entry);
            return entry;
        }
    }

    private final Map<String, MergedApplication> applications = new TreeMap<>();

    /** @param entries as {@link LocalReport#applications} made them; their objects are used */
    void add(String loadBalancer, ArrayNode entries) {
        for (JsonNode node : entries) {
            if (!(node instanceof ObjectNode entry)) {
                continue;
            }
            MergedApplication merged = applications.get(entry.path("name").asText());
            if (merged == null) {
                merged = new MergedApplication(
                        entry, new TrafficStats(), new TreeMap<>(), new TreeMap<>(), new LinkedHashMap<>());
                applications.put(entry.path("name").asText(), merged);
            } else {
                merged.entry.put(
                        WAITING,
                        merged.entry.path(WAITING).asInt() + entry.path(WAITING).asInt());
            }
            TrafficStats figures = TrafficStats.read(entry);
            merged.figures.add(figures);
            if (figures.requestsPerSecond() > 0) {
                merged.requests.put(loadBalancer, figures.requestsPerSecond());
            }
            Map<String, Double> errors = merged.errors;
            entry.path(ERRORS)
                    .fields()
                    .forEachRemaining(cause ->
                            errors.merge(cause.getKey(), cause.getValue().asDouble(), Double::sum));
            Map<String, Integer> alike = new HashMap<>();
            for (JsonNode endpoint : entry.path(ENDPOINTS)) {
                if (endpoint instanceof ObjectNode one) {
                    String key = key(one);
                    merged.endpoints
                            .computeIfAbsent(
                                    key + ' ' + alike.merge(key, 1, Integer::sum), first -> new MergedEndpoint(one))
                            .add(loadBalancer, one);
                }
            }
        }
    }

    /** Load balancers may reach the same port of a machine at different addresses: at loopback, directly, or through a tunnel. */
    private static String key(JsonNode endpoint) {
        String address = endpoint.path("address").asText();
        return endpoint.path("member").asText()
                + ' '
                + endpoint.path("name").asText()
                + ' '
                + (endpoint.has("machine") ? address.substring(address.lastIndexOf(':') + 1) : address);
    }

    /** Writes the merged applications, by name. */
    void writeTo(ArrayNode list) {
        for (MergedApplication merged : applications.values()) {
            ObjectNode entry = merged.entry;
            merged.figures.writeForClient(entry);
            ObjectNode errors = entry.putObject(ERRORS);
            merged.errors.forEach((cause, rate) -> errors.put(cause, TrafficStats.rounded(rate)));
            ObjectNode requests = entry.putObject(BY_LOAD_BALANCER);
            merged.requests.forEach((name, rate) -> requests.put(name, TrafficStats.rounded(rate)));
            ArrayNode endpoints = entry.putArray(ENDPOINTS);
            merged.endpoints.values().forEach(endpoint -> endpoints.add(endpoint.shown()));
            list.add(entry);
        }
    }
}
