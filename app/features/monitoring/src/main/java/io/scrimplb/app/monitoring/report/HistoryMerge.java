package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.scrimplb.app.monitoring.report.TrafficSeries.Points;
import io.scrimplb.app.routing.traffic.TrafficFigures;
import io.scrimplb.proxy.telemetry.LatencyDistribution;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Sums the time series of several load balancers.  */
final class HistoryMerge {
    /** A merged chart ends up to two time steps early, to give lagging load balancers time to supply their data. */
    private static final int LATE_STEPS = 2;

    /**
     * When latencies are merged, each load balancer is weighted by its request rate. This minimum ensures that the
     * weight is never zero, even with hardly any traffic.
     */
    private static final double MIN_WEIGHT = 0.001;

    record Chart(
            Instant start,
            int stepSeconds,
            List<Optional<Double>> requestsPerSecond,
            List<Optional<Double>> errorsPerSecond,
            List<Optional<Double>> bytesPerSecond,
            List<Optional<Double>> inFlight,
            List<Optional<Long>> requests,
            List<Optional<Long>> errors,
            List<Optional<Long>> bytes,
            List<Optional<Double>> p50Seconds,
            List<Optional<Double>> p95Seconds,
            List<Optional<Double>> p99Seconds) {}

    private final List<Points> parts;
    private final int first;

    private HistoryMerge(List<Points> parts, int last) {
        this.parts = parts;
        this.first = last - HistorySpan.POINTS + 1;
    }

    /**
     * Merges the series returned by {@link TrafficHistory#read}.
     *
     * @param byName the series, keyed by load balancer name
     */
    static Chart merge(HistoryQuery query, Map<String, ArrayNode> byName) {
        List<Points> parts = new ArrayList<>();
        byName.forEach((loadBalancer, entries) -> {
            if (query.scope() != HistoryQuery.Scope.LOAD_BALANCER
                    || query.name().equals(loadBalancer)) {
                parts.addAll(Entries.read(entries, Points.class));
            }
        });

        int last = parts.isEmpty() ? query.span().stepAt(Instant.now().getEpochSecond()) : last(parts);
        return new HistoryMerge(parts, last).chart(query.span().stepSeconds());
    }

    private Chart chart(int stepSeconds) {
        List<LatencyDistribution> latencies = steps().mapToObj(this::latencies).toList();
        return new Chart(
                Instant.ofEpochSecond((long) first * stepSeconds),
                stepSeconds,
                means(Points::requestsPerSecond),
                means(Points::errorsPerSecond),
                means(Points::bytesPerSecond),
                means(Points::inFlight),
                counts(Points::requestsPerSecond),
                counts(Points::errorsPerSecond),
                counts(Points::bytesPerSecond),
                percentiles(latencies, 0.5),
                percentiles(latencies, 0.95),
                percentiles(latencies, 0.99));
    }

    /**
     * Returns the last time step for which all load balancers have data. Load balancers more than {@code LATE_STEPS}
     * behind are ignored.
     */
    private static int last(List<Points> parts) {
        int newest = parts.stream().mapToInt(Points::last).max().orElse(0);
        return parts.stream()
                .mapToInt(Points::last)
                .filter(last -> last >= newest - LATE_STEPS)
                .min()
                .orElse(0);
    }

    /** Sums one value of each step over the load balancers. A step is empty if none of them has sampled it. */
    private Stream<Optional<Double>> sums(BiFunction<Points, Integer, Optional<Double>> valueAtIndex) {
        return steps().mapToObj(step -> parts.stream()
                .filter(part -> part.indexOf(step) >= 0)
                .flatMap(part -> valueAtIndex.apply(part, part.indexOf(step)).stream())
                .reduce(Double::sum));
    }

    private IntStream steps() {
        return IntStream.range(first, first + HistorySpan.POINTS);
    }

    private List<Optional<Double>> means(Function<Points, List<Optional<Double>>> series) {
        return sums((part, index) -> series.apply(part).get(index))
                .map(sum -> sum.map(TrafficSeries::rounded))
                .toList();
    }

    /** Converts rates per second to counts per step. */
    private List<Optional<Long>> counts(Function<Points, List<Optional<Double>>> rates) {
        return sums((part, index) -> rates.apply(part)
                        .get(index)
                        .map(rate -> rate * part.observedSeconds().get(index)))
                .map(sum -> sum.map(Math::round))
                .toList();
    }

    private LatencyDistribution latencies(int step) {
        LatencyDistribution sum = new LatencyDistribution();
        for (Points part : parts) {
            int index = part.indexOf(step);
            if (index >= 0 && (index + 1) * LatencySketch.BYTES <= part.latencies().length) {
                double weight =
                        Math.max(MIN_WEIGHT, part.requestsPerSecond().get(index).orElse(0.0));
                LatencySketch.addTo(sum, part.latencies(), index * LatencySketch.BYTES, weight);
            }
        }
        return sum;
    }

    private static List<Optional<Double>> percentiles(List<LatencyDistribution> latencies, double share) {
        return latencies.stream()
                .map(step -> TrafficFigures.percentile(step, share))
                .toList();
    }
}
