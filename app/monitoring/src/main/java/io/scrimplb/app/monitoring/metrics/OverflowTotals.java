package io.scrimplb.app.monitoring.metrics;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps the counters labeled {@code other} from decreasing. Not thread-safe.
 *
 * <p>Such a counter sums all applications or endpoints that have no series of their own. Removing one of them lowers
 * the sum, which Prometheus would mistake for a counter reset.
 *
 * <p>This class therefore adds up only the increases between scrapes. An increase that coincides with a removal may be
 * lost.
 */
final class OverflowTotals {
    private record Key(String metric, List<String> labels) {}

    private record Total(double seen, double shown, double seenSum, double shownSum) {}

    private final Map<Key, Total> totals = new HashMap<>();

    /**
     * Adjusts the metric's series labeled {@code other}, so that their values are never lower than in the previous
     * scrape.
     */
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
