package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.scrimplb.io.KebabCase;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import io.scrimplb.proxy.telemetry.CacheUsage;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the cache holds and has done for one application. Each load balancer counts requests from its own start.
 *
 * @param hits the requests that were answered from the cache
 * @param outcomes the outcomes that have occurred, beginning with the most frequent
 */
public record CacheReport(String name, long objects, long bytes, long requests, long hits, List<Outcome> outcomes) {
    private static final Map<String, String> DESCRIPTIONS = Stream.of(CacheOutcome.values())
            .collect(Collectors.toUnmodifiableMap(CacheOutcome::label, CacheOutcome::description));

    /** How often a {@link CacheOutcome} has occurred. */
    public record Outcome(String outcome, String kind, String description, long requests) {
        private static final Comparator<Outcome> MOST_FIRST =
                Comparator.comparingLong(Outcome::requests).reversed().thenComparing(Outcome::outcome);

        public boolean hasKind(CacheOutcome.Kind wanted) {
            return kind.equals(KebabCase.of(wanted));
        }

        private Outcome plus(Outcome other) {
            return new Outcome(outcome, kind, description, requests + other.requests);
        }
    }

    /** Returns the words for the label of an outcome, or empty if there is no such outcome. */
    public static Optional<String> describe(String label) {
        return Optional.ofNullable(DESCRIPTIONS.get(label));
    }

    /**
     * Returns this load balancer's report for each application whose cache is on.
     *
     * @param only name of the only application to report; empty for all
     */
    static Stream<CacheReport> of(TrafficCounters traffic, String only) {
        Map<String, CacheUsage> usage = traffic.cacheUsage();
        return traffic.applications().stream()
                .filter(counters -> only.isEmpty() || only.equals(counters.application()))
                .filter(counters -> usage.containsKey(counters.application()))
                .map(counters -> of(counters, Objects.requireNonNull(usage.get(counters.application()))));
    }

    private static CacheReport of(ApplicationCounters counters, CacheUsage usage) {
        List<Outcome> outcomes = Stream.of(CacheOutcome.values())
                .map(outcome -> new Outcome(
                        outcome.label(),
                        KebabCase.of(outcome.kind()),
                        outcome.description(),
                        counters.cacheOutcomes(outcome)))
                .filter(outcome -> outcome.requests > 0)
                .toList();
        return of(counters.application(), usage.objects(), usage.bytes(), outcomes);
    }

    private static CacheReport of(String name, long objects, long bytes, Collection<Outcome> outcomes) {
        return new CacheReport(
                name,
                objects,
                bytes,
                outcomes.stream().mapToLong(Outcome::requests).sum(),
                outcomes.stream()
                        .filter(outcome -> outcome.hasKind(CacheOutcome.Kind.HIT))
                        .mapToLong(Outcome::requests)
                        .sum(),
                outcomes.stream().sorted(Outcome.MOST_FIRST).toList());
    }

    /** Adds up the reports of all load balancers, and sorts them by name. */
    static Stream<CacheReport> merge(Collection<ArrayNode> answers) {
        Map<String, CacheReport> sums = new TreeMap<>();
        for (ArrayNode answer : answers) {
            Entries.read(answer, CacheReport.class)
                    .forEach(report -> sums.merge(report.name, report, CacheReport::plus));
        }
        return sums.values().stream();
    }

    private CacheReport plus(CacheReport other) {
        Map<String, Outcome> sums = new HashMap<>();
        Stream.concat(outcomes.stream(), other.outcomes.stream())
                .forEach(outcome -> sums.merge(outcome.outcome, outcome, Outcome::plus));
        return of(name, objects + other.objects, bytes + other.bytes, sums.values());
    }
}
