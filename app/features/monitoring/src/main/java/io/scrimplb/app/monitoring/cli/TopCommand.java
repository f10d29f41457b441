package io.scrimplb.app.monitoring.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.core.cli.CommandContext;
import io.scrimplb.app.core.cli.CommandFailure;
import io.scrimplb.app.core.cli.CommandSpecs;
import io.scrimplb.app.core.cli.ConfigFlags;
import io.scrimplb.app.core.cli.ExitCode;
import io.scrimplb.app.core.cli.ProcessApi;
import io.scrimplb.app.core.cli.Terminal;
import io.scrimplb.app.monitoring.report.ApplicationEntry;
import io.scrimplb.app.routing.status.Status;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** Implements {@code scrimp top}, which shows live traffic. */
public record TopCommand(CommandContext context) {
    private static final long INTERVAL_MILLIS = 1_000;
    /** The line width when the output is not a terminal. */
    private static final int PLAIN_COLUMNS = 160;

    private static final char QUIT = 'q';

    public CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "top",
                "Shows application traffic, refreshed every second.\nRequires a load balancer.",
                "",
                "Example:  scrimp top",
                "",
                "Press 'n' to show endpoints, 'a' to show applications, or 'q' to quit. Sort by",
                "requests ('r'), errors ('e'), 99th percentile ('9') or requests in flight ('f').",
                "If the output is not a terminal, the table is printed once.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        return CommandSpecs.runs(spec, () -> show(new StatusReader(ProcessApi.find(context.locate(flags)))));
    }

    private int show(StatusReader reader) throws InterruptedException {
        TopTable table = new TopTable();
        if (reader.ofBackend()) {
            throw new CommandFailure(
                    "a backend has no traffic statistics; run this on a load balancer, or select a load balancer with --admin-address");
        }
        JsonNode response = reader.readTraffic();
        if (context.interactive().getAsBoolean()) {
            watch(reader, table, response);
        } else {
            List<ApplicationEntry> applications = reader.applications(response);
            int rows = applications.size() + 5;
            table.lines(reader.status(response), applications, "", rows, PLAIN_COLUMNS).stream()
                    .limit(rows - 1)
                    .forEach(line -> context.out().println(line));
        }
        return ExitCode.OK;
    }

    private void watch(StatusReader reader, TopTable table, JsonNode first) throws InterruptedException {
        Status fleet = reader.status(first);
        List<ApplicationEntry> applications = reader.applications(first);
        String failure = "";
        try (Terminal terminal = Terminal.open(context.out())) {
            long next = System.nanoTime();
            while (true) {
                terminal.show(table.lines(fleet, applications, failure, terminal.rows(), terminal.columns()));
                long left = INTERVAL_MILLIS - (System.nanoTime() - next) / 1_000_000;
                char key = terminal.key(Math.max(0, left));
                if (key == QUIT) {
                    return;
                }
                table.press(key);
                if (System.nanoTime() - next >= INTERVAL_MILLIS * 1_000_000) {
                    try {
                        JsonNode response = reader.readTraffic();
                        fleet = reader.status(response);
                        applications = reader.applications(response);
                        failure = "";
                    } catch (CommandFailure e) {
                        // Keep polling, because the load balancer may be restarting.
                        failure = "The statistics are out of date: " + e.getMessage();
                    }
                    next = System.nanoTime();
                }
            }
        } catch (IOException e) {
            throw new CommandFailure("this terminal cannot be used; 'scrimp top | cat' prints the table once");
        }
    }
}
