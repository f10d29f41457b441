package io.scrimplb.app.monitoring.report;

import java.util.List;

/**
 * The applications of which somebody wants the traffic and the usage.
 *
 * @param whole whether with all their domains and endpoints, and as they are this very moment
 */
record OverviewQuery(HistorySpan span, boolean whole, List<String> names) {
    /** As the argument of {@link FleetPart#OVERVIEW}. */
    String text() {
        return span.label() + ' ' + whole + ' ' + String.join(" ", names);
    }

    static OverviewQuery parse(String text) {
        List<String> words = List.of(text.split(" "));
        return new OverviewQuery(
                HistorySpan.of(words.get(0)).orElseThrow(),
                Boolean.parseBoolean(words.get(1)),
                words.subList(2, words.size()));
    }
}
