package io.scrimplb.app.monitoring.metrics;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps the counters labelled "other" from decreasing. Not thread-safe.
 *
 * <p>Only a limited number of applications and endpoints get their own series, and the rest are summed under "other".
 * That sum drops when one of them is removed, which Prometheus would mistake for a counter reset. This class instead
 * reports a total that grows whenever the sum has grown since the previous scrape. The total can be slightly low,
 * because a drop hides growth in the same interval.
 */
final class OverflowTotals {
    private record Key(String metric, List<String> labels) {}

    private record Total(double seen, double shown, double seenSum, double shownSum) {}

    private final Map<Key, Total> totals = new HashMap<>();

    /** Adjusts each series that has the label value "other", so that it never decreases between scrapes. */
    void keepMonotonic(MetricFamily family) {
        family.series().forEach((labels, cell) -> {
            if (labels.contains(CardinalityLimit.OTHER)) {
                Key key = new Key(family.name(), labels);
                Total last = totals.getOrDefault(key, new Total(0, 0, 0, 0));
                Total next = new Total(
                        cell[0],
                        last.shown() + Math.max(0, cell[0] - last.seen()),
                        cell[1],
                        last.shownSum() + Math.max(0, cell[1] - last.seenSum()));
                totals.put(key, next);
                cell[0] = next.shown();
                cell[1] = next.shownSum();
            }
        });
    }
}
