package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.scrimplb.app.routing.traffic.TrafficFigures;
import io.scrimplb.io.Json;
import java.time.Instant;
import java.time.LocalDate;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Builds this load balancer's {@link FleetPart#OVERVIEW} and {@link FleetPart#USAGE} reports. Also merges the reports
 * of all load balancers, by adding up the figures for each time interval. Thread-safe.
 */
final class UsageReports {
    /** Maximum number of endpoints per application in an application list. */
    static final int MAX_ENDPOINTS = 10;

    /**
     * The usage that a load balancer sends to another, beside the fields of an application or of the total traffic.
     *
     * @param changed the time of the newest event
     */
    private record Report(List<Optional<Usage>> steps, Optional<Instant> lastRequest, Optional<Instant> changed) {}

    private record Summary(Totals totals, Optional<Instant> changed) {}

    private record Totals(
            @JsonUnwrapped Usage.Shown usage, @JsonUnwrapped TrafficFigures recent) {}

    private record Row(
            @JsonUnwrapped ApplicationEntry application,
            Usage.Shown total,
            List<Optional<Long>> trend,
            Optional<Instant> lastRequest) {}

    private record Day(String date, @JsonUnwrapped Optional<Usage.Shown> usage) {}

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
        ArrayNode entries = Json.array();
        var total = new Report(steps(UsageLedger.TOTAL, query.span()), Optional.empty(), events.changed());
        entries.add(Json.tree(total).<JsonNode>setAll(Json.tree(TrafficFigures.forMerging(history.recent()))));
        applications.forEachOrdered(application -> {
            Optional<Instant> lastRequest = Optional.of(history.ledger().lastRequestMillis(application.name()))
                    .filter(millis -> millis > 0)
                    .map(millis -> Instant.ofEpochMilli(millis).truncatedTo(ChronoUnit.SECONDS));
            var report = new Report(steps(application.name(), query.span()), lastRequest, Optional.empty());
            entries.add(Json.tree(report).<JsonNode>setAll(Json.tree(limited(application, query))));
        });
        return entries;
    }

    private static ApplicationEntry limited(ApplicationEntry application, OverviewQuery query) {
        return application.withEndpointLimit(query.whole() ? Integer.MAX_VALUE : MAX_ENDPOINTS);
    }

    /**
     * Returns this load balancer's daily usage over the last 30 days.
     *
     * @param application the application name, or empty for all traffic
     */
    ArrayNode days(String application) {
        return Entries.write(
                Stream.of(new Report(steps(application, HistorySpan.MONTH), Optional.empty(), Optional.empty())));
    }

    private List<Optional<Usage>> steps(String name, HistorySpan span) {
        return history.ledger().read(name, span, history.clock().millis()).stream()
                .map(Optional::ofNullable)
                .toList();
    }

    /** Combines the reports of several load balancers. A step is empty if none of them has data for it. */
    private static List<Optional<Usage>> mergeSteps(List<Report> reports, HistorySpan span) {
        return IntStream.range(0, span.usageSteps())
                .mapToObj(step -> reports.stream()
                        .filter(report -> step < report.steps.size())
                        .flatMap(report -> report.steps.get(step).stream())
                        .reduce(Usage::beside))
                .toList();
    }

    private static Usage.Shown sum(List<Optional<Usage>> steps) {
        return steps.stream()
                .flatMap(Optional::stream)
                .reduce(Usage.NONE, Usage::plus)
                .shown();
    }

    private static Optional<Instant> latest(List<Report> reports, Function<Report, Optional<Instant>> time) {
        return reports.stream().map(time).flatMap(Optional::stream).max(Comparator.naturalOrder());
    }

    /** Returns one summary entry, and then the applications sorted by name. */
    static ArrayNode mergeOverview(OverviewQuery query, Map<String, ArrayNode> byName) {
        List<JsonNode> summaries = new ArrayList<>();
        Map<String, List<JsonNode>> byApplication = new HashMap<>();
        byName.values().forEach(entries -> {
            summaries.add(entries.remove(0));
            entries.forEach(entry -> byApplication
                    .computeIfAbsent(entry.path("name").asText(), first -> new ArrayList<>())
                    .add(entry));
        });
        List<Report> all = Entries.read(summaries, Report.class);
        var totals = new Totals(
                sum(mergeSteps(all, query.span())), TrafficFigures.sum(Entries.read(summaries, TrafficFigures.class)));
        ArrayNode list = Json.array().add(Json.tree(new Summary(totals, latest(all, Report::changed))));
        return list.addAll(Entries.write(ApplicationMerge.merge(byName).map(application -> {
            List<Report> reports =
                    Entries.read(byApplication.getOrDefault(application.name(), List.of()), Report.class);
            List<Optional<Usage>> steps = mergeSteps(reports, query.span());
            List<Optional<Long>> trend =
                    steps.stream().map(step -> step.map(Usage::requests)).toList();
            return new Row(limited(application, query), sum(steps), trend, latest(reports, Report::lastRequest));
        })));
    }

    /** Returns one entry per day, oldest first. */
    ArrayNode mergeDays(Map<String, ArrayNode> byName) {
        List<Report> reports = byName.values().stream()
                .flatMap(entries -> Entries.read(entries, Report.class).stream())
                .toList();
        List<Optional<Usage>> days = mergeSteps(reports, HistorySpan.MONTH);
        long first = HistorySpan.MONTH.usageStepAt(history.clock().millis()) - days.size() + 1;
        ArrayNode list = Json.array();
        for (int i = 0; i < days.size(); i++) {
            list.add(Json.tree(new Day(
                    LocalDate.ofEpochDay(first + i).toString(), days.get(i).map(Usage::shown))));
        }
        return list;
    }
}
