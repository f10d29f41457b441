package io.scrimplb.app.monitoring.cli;

import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.monitoring.accesslog.LogQuery;
import io.scrimplb.app.monitoring.report.RequestEntry;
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
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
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

    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT);

    /** @param unanswered names of the load balancers whose requests are missing */
    private record Log(List<RequestEntry> log, List<String> unanswered) {}

    private final CommandContext context;
    private final CommandSpec spec;

    private final Supplier<Optional<String>> application;
    private final BooleanSupplier follow;
    private final BooleanSupplier errors;
    private final BooleanSupplier unrouted;
    private final BooleanSupplier json;

    private final Set<String> seen = new LinkedHashSet<>();
    private String trouble = "";

    public LogsCommand(CommandContext context) {
        this.context = context;
        this.spec = CommandSpecs.create(
                "logs",
                "Shows recent requests from all load balancers.",
                "",
                "Example:  scrimp logs blog -f",
                "          scrimp logs --errors",
                "",
                "No configuration is needed. Requests are kept in memory only, and are sampled",
                "for busy applications. To write every request to a file, set access-log.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        this.application = CommandSpecs.optionalArgument(spec, "APP", "Shows only requests to this application");
        this.follow = CommandSpecs.flag(spec, "Keeps printing new requests until you press Ctrl-C", "-f", "--follow");
        this.errors = CommandSpecs.flag(
                spec, "Shows only requests that got a status of 500 or more, or no complete response", "--errors");
        this.unrouted = CommandSpecs.flag(
                spec,
                "Shows only requests for unknown hosts or paths, and malformed requests. --errors leaves these out, because most come from scanners",
                "--unrouted");
        this.json = CommandSpecs.flag(spec, "Prints one JSON object for each request", "--json");
        Supplier<Optional<Integer>> lines = CommandSpecs.option(
                spec,
                "N",
                "How many past requests to show, 0 to " + LogQuery.MAX_LIMIT + ". Default: " + DEFAULT_LINES,
                LogsCommand::lines,
                "-n",
                "--lines");
        CommandSpecs.setAction(spec, () -> show(flags, lines.get().orElse(DEFAULT_LINES)));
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

    private int show(ConfigFlags flags, int wanted) throws ConfigException, InterruptedException {
        if (unrouted.getAsBoolean()
                && (errors.getAsBoolean() || application.get().isPresent())) {
            throw new ParameterException(
                    spec.commandLine(), "--unrouted cannot be used with --errors or with an application");
        }
        ProcessApi process = context.loadBalancer(flags);
        application.get().ifPresent(process::application);
        long answered = System.nanoTime();
        List<RequestEntry> past = fetchNew(process, 0);
        print(past.subList(Math.max(0, past.size() - wanted), past.size()));
        if (past.isEmpty() && !follow.getAsBoolean()) {
            context.printHint(
                    errors.getAsBoolean()
                            ? "No request has failed."
                            : (unrouted.getAsBoolean() ? "No unrouted requests" : "No requests")
                                    + " yet. Use -f to wait for new requests.");
        }
        if (errors.getAsBoolean()) {
            context.printHint("Requests for unknown hosts are not shown. To see them, run 'scrimp logs --unrouted'.");
        }
        // Keep polling until writing to stdout fails, which happens when the output is piped to a program that has
        // exited.
        while (follow.getAsBoolean() && !context.out().checkError()) {
            Thread.sleep(PAUSE.toMillis());
            long asked = System.nanoTime();
            try {
                print(fetchNew(process, TimeUnit.NANOSECONDS.toSeconds(asked - answered) + OVERLAP_SECONDS));
                answered = asked;
            } catch (CommandFailure failed) {
                warn(failed.getMessage() + "; retrying");
            }
        }
        return ExitCode.OK;
    }

    /** Fetches the requests that have not been seen before, oldest first. */
    private List<RequestEntry> fetchNew(ProcessApi process, long withinSeconds) {
        Log answer = process.get(
                LOG + "?limit=" + LogQuery.MAX_LIMIT + "&within=" + withinSeconds + "&errors=" + errors.getAsBoolean()
                        + "&unrouted=" + unrouted.getAsBoolean() + "&application="
                        + ProcessApi.encoded(application.get().orElse("")),
                Log.class);
        List<String> unanswered = answer.unanswered();
        warn(
                unanswered.isEmpty()
                        ? ""
                        : "requests handled by " + String.join(", ", unanswered)
                                + " are missing; check that every load balancer is responding and runs the same version");
        List<RequestEntry> fresh = new ArrayList<>();
        for (RequestEntry request : answer.log()) {
            // Skip requests that were already printed. The key includes the time, because a load balancer reuses serial
            // numbers after a restart.
            if (seen.add(request.loadBalancer() + " " + request.serial() + " " + request.time())) {
                fresh.add(request);
            }
        }
        while (seen.size() > MAX_REMEMBERED) {
            seen.remove(seen.iterator().next());
        }
        Collections.reverse(fresh);
        return fresh;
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

    /** Formats a request as a human-readable line in the local time zone. */
    static String line(RequestEntry request) {
        long omitted = Objects.requireNonNullElse(request.omitted(), 0L);
        return "%s  %-12s %3s %6s  %s%s %s%s%s"
                .formatted(
                        TIME.format(Instant.parse(request.time()).atZone(ZoneId.systemDefault())),
                        Objects.requireNonNullElse(request.application(), "-"),
                        request.status() == 0 ? "-" : request.status(),
                        FigureText.time(request.durationSeconds()),
                        request.client() == null ? "" : "%-15s  ".formatted(request.client()),
                        request.method(),
                        request.url(),
                        request.error() == null ? "" : "  " + request.error(),
                        omitted > 0 ? "  (" + omitted + " earlier requests were not recorded)" : "");
    }
}
