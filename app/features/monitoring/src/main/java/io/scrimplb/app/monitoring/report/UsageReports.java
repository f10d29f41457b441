package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.routing.traffic.TrafficFigures;
import io.scrimplb.io.Json;
import java.time.Instant;
import java.time.LocalDate;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds this load balancer's {@link FleetPart#OVERVIEW} and {@link FleetPart#USAGE} reports. Also merges the reports
 * of all load balancers, by adding up the figures for each time interval. Thread-safe.
 */
final class UsageReports {
    /** Maximum number of endpoints per application in an application list. */
    static final int MAX_ENDPOINTS = 10;

    /**
     * The JSON field in which load balancers exchange {@link Usage} figures. The value is an array with one element per
     * time interval, and null marks an interval without data. The field is not exposed to API clients.
     */
    private static final String STEPS = "steps";

    private static final String LAST_REQUEST = "last-request";
    private static final String CHANGED = "changed";

    private final LocalReport local;
    private final TrafficHistory history;
    private final EventLog events;

    UsageReports(LocalReport local, TrafficHistory history, EventLog events) {
        this.local = local;
        this.history = history;
        this.events = events;
    }

    /** Returns an entry for the total traffic, followed by an entry for each requested application. */
    ArrayNode overview(OverviewQuery query) {
        Set<String> names = Set.copyOf(query.names());
        Stream<ApplicationEntry> applications = query.whole()
                ? local.applications(local.status(), names::contains, Integer.MAX_VALUE)
                : local.applications(local.recentStatus(), names::contains, LocalReport.MAX_DOMAINS);
        ArrayNode entries = writeRows(applications, query);
        for (JsonNode node : entries) {
            ObjectNode entry = (ObjectNode) node;
            String name = entry.path("name").asText();
            writeSteps(name, query.span(), entry);
            long last = history.ledger().lastRequestMillis(name);
            if (last > 0) {
                entry.put(
                        LAST_REQUEST,
                        Instant.ofEpochMilli(last)
                                .truncatedTo(ChronoUnit.SECONDS)
                                .toString());
            }
        }
        ObjectNode all = entries.insertObject(0);
        writeSteps(UsageLedger.TOTAL, query.span(), all);
        all.setAll(Json.tree(TrafficFigures.forMerging(history.recent())));
        events.changed().ifPresent(time -> all.put(CHANGED, time.toString()));
        return entries;
    }

    private static ArrayNode writeRows(Stream<ApplicationEntry> applications, OverviewQuery query) {
        int limit = query.whole() ? Integer.MAX_VALUE : MAX_ENDPOINTS;
        return Entries.write(applications.map(application -> application.withEndpointLimit(limit)));
    }

    /**
     * Returns this load balancer's daily usage over the last 30 days.
     *
     * @param application the application name, or empty for all traffic
     */
    ArrayNode days(String application) {
        ArrayNode entries = JsonNodeFactory.instance.arrayNode();
        writeSteps(application, HistorySpan.MONTH, entries.addObject());
        return entries;
    }

    private void writeSteps(String name, HistorySpan span, ObjectNode entry) {
        ArrayNode steps = entry.putArray(STEPS);
        for (Usage usage : history.ledger().read(name, span, history.clock().millis())) {
            if (usage == null) {
                steps.addNull();
            } else {
                Arrays.stream(usage.toArray()).forEach(steps.addArray()::add);
            }
        }
    }

    /**
     * Combines the usage reported by several load balancers into one value per time step. An element is null if no load
     * balancer has data for that step.
     */
    private static @Nullable Usage[] mergeSteps(List<JsonNode> entries, HistorySpan span) {
        @Nullable Usage[] merged = new Usage[span.usageSteps()];
        long[] numbers = new long[Usage.FIELDS];
        for (JsonNode entry : entries) {
            for (int i = 0; i < merged.length; i++) {
                JsonNode step = entry.path(STEPS).path(i);
                if (step.isArray()) {
                    Arrays.setAll(numbers, field -> step.path(field).asLong());
                    merged[i] = Usage.of(numbers, 0).beside(Objects.requireNonNullElse(merged[i], Usage.NONE));
                }
            }
        }
        return merged;
    }

    private static Usage sum(@Nullable Usage[] steps) {
        Usage sum = Usage.NONE;
        for (Usage step : steps) {
            sum = step == null ? sum : sum.plus(step);
        }
        return sum;
    }

    private static Optional<String> latest(List<JsonNode> entries, String field) {
        return entries.stream()
                .filter(entry -> entry.has(field))
                .map(entry -> Instant.parse(entry.path(field).asText()))
                .max(Comparator.naturalOrder())
                .map(Instant::toString);
    }

    /** @param list receives the result: one summary entry, and then the applications sorted by name */
    static void mergeOverview(OverviewQuery query, Map<String, ArrayNode> byName, ArrayNode list) {
        List<JsonNode> summaries = new ArrayList<>();
        Map<String, List<JsonNode>> reports = new HashMap<>();
        byName.values().forEach(entries -> {
            summaries.add(entries.remove(0));
            entries.forEach(entry -> reports.computeIfAbsent(entry.path("name").asText(), first -> new ArrayList<>())
                    .add(entry));
        });
        list.addAll(writeRows(ApplicationMerge.merge(byName), query));
        for (JsonNode node : list) {
            ObjectNode row = (ObjectNode) node;
            List<JsonNode> reported = reports.getOrDefault(row.path("name").asText(), List.of());
            @Nullable Usage[] steps = mergeSteps(reported, query.span());
            sum(steps).writeTo(row.putObject("total"));
            ArrayNode trend = row.putArray("trend");
            for (Usage step : steps) {
                if (step == null) {
                    trend.addNull();
                } else {
                    trend.add(step.requests());
                }
            }
            latest(reported, LAST_REQUEST).ifPresent(time -> row.put(LAST_REQUEST, time));
        }
        ObjectNode all = list.insertObject(0);
        ObjectNode totals = sum(mergeSteps(summaries, query.span())).writeTo(all.putObject("totals"));
        totals.setAll(Json.tree(TrafficFigures.sum(Entries.read(summaries, TrafficFigures.class))));
        latest(summaries, CHANGED).ifPresent(time -> all.put(CHANGED, time));
    }

    /** @param list receives one entry per day, oldest first */
    void mergeDays(Map<String, ArrayNode> byName, ArrayNode list) {
        @Nullable
        Usage[] days = mergeSteps(
                byName.values().stream().map(entries -> entries.path(0)).toList(), HistorySpan.MONTH);
        long first = HistorySpan.MONTH.usageStepAt(history.clock().millis()) - days.length + 1;
        for (int i = 0; i < days.length; i++) {
            ObjectNode entry =
                    list.addObject().put("date", LocalDate.ofEpochDay(first + i).toString());
            Usage day = days[i];
            if (day != null) {
                day.writeTo(entry);
            }
        }
    }
}
