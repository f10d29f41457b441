package io.scrimplb.app.monitoring.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.io.Json;
import io.scrimplb.io.UntrustedText;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;

/** Implements {@code scrimp events}. */
public final class EventsCommand {
    private static final int RECENT_EVENTS = 50;

    /** The fields of an event that are printed. */
    record Event(Instant time, String severity, String label, String message) {
        String line() {
            String mark = severity.equals("info") ? "" : severity + ": ";
            return PeriodOptions.text(time) + "  " + mark + UntrustedText.oneLine(label + ": " + message);
        }
    }

    /** @param unanswered names of the load balancers whose events are missing */
    record Answer(List<JsonNode> events, List<String> unanswered) {
        List<Event> parsed() {
            return events.stream()
                    .map(event -> ProcessApi.bind(event, Event.class))
                    .toList();
        }
    }

    private final CommandContext context;
    private final CommandSpec spec;
    private final Supplier<Optional<String>> application;
    private final PeriodOptions period;
    private final BooleanSupplier json;

    public EventsCommand(CommandContext context) {
        this.context = context;
        this.spec = CommandSpecs.create(
                "events",
                "Shows what happened, such as deploys and outages.",
                "",
                "Example:  scrimp events blog --since \"yesterday 13:00\" --until 15:00",
                "",
                "Without a period, the last " + RECENT_EVENTS + " events are shown.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        this.application = CommandSpecs.optionalArgument(spec, "APP", "Leaves out the events of other applications");
        this.period = new PeriodOptions(spec);
        this.json = CommandSpecs.flag(spec, "Prints one JSON object for each event", "--json");
        CommandSpecs.setAction(spec, () -> show(flags));
    }

    public CommandSpec spec() {
        return spec;
    }

    /** @param parameters further parameters of the API call, each of which begins with {@code &} */
    static Answer fetch(ProcessApi process, Optional<String> application, String parameters) {
        return process.get(
                "/api/v1/events?application=" + ProcessApi.encoded(application.orElse("")) + parameters, Answer.class);
    }

    private int show(ConfigFlags flags) throws ConfigException {
        String parameters = period.isGiven() ? period.parameters() : "&limit=" + RECENT_EVENTS;
        Answer answer = fetch(context.loadBalancer(flags), application.get(), parameters);
        if (json.getAsBoolean()) {
            answer.events.forEach(event -> context.out().println(Json.text(event)));
        } else {
            answer.parsed().forEach(event -> context.out().println(event.line()));
        }
        if (answer.events.isEmpty()) {
            context.printHint("No events.");
        }
        if (!answer.unanswered.isEmpty()) {
            context.err().println("scrimp: " + LogsCommand.missing("events seen", answer.unanswered));
        }
        return ExitCode.OK;
    }
}
