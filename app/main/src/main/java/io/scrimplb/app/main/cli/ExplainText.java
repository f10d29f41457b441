package io.scrimplb.app.main.cli;

import io.scrimplb.app.platform.cli.TextTable;
import io.scrimplb.app.routing.api.ExplainReport;
import io.scrimplb.app.routing.api.ExplainReport.Balancing;
import io.scrimplb.app.routing.api.ExplainReport.Certificate;
import io.scrimplb.app.routing.api.ExplainReport.Endpoint;
import io.scrimplb.app.routing.api.ExplainReport.Filter;
import io.scrimplb.app.routing.api.ExplainReport.Objection;
import io.scrimplb.app.routing.api.ExplainReport.Owner;
import io.scrimplb.app.routing.api.ExplainReport.Request;
import io.scrimplb.app.routing.api.ExplainReport.Result;
import io.scrimplb.proxy.explain.Explanation.RouteStep;
import java.io.PrintWriter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;

/** Formats the admin API's explain report for an 80-column terminal. */
final class ExplainText {
    private static final int COLUMNS = 80;
    private static final int INDENT = 13;

    private final PrintWriter out;

    ExplainText(PrintWriter out) {
        this.out = out;
    }

    void print(ExplainReport report) {
        for (Request request : report.requests()) {
            printRequest(request);
            out.println();
        }
        report.advice().forEach(sentence -> printLine("advice", sentence));
    }

    private void printRequest(Request request) {
        printLine("url", request.url());
        request.listener()
                .ifPresent(listener -> printLine("listener", listener.address() + ", " + listener.protocol()));
        request.certificate().ifPresent(certificate -> printLine("certificate", describe(certificate)));
        printFilters(request, Owner.LISTENER);
        request.route().ifPresent(route -> printLine("route", describe(route)));
        for (RouteStep other : request.otherRoutes()) {
            printLine("", "not " + describe(other) + (other.matches() ? ", less exact" : ", other path"));
        }
        printFilters(request, Owner.APPLICATION);
        request.application().ifPresent(this::printBalancing);
        printLine("result", describe(request.result()));
    }

    private void printFilters(Request request, Owner owner) {
        for (Filter filter : request.filters()) {
            // A listener's filters are rarely of interest, so show them only if they stop this request. Always show the
            // application's filters.
            if (filter.of() == owner && (!filter.passes() || owner == Owner.APPLICATION)) {
                printLine("filter", filter.name() + " " + filter.effect());
            }
        }
    }

    private static String describe(Certificate certificate) {
        String hosts = certificate.hosts().isEmpty() ? certificate.name() : String.join(", ", certificate.hosts());
        return (certificate.valid() ? "" : "NOT VALID here: ") + hosts + ", until " + inSeconds(certificate.notAfter());
    }

    private static String describe(RouteStep route) {
        return route.host() + route.path() + " -> "
                + (route.application().isEmpty() ? "no application" : route.application());
    }

    private static String describe(Result result) {
        return switch (result.kind()) {
            case FORWARDED, TRIED -> "goes " + result.message();
            case ANSWERED -> "the load balancer answers " + result.message();
            default -> result.message();
        };
    }

    private void printBalancing(Balancing balancing) {
        printLine("application", balancing.name());
        printLine("balance", balancing.balance() + ": " + balancing.choice());
        if (balancing.endpoints().isEmpty()) {
            printLine("endpoints", "none");
        } else {
            printEndpoints(balancing.endpoints());
        }
        if (balancing.waiting() > 0) {
            printLine("waiting", balancing.waiting() + " requests are waiting for an endpoint");
        }
    }

    private void printEndpoints(List<Endpoint> endpoints) {
        TextTable table = new TextTable("ENDPOINT", " WEIGHT", " IN FLIGHT", " SHARE", ratingHeading(endpoints));
        for (Endpoint endpoint : endpoints) {
            table.addRow(
                    endpoint.target(),
                    String.valueOf(endpoint.weight()),
                    endpoint.inFlight()
                            + endpoint.maxInFlight().map(limit -> "/" + limit).orElse(""),
                    endpoint.share()
                            .map(share -> Math.round(100 * share) + " %")
                            .orElse("-"),
                    endpoint.rating().values().stream()
                            .findAny()
                            .map(String::valueOf)
                            .orElse(""));
        }
        Iterator<String> lines = table.lines().stream()
                .map(line -> TextTable.cut(line, COLUMNS - 2))
                .iterator();
        out.println("  " + lines.next());
        for (Endpoint endpoint : endpoints) {
            out.println("  " + lines.next());
            for (Objection objection : endpoint.objections()) {
                String since = objection
                        .since()
                        .map(time -> " since " + inSeconds(time))
                        .orElse("");
                printWrapped("    ", objection.condition() + since + ": " + objection.reason());
            }
        }
    }

    /**
     * Returns the column heading for the score by which the balancing policy ranks endpoints, or an empty string if the
     * policy has no score.
     */
    private static String ratingHeading(List<Endpoint> endpoints) {
        return endpoints.stream()
                .flatMap(endpoint -> endpoint.rating().keySet().stream())
                .findFirst()
                .map(measure -> measure.replace('-', ' ').toUpperCase(Locale.ROOT))
                .orElse("");
    }

    private static Instant inSeconds(Instant time) {
        return time.truncatedTo(ChronoUnit.SECONDS);
    }

    private void printLine(String name, String text) {
        printWrapped(String.format(Locale.ROOT, "%-" + INDENT + "s", name), text);
    }

    /** Prints text with word wrapping, indenting continuation lines by the width of {@code start}. */
    private void printWrapped(String start, String text) {
        StringBuilder line = new StringBuilder(start);
        boolean empty = true;
        for (String word : text.split(" ")) {
            if (!empty && line.length() + 1 + word.length() > COLUMNS) {
                out.println(line);
                line = new StringBuilder(" ".repeat(start.length()));
                empty = true;
            }
            line.append(empty ? "" : " ").append(word);
            empty = false;
        }
        out.println(line);
    }
}
