package io.scrimplb.app.monitoring.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.monitoring.api.CacheResources;
import io.scrimplb.app.monitoring.report.CacheReport;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.FigureText;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.cli.TextTable;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/** Implements {@code scrimp cache} and {@code scrimp cache purge}. */
public final class CacheCommand {
    private static final String CACHE = "/api/v1/cache";

    /** The number of reasons that each application gets in the list of all. */
    private static final int FEW_REASONS = 3;

    private record Answer(List<CacheReport> cache, List<String> unanswered, List<String> children) {}

    private final CommandContext context;

    public CacheCommand(CommandContext context) {
        this.context = context;
    }

    public CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "cache",
                "Shows the cache's hits and why responses were not stored, or purges it.",
                "",
                "Example:  scrimp cache",
                "          scrimp cache purge blog",
                "",
                "The figures are sums over all load balancers, each since its start.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        Supplier<Optional<String>> application =
                CommandSpecs.optionalArgument(spec, "APP", "Shows only this application, with all reasons");
        BooleanSupplier json = CommandSpecs.flag(spec, "Prints JSON", "--json");
        return CommandSpecs.setAction(
                        spec, () -> show(context.loadBalancer(flags), application.get(), json.getAsBoolean()))
                .addSubcommand("purge", purgeSpec());
    }

    private CommandSpec purgeSpec() {
        CommandSpec spec = CommandSpecs.create(
                "purge",
                "Drops an application's cached responses on all load balancers.",
                "",
                "Example:  scrimp cache purge blog",
                "",
                "Exits with 0 only if every load balancer has confirmed. In a tree, run it on",
                "the child load balancer that serves the application.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        Supplier<String> application = CommandSpecs.argument(spec, "APP", "The name of the application");
        return CommandSpecs.setAction(spec, () -> {
            // Ignoring an address before the word would purge another cluster.
            if (!spec.parent().commandLine().getParseResult().matchedArgs().isEmpty()) {
                throw new ParameterException(spec.commandLine(), "put the application and all options after 'purge'");
            }
            return purge(context.loadBalancer(flags), application.get());
        });
    }

    private int purge(ProcessApi process, String name) {
        Optional<JsonNode> answer = process.postIfThere(CACHE + "/" + ProcessApi.encoded(name) + "/purge");
        if (answer.isEmpty()) {
            var unused = process.application(name);
            throw new CommandFailure(process.address() + " has no cache for " + name);
        }
        CacheResources.Purge purge = ProcessApi.bind(answer.get(), CacheResources.Purge.class);
        context.out().println(purge.message());
        return purge.complete() ? ExitCode.OK : ExitCode.FAILURE;
    }

    private int show(ProcessApi process, Optional<String> application, boolean json) {
        JsonNode response = process.get(CACHE
                + application
                        .map(name -> "?application=" + ProcessApi.encoded(name))
                        .orElse(""));
        Answer answer = ProcessApi.bind(response, Answer.class);
        if (!answer.unanswered.isEmpty()) {
            context.err().println("scrimp: " + LogsCommand.missing("the responses cached", answer.unanswered));
        }
        if (application.isPresent() && answer.cache.isEmpty()) {
            var unused = process.application(application.get());
            throw new CommandFailure(CacheResources.offText(application.get(), answer.children, "scrimp cache"));
        }
        if (json) {
            context.out().println(Json.text(response));
        } else if (answer.cache.isEmpty()) {
            context.out().println("No application has a cache. To turn it on, give one the setting cache: true.");
        } else {
            lines(answer.cache, application.isPresent() ? Integer.MAX_VALUE : FEW_REASONS)
                    .forEach(context.out()::println);
        }
        return ExitCode.OK;
    }

    private static List<String> lines(List<CacheReport> reports, int maxReasons) {
        TextTable figures = new TextTable("APPLICATION", "REQUESTS", "HITS", "OBJECTS", "MEMORY");
        List<String> reasons = new ArrayList<>();
        for (CacheReport report : reports) {
            figures.addRow(
                    report.name(),
                    Long.toString(report.requests()),
                    report.requests() == 0 ? "-" : Math.round(100.0 * report.hits() / report.requests()) + "%",
                    Long.toString(report.objects()),
                    FigureText.bytes(report.bytes()));
            List<String> own = report.outcomes().stream()
                    .filter(outcome -> outcome.hasKind(CacheOutcome.Kind.NOT_STORED))
                    .limit(maxReasons)
                    .map(outcome ->
                            "%8d  %s (%s)".formatted(outcome.requests(), outcome.description(), outcome.outcome()))
                    .toList();
            if (!own.isEmpty()) {
                reasons.addAll(List.of("", "Why responses of " + report.name() + " were not stored:"));
                reasons.addAll(own);
            }
        }
        List<String> lines = new ArrayList<>(figures.lines());
        lines.addAll(reasons);
        return lines;
    }
}
