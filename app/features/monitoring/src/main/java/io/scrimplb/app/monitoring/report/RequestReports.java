package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.scrimplb.app.monitoring.requests.Field;
import io.scrimplb.app.monitoring.requests.Listing;
import io.scrimplb.app.monitoring.requests.LogQuery;
import io.scrimplb.app.monitoring.requests.RequestStore;
import io.scrimplb.app.monitoring.requests.SampledRequest;
import io.scrimplb.app.monitoring.requests.Tally;
import io.scrimplb.app.monitoring.requests.TopValues.Value;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.app.routing.traffic.TrafficFigures;
import io.scrimplb.app.routing.traffic.TrafficStats;
import io.scrimplb.proxy.telemetry.LatencyDistribution;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Answers queries about this load balancer's request log, and merges the summaries of all. Blocks. Thread-safe. */
public final class RequestReports {
    /** A value that is frequent overall may not be among the first of each load balancer, so each reports more. */
    private static final int REPORTED_VALUES = 100;

    private static final DateTimeFormatter MILLIS =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'").withZone(ZoneOffset.UTC);

    /**
     * The summary that a load balancer sends to another.
     *
     * @param latencies a {@link LatencySketch} for each step, and one for the whole period
     */
    private record Part(
            List<Long> requests,
            List<Long> errors,
            byte[] latencies,
            Map<Field, List<Value>> top,
            boolean estimated,
            Optional<Instant> begins) {}

    private final RequestStore store;
    private final Supplier<Status> status;
    private final Supplier<List<String>> away;

    /** @param away supplies the names of the known load balancers that are not in the cluster */
    public RequestReports(RequestStore store, Supplier<Status> status, Supplier<List<String>> away) {
        this.store = store;
        this.status = status;
        this.away = away;
    }

    /** Returns the load balancers whose past is missing although nobody has asked them. */
    List<String> away() {
        return away.get();
    }

    ArrayNode list(LogQuery query) {
        List<Listing.Listed> requests = store.list(query);
        Set<String> names = new HashSet<>();
        requests.forEach(listed -> names.add(listed.request().text(Field.APPLICATION)));
        Map<String, String> members = new HashMap<>();
        for (ApplicationStatus application : status.get().applications()) {
            if (names.contains(application.name())) {
                application
                        .endpoints()
                        .forEach(endpoint ->
                                members.put(application.name() + ' ' + endpoint.address(), endpoint.member()));
            }
        }
        return Entries.write(requests.stream().map(listed -> entry(listed, members, query.clients())));
    }

    /** @param members the member of each endpoint, whose key is its application and its address */
    private static RequestEntry entry(Listing.Listed listed, Map<String, String> members, boolean clients) {
        SampledRequest request = listed.request();
        Function<Field, @Nullable String> text = field ->
                request.text(field).isEmpty() || (field.identifiesClient() && !clients) ? null : request.text(field);
        return new RequestEntry(
                MILLIS.format(request.start()),
                MILLIS.format(Instant.ofEpochMilli(request.endMillis())),
                text.apply(Field.APPLICATION),
                request.text(Field.METHOD),
                request.url(),
                request.status(),
                TrafficStats.rounded(request.responseSeconds()),
                text.apply(Field.ENDPOINT),
                text.apply(Field.LABEL),
                members.get(request.text(Field.APPLICATION) + ' ' + request.text(Field.ENDPOINT)),
                text.apply(Field.ERROR),
                text.apply(Field.REQUEST_ID),
                request.kind().severity() == RequestSeverity.SLOW,
                listed.serial(),
                request.weight() - 1L,
                text.apply(Field.CLIENT),
                text.apply(Field.USER),
                text.apply(Field.USER_AGENT),
                text.apply(Field.REFERRER),
                text.apply(Field.CACHE),
                CacheReport.describe(request.text(Field.CACHE)).orElse(null),
                "");
    }

