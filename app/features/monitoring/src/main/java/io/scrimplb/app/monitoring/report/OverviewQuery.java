package io.scrimplb.app.monitoring.report;

import java.util.List;

/**
 * A query for the traffic and usage of the named applications.
 *
 * @param whole whether to include all domains and endpoints, and to bypass the cached status
 */
record OverviewQuery(HistorySpan span, boolean whole, List<String> names) {
    /** Encodes this query as the argument of {@link FleetPart#OVERVIEW}. */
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
