package io.scrimplb.app.monitoring.cli;

import io.scrimplb.app.core.cli.FigureText;
import io.scrimplb.app.core.cli.TextTable;
import io.scrimplb.app.monitoring.report.ApplicationEntry;
import io.scrimplb.app.monitoring.report.ApplicationEntry.Endpoint;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.app.routing.traffic.TrafficFigures;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Renders and sorts the table for {@code scrimp top}. Not thread-safe. */
final class TopTable {
    /** A row must lead by 20% to overtake another row. This keeps the rows from jumping around. */
    private static final double CLEARLY = 1.2;

    /** The sort orders, each with the key that selects it. */
    enum Order {
        REQUESTS('r', "requests"),
        ERRORS('e', "errors"),
        P99('9', "p99"),
        IN_FLIGHT('f', "in flight");

        private final char key;
        private final String text;

        Order(char key, String text) {
            this.key = key;
            this.text = text;
        }

        private double value(TrafficFigures figures) {
            return switch (this) {
                case REQUESTS -> figures.requestsPerSecond();
                case ERRORS -> figures.errorsPerSecond();
                case P99 -> figures.p99Seconds().orElse(0.0);
                case IN_FLIGHT -> figures.inFlight();
            };
        }
    }

    private record Row(String name, String where, String state, TrafficFigures figures) {
        String id() {
            return name + " " + where;
        }
    }

    private Order order = Order.REQUESTS;
    private boolean endpoints;
    private List<String> before = List.of();

    /** Handles a key press. Unknown keys are ignored. */
    void press(char key) {
        if (key == 'a') {
            endpoints = false;
        } else if (key == 'n') {
            endpoints = true;
        }
        for (Order each : Order.values()) {
            if (each.key == key) {
                order = each;
                before = List.of();
            }
        }
    }

    /**
     * Renders the table for a terminal of the given size.
     *
     * @param failure the reason why the data is stale, or empty if it is current
     */
    List<String> lines(Status fleet, List<ApplicationEntry> applications, String failure, int rows, int columns) {
        List<Row> sorted = sort(endpoints ? endpoints(applications) : applications(fleet, applications));
        List<String> lines = new ArrayList<>();
        lines.add(TextTable.cut(failure.isEmpty() ? headline(fleet, applications) : failure, columns));
        lines.add("");
        TextTable table = endpoints
                ? new TextTable("APPLICATION", "ENDPOINT", " REQ/S", " ERR/S", " P50", " P99", " IN FLIGHT", "STATE")
                : new TextTable("APPLICATION", " ENDPOINTS", " REQ/S", " ERR/S", " P50", " P99", " IN FLIGHT", "STATE");
        int room = Math.max(1, rows - lines.size() - 3);
        for (Row row : sorted.subList(0, Math.min(room, sorted.size()))) {
            TrafficFigures figures = row.figures();
            table.row(
                    row.name(),
                    row.where(),
                    FigureText.rate(figures.requestsPerSecond()),
                    FigureText.rate(figures.errorsPerSecond()),
                    FigureText.time(figures.p50Seconds().orElse(Double.NaN)),
                    FigureText.time(figures.p99Seconds().orElse(Double.NaN)),
                    String.valueOf(figures.inFlight()),
                    row.state());
        }
        lines.addAll(table.lines(columns));
        while (lines.size() < rows - 1) {
            lines.add("");
        }
        lines.add(TextTable.cut(help(sorted.size() - room), columns));
        return lines;
    }

    private static String headline(Status fleet, List<ApplicationEntry> applications) {
        double requests = 0;
        double errors = 0;
        long inFlight = 0;
        for (ApplicationEntry application : applications) {
            requests += application.figures().requestsPerSecond();
            errors += application.figures().errorsPerSecond();
            inFlight += application.figures().inFlight();
        }
        String silent = fleet.unanswered().isEmpty()
                ? ""
                : " (without " + String.join(", ", fleet.unanswered()) + ", which does not respond)";
        return FigureText.rate(requests) + " requests/s, " + FigureText.rate(errors) + " errors/s, " + inFlight
                + " in flight" + silent
                + StatusSummary.trouble(fleet, applications)
                        .map(text -> ". " + text)
                        .orElse("");
    }

    private String help(int hidden) {
        StringBuilder help = new StringBuilder("q quit  ")
                .append(endpoints ? "a applications" : "n endpoints")
                .append("  sort by:");
        for (Order each : Order.values()) {
            help.append(each == order ? " [" : " ").append(each.key).append(' ').append(each.text);
            help.append(each == order ? "]" : "");
        }
        return hidden > 0 ? help + "  (" + hidden + " more rows)" : help.toString();
    }

    private static List<Row> applications(Status fleet, List<ApplicationEntry> applications) {
        List<Row> rows = new ArrayList<>();
        for (ApplicationEntry application : applications) {
            rows.add(new Row(
                    application.name(),
                    application.servingEndpoints() + "/"
                            + application.endpoints().size(),
                    StatusSummary.state(fleet, application),
                    application.figures()));
        }
        return rows;
    }

    private static List<Row> endpoints(List<ApplicationEntry> applications) {
        List<Row> rows = new ArrayList<>();
        for (ApplicationEntry application : applications) {
            for (Endpoint endpoint : application.endpoints()) {
                String state = endpoint.condition().isFit()
                        ? "ok"
                        : endpoint.condition().text();
                rows.add(new Row(application.name(), endpoint.displayName(), state, endpoint.figures()));
            }
        }
        return rows;
    }

    /**
     * Sorts the rows by descending value. To keep the display steady between refreshes, a row overtakes another only if
     * its value is clearly higher. New rows start at the bottom.
     */
    private List<Row> sort(List<Row> rows) {
        Map<String, Integer> places = new HashMap<>();
        before.forEach(id -> places.put(id, places.size()));
        List<Row> sorted = new ArrayList<>(rows);
        if (before.isEmpty()) {
            sorted.sort((a, b) -> Double.compare(value(b), value(a)));
        } else {
            sorted.sort((a, b) -> Integer.compare(
                    places.getOrDefault(a.id(), places.size()), places.getOrDefault(b.id(), places.size())));
            for (int i = 1; i < sorted.size(); i++) {
                Row row = sorted.get(i);
                int place = i;
                while (place > 0 && value(row) > CLEARLY * value(sorted.get(place - 1))) {
                    sorted.set(place, sorted.get(place - 1));
                    place--;
                }
                sorted.set(place, row);
            }
        }
        before = sorted.stream().map(Row::id).toList();
        return sorted;
    }

    private double value(Row row) {
        return order.value(row.figures());
    }
}