    ArrayNode summarize(LogQuery query) {
        Tally tally = store.tally(query);
        List<LatencyDistribution> steps = tally.latencies();
        byte[] sketches = new byte[(steps.size() + 1) * LatencySketch.BYTES];
        LatencyDistribution all = new LatencyDistribution();
        for (int step = 0; step < steps.size(); step++) {
            LatencySketch.write(steps.get(step), sketches, step * LatencySketch.BYTES);
            all.add(steps.get(step));
        }
        LatencySketch.write(all, sketches, steps.size() * LatencySketch.BYTES);
        var part = new Part(
                tally.requests(),
                tally.errors(),
                sketches,
                tally.top(Math.max(REPORTED_VALUES, query.limit())),
                tally.isEstimated(),
                store.begin());
        return Entries.write(Stream.of(part));
    }

    static RequestSummary merge(LogQuery query, Collection<ArrayNode> answers) {
        List<Part> parts = answers.stream()
                .flatMap(answer -> Entries.read(answer, Part.class).stream())
                .toList();
        LogQuery.Period period = query.period();
        int steps = period.steps();
        List<Long> requests = sums(parts, steps, Part::requests);
        List<Long> errors = sums(parts, steps, Part::errors);
        List<Optional<Double>> medians = new ArrayList<>();
        List<Optional<Double>> slowest = new ArrayList<>();
        for (int step = 0; step <= steps; step++) {
            LatencyDistribution latencies = new LatencyDistribution();
            for (Part part : parts) {
                long weight = step < steps ? part.requests.get(step) : sum(part.requests);
                LatencySketch.addTo(latencies, part.latencies, step * LatencySketch.BYTES, (double) weight);
            }
            medians.add(TrafficFigures.percentile(latencies, 0.5));
            slowest.add(TrafficFigures.percentile(latencies, 0.95));
        }
        return new RequestSummary(
                Instant.ofEpochMilli(period.sinceMillis()),
                Instant.ofEpochMilli(period.untilMillis()),
                Instant.ofEpochMilli(period.firstStepMillis()),
                TimeUnit.MILLISECONDS.toSeconds(period.stepMillis()),
                requests,
                errors,
                medians.subList(0, steps),
                slowest.subList(0, steps),
                new RequestSummary.Totals(sum(requests), sum(errors), medians.get(steps), slowest.get(steps)),
                top(parts, query.limit()),
                parts.stream().anyMatch(Part::estimated),
                parts.stream().flatMap(part -> part.begins.stream()).min(Comparator.naturalOrder()));
    }

    private static long sum(List<Long> numbers) {
        return numbers.stream().mapToLong(Long::longValue).sum();
    }

    private static List<Long> sums(List<Part> parts, int steps, Function<Part, List<Long>> series) {
        List<Long> sums = new ArrayList<>(Collections.nCopies(steps, 0L));
        for (Part part : parts) {
            List<Long> numbers = series.apply(part);
            for (int step = 0; step < steps; step++) {
                sums.set(step, sums.get(step) + numbers.get(step));
            }
        }
        return sums;
    }

    private static Map<String, List<Value>> top(List<Part> parts, int limit) {
        Map<String, List<Value>> top = new LinkedHashMap<>();
        for (Field field : Field.RANKED) {
            Map<String, Value> values = new HashMap<>();
            for (Part part : parts) {
                part.top
                        .getOrDefault(field, List.of())
                        .forEach(value -> values.merge(value.value(), value, Value::plus));
            }
            top.put(
                    field.label(),
                    values.values().stream()
                            .sorted(Value.MOST_FIRST)
                            .limit(limit)
                            .map(value -> new Value(
                                    value.value(),
                                    value.requests(),
                                    value.errors(),
                                    TrafficStats.rounded(value.seconds())))
                            .toList());
        }
        top.remove(Field.CACHE.label(), List.of());
        return top;
    }
}
