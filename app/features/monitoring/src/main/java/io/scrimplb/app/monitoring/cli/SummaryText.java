package io.scrimplb.app.monitoring.cli;

import io.scrimplb.app.monitoring.report.CacheReport;
import io.scrimplb.app.monitoring.report.RequestSummary;
import io.scrimplb.app.monitoring.requests.Field;
import io.scrimplb.app.monitoring.requests.TopValues;
import io.scrimplb.app.platform.cli.FigureText;
import io.scrimplb.app.platform.cli.TextTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Formats the output of {@code scrimp logs --summary}. The longest part comes first, so that the rest stays in view. */
final class SummaryText {
    private SummaryText() {}

    static List<String> lines(RequestSummary summary, List<EventsCommand.Event> events) {
        List<List<String>> parts = new ArrayList<>();
        if (summary.totals().requests() > 0) {
            parts.add(steps(summary));
        }
        parts.add(events.stream().map(EventsCommand.Event::line).toList());
        Field.RANKED.forEach(field -> parts.add(top(field, summary.top().getOrDefault(field.label(), List.of()))));

        List<String> lines = new ArrayList<>();
        for (List<String> part : parts) {
            if (!part.isEmpty()) {
                lines.addAll(part);
                lines.add("");
            }
        }
        lines.add(totals(summary));
        if (summary.begins().isEmpty()) {
            lines.add("The request log is empty, so nothing is known about earlier requests.");
        }
        summary.begins()
                .filter(summary.since()::isBefore)
                .ifPresent(time -> lines.add("The request log begins at " + PeriodOptions.text(time) + "."));
        if (summary.estimated()) {
            lines.add("There were too many requests to keep all, so the top lists are estimates.");
        }
        return lines;
    }

    /** Returns a row for each step that had a request. */
    private static List<String> steps(RequestSummary summary) {
        TextTable table = new TextTable("FROM", "REQUESTS", "FAILED", "P50", "P95");
        for (int step = 0; step < summary.requests().size(); step++) {
            if (summary.requests().get(step) > 0) {
                table.addRow(
                        PeriodOptions.text(summary.start().plusSeconds(step * summary.stepSeconds())),
                        summary.requests().get(step).toString(),
                        summary.errors().get(step).toString(),
                        time(summary.p50Seconds().get(step)),
                        time(summary.p95Seconds().get(step)));
            }
        }
        return table.lines();
    }

    private static List<String> top(Field field, List<TopValues.Value> values) {
        if (values.isEmpty()) {
            return List.of();
        }
        TextTable table =
                new TextTable("REQUESTS", "FAILED", "MEAN", field.label().toUpperCase(Locale.ROOT));
        for (TopValues.Value value : values) {
            table.addRow(
                    Long.toString(value.requests()),
                    Long.toString(value.errors()),
                    FigureText.time(value.seconds() / (double) value.requests()),
                    field == Field.CACHE ? withDescription(value.value()) : value.value());
        }
        return table.lines();
    }

    private static String withDescription(String outcome) {
        return outcome
                + CacheReport.describe(outcome).map(words -> ": " + words).orElse("");
    }

    private static String totals(RequestSummary summary) {
        RequestSummary.Totals totals = summary.totals();
        return "%s to %s %s: %s, %s failed%s."
                .formatted(
                        PeriodOptions.text(summary.since()),
                        PeriodOptions.text(summary.until()),
                        PeriodOptions.zone(summary.until()),
                        totals.requests() == 1 ? "1 request" : totals.requests() + " requests",
                        totals.errors(),
                        totals.p95Seconds()
                                .map(seconds -> ", 95% within " + FigureText.time(seconds))
                                .orElse(""));
    }

    private static String time(Optional<Double> seconds) {
        return FigureText.time(seconds.orElse(Double.NaN));
    }
}
