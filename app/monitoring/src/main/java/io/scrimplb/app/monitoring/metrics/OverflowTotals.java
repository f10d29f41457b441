package io.scrimplb.app.monitoring.metrics;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps the counters with the label {@code other} from falling when something behind them is removed. Prometheus takes
 * a falling counter for a restart and adds its whole value again. So only growth between two scrapes is counted. If
 * something grows and another thing is removed in the same interval, that growth is lost. Not thread-safe.
 */
final class OverflowTotals {
    private record Key(String metric, List<String> labels) {}

    private record Total(double seen, double shown, double seenSum, double shownSum) {}

    private final Map<Key, Total> totals = new HashMap<>();

    /** Corrects the values of a metric before it is shown. */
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
