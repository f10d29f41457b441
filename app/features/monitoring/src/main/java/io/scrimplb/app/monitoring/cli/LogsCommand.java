package io.scrimplb.app.monitoring.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.monitoring.report.RequestEntry;
import io.scrimplb.app.monitoring.report.RequestSummary;
import io.scrimplb.app.monitoring.requests.Field;
import io.scrimplb.app.monitoring.requests.LogQuery;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.FigureText;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.io.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/**
 * Implements {@code scrimp logs}. Follow mode uses polling, so it continues across a restart or replacement of the load
 * balancer.
 */
public final class LogsCommand {
    private static final String LOG = "/api/v1/log";
    private static final int DEFAULT_LINES = 50;
    private static final Duration PAUSE = Duration.ofMillis(500);

    /**
     * The overlap between the time ranges of consecutive polls, in seconds. Without it, requests could be missed when a
     * poll's response is cached or delayed.
     */
    private static final int OVERLAP_SECONDS = 3;

    /** Number of requests remembered to avoid printing duplicates, enough for several responses. */
    private static final int MAX_REMEMBERED = 10 * LogQuery.MAX_LIMIT;

    /** The number of top values of each field in a summary. */
    private static final int DEFAULT_VALUES = 10;

    private static final int MAX_VALUES = 100;

    private static final Map<Field, String> NARROWING = new EnumMap<>(Map.of(
            Field.HOST, "Only requests for this domain",
            Field.PATH, "Only requests for exactly this path",
            Field.CLIENT, "Only requests from this address",
            Field.USER_AGENT, "Only requests with exactly this user agent",
            Field.REFERRER, "Only requests with exactly this referrer",
            Field.USER, "Only requests by this logged-in user",
            Field.STATUS, "Only this status, such as 404 or 4xx",
            Field.CACHE, "Only this outcome of the cache, such as hit"));

    /** @param unanswered names of the load balancers whose requests are missing */
    private record Log(List<RequestEntry> log, List<String> unanswered) {}

    private final CommandContext context;
    private final CommandSpec spec;

    private final Supplier<Optional<String>> application;
    private final BooleanSupplier follow;
    private final BooleanSupplier summary;
    private final BooleanSupplier errors;
    private final BooleanSupplier slow;
    private final BooleanSupplier unrouted;
    private final BooleanSupplier json;
    private final PeriodOptions period;
    private final Map<Field, Supplier<Optional<String>>> values = new EnumMap<>(Field.class);
    private final Supplier<Optional<Integer>> lines;

    private final Set<Long> seen = new LinkedHashSet<>();
    private String trouble = "";

    public LogsCommand(CommandContext context) {
        this.context = context;
        this.spec = CommandSpecs.create(
                "logs",
                "Shows the requests of the last week, from all load balancers.",
                "",
                "Example:  scrimp logs blog -f",
                "          scrimp logs blog --summary --since \"yesterday 13:00\" --until 15:00");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        this.application = CommandSpecs.optionalArgument(spec, "APP", "Shows only requests to this application");
        this.follow = CommandSpecs.flag(spec, "Keeps printing new requests until you press Ctrl-C", "-f", "--follow");
        this.summary = CommandSpecs.flag(
                spec,
                "Shows totals over time, and the top paths, clients and user agents. Default period: 1h",
                "--summary");
        this.period = new PeriodOptions(spec);
        this.errors = CommandSpecs.flag(spec, "Only requests that got a 5xx or no whole response", "--errors");
        this.slow = CommandSpecs.flag(spec, "Only requests that took unusually long", "--slow");
        this.unrouted = CommandSpecs.flag(
                spec, "Only unknown domains or paths, and malformed requests, which --errors leaves out", "--unrouted");
        NARROWING.forEach((field, description) ->
                values.put(field, CommandSpecs.option(spec, "TEXT", description, "--" + field.label())));
        this.json = CommandSpecs.flag(spec, "Prints JSON, with one line for each request", "--json");
        this.lines = CommandSpecs.option(
                spec,
                "N",
                "How many requests, up to " + LogQuery.MAX_LIMIT + ". Default: " + DEFAULT_LINES,
                LogsCommand::lines,
                "-n",
                "--lines");
        CommandSpecs.setAction(spec, () -> show(flags));
    }

