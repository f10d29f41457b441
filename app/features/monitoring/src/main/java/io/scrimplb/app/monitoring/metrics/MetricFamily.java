package io.scrimplb.app.monitoring.metrics;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.SummarySnapshot;
import io.prometheus.metrics.model.snapshots.SummarySnapshot.SummaryDataPointSnapshot;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** All series of one metric at one scrape. Values with the same labels are added up. Not thread-safe. */
final class MetricFamily {
    private static final String COUNTER_SUFFIX = "_total";
    private static final double NANOS_PER_SECOND = 1e9;

    private final String name;
    private final String help;
    private final List<String> labelNames;
    private final Map<List<String>, double[]> series = new LinkedHashMap<>();

    MetricFamily(String name, String help, String... labelNames) {
        this.name = name;
        this.help = help;
        this.labelNames = List.of(labelNames);
    }

    void add(double value, String... labels) {
        series.computeIfAbsent(List.of(labels), key -> new double[2])[0] += value;
    }

    void add(long value, String... labels) {
        add((double) value, labels);
    }

    /** Adds {@code count} observations with a total duration of {@code sumNanos} to a Prometheus summary. */
    void add(long count, long sumNanos, String... labels) {
        double[] cell = series.computeIfAbsent(List.of(labels), key -> new double[2]);
        cell[0] += count;
        cell[1] += sumNanos / NANOS_PER_SECOND;
    }

    /** Returns the mutable values, keyed by labels. For a summary, each array holds the count and the sum. */
    Map<List<String>, double[]> series() {
        return series;
    }

    String name() {
        return name;
    }

    MetricSnapshot counter() {
        // Strip the counter suffix from the name, because the Prometheus library appends it again.

        String base = name.endsWith(COUNTER_SUFFIX) ? name.substring(0, name.length() - COUNTER_SUFFIX.length()) : name;
        CounterSnapshot.Builder builder = CounterSnapshot.builder().name(base).help(help);
        series.forEach((labels, cell) -> builder.dataPoint(CounterDataPointSnapshot.builder()
                .labels(Labels.of(labelNames, labels))
                .value(cell[0])
                .build()));
        return builder.build();
    }

    MetricSnapshot gauge() {
        GaugeSnapshot.Builder builder = GaugeSnapshot.builder().name(name).help(help);
        series.forEach((labels, cell) -> builder.dataPoint(GaugeDataPointSnapshot.builder()
                .labels(Labels.of(labelNames, labels))
                .value(cell[0])
                .build()));
        return builder.build();
    }

    MetricSnapshot summary() {
        SummarySnapshot.Builder builder = SummarySnapshot.builder().name(name).help(help);
        series.forEach((labels, cell) -> builder.dataPoint(SummaryDataPointSnapshot.builder()
                .labels(Labels.of(labelNames, labels))
                .count((long) cell[0])
                .sum(cell[1])
                .build()));
        return builder.build();
    }
}
