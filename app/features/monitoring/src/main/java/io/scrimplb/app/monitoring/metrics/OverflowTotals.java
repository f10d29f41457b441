package io.scrimplb.app.monitoring.metrics;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * When there are too many applications or endpoints, the excess counters are summed under the label "other". Removing
 * an application lowers that sum, which Prometheus mistakes for a counter reset. This class prevents that by counting
 * only the increases between scrapes. Not thread-safe.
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