    private static int lines(String text) {
        if (!text.matches("[0-9]{1,4}") || Integer.parseInt(text) > LogQuery.MAX_LIMIT) {
            throw new IllegalArgumentException("must be a number from 0 to " + LogQuery.MAX_LIMIT);
        }
        return Integer.parseInt(text);
    }

    public CommandSpec spec() {
        return spec;
    }

    private int show(ConfigFlags flags) throws ConfigException, InterruptedException {
        if (unrouted.getAsBoolean()
                && (errors.getAsBoolean() || application.get().isPresent())) {
            throw new ParameterException(
                    spec.commandLine(), "--unrouted cannot be used with --errors or with an application");
        }
        CommandSpecs.refuseTogether(spec, "--slow", "--errors", "--unrouted");
        CommandSpecs.refuseTogether(spec, "--follow", "--summary", "--until");
        String query = query();
        ProcessApi process = context.loadBalancer(flags);
        if (summary.getAsBoolean()) {
            showSummary(process, query);
        } else {
            long asked = System.nanoTime();
            showPast(process, query);
            follow(process, query, asked);
        }
        return ExitCode.OK;
    }

    private String query() {
        StringBuilder query = new StringBuilder("?errors=" + errors.getAsBoolean() + "&slow=" + slow.getAsBoolean()
                + "&unrouted=" + unrouted.getAsBoolean() + period.parameters());
        application.get().ifPresent(name -> query.append("&application=").append(ProcessApi.encoded(name)));
        values.forEach((field, value) -> value.get()
                .ifPresent(text ->
                        query.append('&').append(field.label()).append('=').append(ProcessApi.encoded(text))));
        return query.toString();
    }

    /** An application that was removed still has its past, so only a name without any requests may be a mistake. */
    private void checkApplication(ProcessApi process) {
        application.get().ifPresent(name -> {
            String any = LOG + "?limit=1&application=" + ProcessApi.encoded(name);
            if (process.get(any, Log.class).log().isEmpty()) {
                var unused = process.application(name);
            }
        });
    }

    private void showSummary(ProcessApi process, String query) {
        int limit = Math.max(1, Math.min(MAX_VALUES, lines.get().orElse(DEFAULT_VALUES)));
        JsonNode answer = process.get(LOG + "/summary" + query + "&limit=" + limit);
        RequestSummary sums = ProcessApi.bind(answer, RequestSummary.class);
        EventsCommand.Answer events = ProcessApi.bind(answer, EventsCommand.Answer.class);
        if (sums.totals().requests() == 0) {
            checkApplication(process);
        }
        if (json.getAsBoolean()) {
            context.out().println(Json.text(answer));
        } else {
            SummaryText.lines(sums, events.parsed()).forEach(context.out()::println);
        }
        context.out().flush();
        warnOfMissing(events.unanswered());
    }

    private void showPast(ProcessApi process, String query) {
        int wanted = lines.get().orElse(DEFAULT_LINES);
        // Following must know all recent requests, or it would take those that were not printed for new ones.
        int limit = follow.getAsBoolean() ? LogQuery.MAX_LIMIT : Math.min(LogQuery.MAX_LIMIT, wanted + 1);
        List<RequestEntry> past = fetchNew(process, query + "&limit=" + limit);
        if (past.isEmpty()) {
            checkApplication(process);
        }
        List<RequestEntry> shown = past.subList(Math.max(0, past.size() - wanted), past.size());
        if (period.isGiven() && !json.getAsBoolean()) {
            printWithEvents(
                    shown,
                    EventsCommand.fetch(process, application.get(), period.parameters())
                            .parsed());
        } else {
            print(shown);
        }
        if (follow.getAsBoolean()) {
            return;
        }
        if (past.isEmpty()) {
            context.printHint(nothingFound());
        } else if (period.isGiven() && (past.size() > wanted || wanted == LogQuery.MAX_LIMIT)) {
            context.printHint("These are the last " + shown.size() + " requests of the period. --summary covers all.");
        }
        if (errors.getAsBoolean()) {
            context.printHint("Requests for unknown hosts are not shown. To see them, run 'scrimp logs --unrouted'.");
        }
    }

