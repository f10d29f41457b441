package io.scrimplb.app.main.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.core.cli.TextTable;
import java.io.PrintWriter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;

/** Prints an explanation of the admin API for a terminal of 80 columns. */
final class ExplainText {
    private static final int COLUMNS = 80;
    private static final int INDENT = 13;

    private final PrintWriter out;

    ExplainText(PrintWriter out) {
        this.out = out;
    }

    void print(JsonNode explanation) {
        for (JsonNode request : explanation.path("requests")) {
            request(request);
            out.println();
        }
        for (JsonNode sentence : explanation.path("advice")) {
            line("advice", sentence.asText());
        }
    }

    private void request(JsonNode request) {
        line("url", request.path("url").asText());
        JsonNode listener = request.path("listener");
        if (!listener.isMissingNode()) {
            line(
                    "listener",
                    listener.path("address").asText() + ", "
                            + listener.path("protocol").asText());
        }
        JsonNode certificate = request.path("certificate");
        if (!certificate.isMissingNode()) {
            String hosts = words(certificate.path("hosts"));
            line(
                    "certificate",
                    (certificate.path("valid").asBoolean() ? "" : "NOT VALID here: ")
                            + (hosts.isEmpty() ? certificate.path("name").asText() : hosts) + ", until "
                            + time(certificate.path("not-after")));
        }
        filters(request, "listener");
        if (request.has("route")) {
            line("route", route(request.path("route")));
        }
        for (JsonNode other : request.path("other-routes")) {
            line("", "not " + route(other) + (other.path("matches").asBoolean() ? ", less exact" : ", other path"));
        }
        filters(request, "application");
        if (request.has("application")) {
            application(request.path("application"));
        }
        line("result", result(request.path("result")));
    }

    /** @param of what they belong to */
    private void filters(JsonNode request, String of) {
        for (JsonNode filter : request.path("filters")) {
            boolean passes = filter.path("passes").asBoolean();
            // Those of the listener have nothing to do with most requests.
            if (filter.path("of").asText().equals(of) && (!passes || of.equals("application"))) {
                line(
                        "filter",
                        filter.path("name").asText() + " "
                                + filter.path("effect").asText());
            }
        }
    }

    private static String route(JsonNode route) {
        String application = route.path("application").asText();
        return route.path("host").asText() + route.path("path").asText() + " -> "
                + (application.isEmpty() ? "no application" : application);
    }

    private static String result(JsonNode result) {
        String message = result.path("message").asText();
        return switch (result.path("kind").asText()) {
            case "forwarded" -> "goes " + message;
            case "tried" -> "goes " + message;
            case "answered" -> "the load balancer answers " + message;
            default -> message;
        };
    }

    private void application(JsonNode application) {
        line("application", application.path("name").asText());
        line(
                "balance",
                application.path("balance").asText() + ": "
                        + application.path("choice").asText());
        if (application.path("endpoints").isEmpty()) {
            line("endpoints", "none");
        } else {
            endpoints(application);
        }
        if (application.path("waiting").asInt() > 0) {
            line("waiting", application.path("waiting").asText() + " requests wait for an endpoint");
        }
    }

    private void endpoints(JsonNode application) {
        TextTable table = new TextTable("ENDPOINT", " WEIGHT", " IN FLIGHT", " SHARE", rating(application));
        for (JsonNode endpoint : application.path("endpoints")) {
            String limit = endpoint.has("max-in-flight")
                    ? "/" + endpoint.path("max-in-flight").asText()
                    : "";
            JsonNode rating = endpoint.path("rating");
            table.row(
                    endpoint.path("target").asText(),
                    endpoint.path("weight").asText(),
                    endpoint.path("in-flight").asText() + limit,
                    endpoint.has("share")
                            ? Math.round(100 * endpoint.path("share").asDouble()) + " %"
                            : "-",
                    rating.isEmpty() ? "" : rating.elements().next().asText());
        }
        Iterator<String> lines = table.lines(COLUMNS - 2).iterator();
        out.println("  " + lines.next());
        for (JsonNode endpoint : application.path("endpoints")) {
            out.println("  " + lines.next());
            for (JsonNode objection : endpoint.path("objections")) {
                String since = objection.has("since") ? " since " + time(objection.path("since")) : "";
                wrapped(
                        "    ",
                        objection.path("condition").asText() + since + ": "
                                + objection.path("reason").asText());
            }
        }
    }

    /** What the numbers of the policy mean. */
    private static String rating(JsonNode application) {
        for (JsonNode endpoint : application.path("endpoints")) {
            if (endpoint.path("rating").fieldNames().hasNext()) {
                return endpoint.path("rating")
                        .fieldNames()
                        .next()
                        .replace('-', ' ')
                        .toUpperCase(Locale.ROOT);
            }
        }
        return "";
    }

    private static Instant time(JsonNode text) {
        return Instant.parse(text.asText()).truncatedTo(ChronoUnit.SECONDS);
    }

    private static String words(JsonNode list) {
        List<String> words = new ArrayList<>();
        list.forEach(word -> words.add(word.asText()));
        return String.join(", ", words);
    }

    private void line(String name, String text) {
        wrapped(String.format(Locale.ROOT, "%-" + INDENT + "s", name), text);
    }

    /** Breaks between words. Later lines begin under the text. */
    private void wrapped(String start, String text) {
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
