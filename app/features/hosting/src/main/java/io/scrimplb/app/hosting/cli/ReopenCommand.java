package io.scrimplb.app.hosting.cli;

import io.scrimplb.app.hosting.api.ReopenResource;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.io.Json;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;

/** Implements {@code scrimp reopen}. */
public final class ReopenCommand {
    private final CommandContext context;

    public ReopenCommand(CommandContext context) {
        this.context = context;
    }

    public CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "reopen",
                "Opens a route that is closed because its protection is gone.",
                "",
                "Examples:  scrimp reopen blog.example.com",
                "           scrimp reopen https://example.com/admin",
                "           scrimp reopen '*.example.com'",
                "",
                "Says what will become public, and asks first. 'scrimp status' lists closed routes.",
                "A pattern skips the routes that an application would then serve; give their URLs.",
                "'scrimp reopen defaults' gives up lost trusted-proxies and filters for all applications.",
                "'scrimp reopen damaged' gives up a record of protected routes that cannot be read.",
                "A backend cannot reopen what the console protected.");
        Supplier<String> route =
                CommandSpecs.argument(spec, "HOST|URL", "All closed routes of a host or a pattern, or one route");
        BooleanSupplier yes = CommandSpecs.flag(spec, "Reopens without asking", "-y", "--yes");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        return CommandSpecs.setAction(spec, () -> {
            ProcessApi process = ProcessApi.find(context.locate(flags));
            reopen(process, route.get(), "?dry-run=true").forEach(context.out()::println);
            context.out().flush();
            if (!yes.getAsBoolean() && !context.confirms("Reopen?")) {
                throw new CommandFailure("nothing was reopened; to go ahead, add --yes");
            }
            reopen(process, route.get(), "");
            context.out().println("Reopened.");
            return ExitCode.OK;
        });
    }

    private static List<String> reopen(ProcessApi process, String route, String query) {
        return ProcessApi.bind(
                        process.post(ReopenResource.PATH + query, Json.object().put("route", route)),
                        ReopenResource.Reopened.class)
                .effects();
    }
}