    private String nothingFound() {
        if (period.isGiven()
                || slow.getAsBoolean()
                || values.values().stream().anyMatch(value -> value.get().isPresent())) {
            return "No request matches.";
        }
        return errors.getAsBoolean()
                ? "No request has failed."
                : (unrouted.getAsBoolean() ? "No unrouted requests" : "No requests")
                        + " yet, or log-requests excludes them. Use -f to wait for new requests.";
    }

    private void follow(ProcessApi process, String query, long firstNanos) throws InterruptedException {
        long answered = firstNanos;
        // Keep polling until writing to stdout fails, which happens when the output is piped to a program that has
        // exited.
        while (follow.getAsBoolean() && !context.out().checkError()) {
            Thread.sleep(PAUSE.toMillis());
            long asked = System.nanoTime();
            try {
                long within = TimeUnit.NANOSECONDS.toSeconds(asked - answered) + OVERLAP_SECONDS;
                print(fetchNew(process, query + "&limit=" + LogQuery.MAX_LIMIT + "&within=" + within));
                answered = asked;
            } catch (CommandFailure failed) {
                warn(failed.getMessage() + "; retrying");
            }
        }
    }

    /** Fetches the requests that have not been seen before, oldest first. */
    private List<RequestEntry> fetchNew(ProcessApi process, String query) {
        Log answer = process.get(LOG + query, Log.class);
        warnOfMissing(answer.unanswered());
        List<RequestEntry> fresh = new ArrayList<>();
        for (RequestEntry request : answer.log()) {
            // Each process begins its serial numbers at random, and a load balancer's name may change at a replacement.
            if (seen.add(request.serial())) {
                fresh.add(request);
            }
        }
        while (seen.size() > MAX_REMEMBERED) {
            seen.remove(seen.iterator().next());
        }
        Collections.reverse(fresh);
        return fresh;
    }

    private void warnOfMissing(List<String> unanswered) {
        warn(unanswered.isEmpty() ? "" : missing("requests handled", unanswered));
    }

    /** @param what such as {@code requests handled} */
    static String missing(String what, List<String> loadBalancers) {
        return what + " by " + String.join(", ", loadBalancers)
                + " are missing; check that every load balancer is responding and runs the same version";
    }

    /** Prints a warning unless it repeats the previous warning. */
    private void warn(String text) {
        if (!text.isEmpty() && !text.equals(trouble)) {
            context.err().println("scrimp: " + text);
        }
        trouble = text;
    }

    private void print(List<RequestEntry> requests) {
        for (RequestEntry request : requests) {
            context.out().println(json.getAsBoolean() ? Json.text(request) : line(request));
        }
        context.out().flush();
    }

    private void printWithEvents(List<RequestEntry> requests, List<EventsCommand.Event> events) {
        Stream.concat(
                        events.stream().map(event -> Map.entry(event.time(), event.line())),
                        requests.stream().map(request -> Map.entry(Instant.parse(request.time()), line(request))))
                .sorted(Map.Entry.comparingByKey())
                .forEach(entry -> context.out().println(entry.getValue()));
        context.out().flush();
    }

    /** Formats a request as a human-readable line in the local time zone. */
    static String line(RequestEntry request) {

        return "%s  %-12s %3s %6s  %s%s%s %s%s%s%s"
                .formatted(
                        PeriodOptions.text(Instant.parse(request.time())),
                        Objects.requireNonNullElse(request.application(), "-"),
                        request.status() == 0 ? "-" : request.status(),
                        FigureText.time(request.durationSeconds()),
                        request.client() == null ? "" : "%-15s  ".formatted(request.client()),
                        request.user() == null ? "" : request.user() + "  ",
                        request.method(),
                        request.url(),
                        request.error() == null ? "" : "  " + request.error(),
                        request.cache() == null ? "" : "  cache: " + request.cache(),
                        request.omitted() > 0 ? "  (and " + request.omitted() + " that were only counted)" : "");
    }
}
