package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.proxy.telemetry.LatencyDistribution;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/** Sums the time series of several load balancers. Stateless. */
final class HistoryMerge {
    /** A merged chart ends up to two time steps early, to give lagging load balancers time to supply their data. */
    private static final int LATE_STEPS = 2;

    private static final double MICROS_PER_SECOND = 1e6;
    private static final double[] PERCENTILES = {0.5, 0.95, 0.99};
    private static final String[] PERCENTILE_FIELDS = {"p50-seconds", "p95-seconds", "p99-seconds"};

    /**
     * When latencies are merged, each load balancer is weighted by its request rate. This minimum ensures that the
     * weight is never zero, even with hardly any traffic.
     */
    private static final double MIN_WEIGHT = 0.001;

    private HistoryMerge() {}

    /**
     * Merges the series returned by {@link TrafficHistory#read}.
     *
     * @param byName the series, keyed by load balancer name
     * @param into receives {@code start}, {@code step-seconds} and the merged series
     */
    static void merge(HistoryQuery query, Map<String, ArrayNode> byName, ObjectNode into) {
        List<JsonNode> parts = new ArrayList<>();
        byName.forEach((loadBalancer, entries) -> {
            if (query.scope() != HistoryQuery.Scope.LOAD_BALANCER
                    || query.name().equals(loadBalancer)) {
                entries.forEach(parts::add);
            }
        });
        int points = HistorySpan.POINTS;
        int stepSeconds = query.span().stepSeconds();
        int last = parts.isEmpty() ? query.span().stepAt(Instant.now().getEpochSecond()) : last(parts);
        int first = last - points + 1;
        into.put("start", Instant.ofEpochSecond((long) first * stepSeconds).toString());
        into.put("step-seconds", stepSeconds);
        TrafficSeries.FIELDS.forEach(field -> sum(field, false, parts, first, into.putArray(field)));
        for (String count : List.of("requests", "errors", "bytes")) {
            sum(count + "-per-second", true, parts, first, into.putArray(count));
        }
        percentiles(parts, first, points, into);
    }

    /**
     * Returns the last time step for which all load balancers have data. Load balancers more than {@code LATE_STEPS}
     * behind are ignored.
     */
    private static int last(List<JsonNode> parts) {
        int newest = parts.stream().mapToInt(HistoryMerge::last).max().orElse(0);
        return parts.stream()
                .mapToInt(HistoryMerge::last)
                .filter(last -> last >= newest - LATE_STEPS)
                .min()
                .orElse(0);
    }

    private static int last(JsonNode part) {
        return part.path(TrafficHistory.LAST).asInt();
    }

    /**
     * For each chart point, totals one field across all load balancers and appends the total to {@code sums}.
     *
     * @param asCounts true to produce counts per time step instead of rates per second
     */
    private static void sum(String field, boolean asCounts, List<JsonNode> parts, int first, ArrayNode sums) {
        for (int step = first; step < first + HistorySpan.POINTS; step++) {
            double sum = 0;
            boolean known = false;
            for (JsonNode part : parts) {
                int index = index(part, field, step);
                JsonNode value = part.path(field).path(index);
                known |= value.isNumber();
                sum += value.asDouble()
                        * (asCounts
                                ? part.path(TrafficSeries.OBSERVED).path(index).asDouble()
                                : 1);
            }
            if (!known) {
                sums.addNull();
            } else if (asCounts) {
                sums.add(Math.round(sum));
            } else {
                sums.add(TrafficSeries.rounded(sum));
            }
        }
    }

    /** Returns the array index of a time step in the series named {@code field}, or -1 if the step is out of range. */
    private static int index(JsonNode part, String field, int step) {
        int size = part.path(field).size();
        int index = step - (last(part) - size + 1);
        return index < 0 || index >= size ? -1 : index;
    }

    private static void percentiles(List<JsonNode> parts, int first, int points, ObjectNode into) {
        List<byte[]> sketches = parts.stream().map(HistoryMerge::sketches).toList();
        List<ArrayNode> series = new ArrayList<>();
        for (String field : PERCENTILE_FIELDS) {
            series.add(into.putArray(field));
        }
        for (int step = first; step < first + points; step++) {
            LatencyDistribution sum = new LatencyDistribution();
            for (int i = 0; i < parts.size(); i++) {
                int index = index(parts.get(i), TrafficHistory.REQUESTS, step);
                byte[] of = sketches.get(i);
                if (index >= 0 && (index + 1) * LatencySketch.BYTES <= of.length) {
                    double requests = parts.get(i)
                            .path(TrafficHistory.REQUESTS)
                            .path(index)
                            .asDouble();
                    LatencySketch.addTo(sum, of, index * LatencySketch.BYTES, Math.max(MIN_WEIGHT, requests));
                }
            }
            for (int i = 0; i < PERCENTILES.length; i++) {
                if (sum.count() == 0) {
                    series.get(i).addNull();
                } else {
                    double seconds = sum.percentile(PERCENTILES[i]);
                    series.get(i).add(Math.round(seconds * MICROS_PER_SECOND) / MICROS_PER_SECOND);
                }
            }
        }
    }

    private static byte[] sketches(JsonNode part) {
        try {
            return Base64.getDecoder()
                    .decode(part.path(TrafficHistory.LATENCIES).asText());
        } catch (IllegalArgumentException e) {
            // Ignore latencies that cannot be decoded, such as those from a load balancer on another version. Its other
            // statistics are still used.
            return new byte[0];
        }
    }
}
