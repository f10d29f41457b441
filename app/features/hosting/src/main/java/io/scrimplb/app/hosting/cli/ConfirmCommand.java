package io.scrimplb.app.hosting.cli;

import io.scrimplb.app.hosting.api.ConfirmationResources;
import io.scrimplb.app.hosting.api.ConfirmationResources.Unconfirmed;
import io.scrimplb.app.hosting.containers.ContainerWatcher;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.cli.ProcessSearch;
import io.scrimplb.io.Json;
import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;
import picocli.CommandLine.Model.CommandSpec;

/** Implements {@code scrimp confirm}. */
public final class ConfirmCommand {
    private final CommandContext context;

    public ConfirmCommand(CommandContext context) {
        this.context = context;
    }

    public CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "confirm",
                "Lists what Traefik's labels would publish, and asks to go on.",
                "",
                "Example:  scrimp confirm",
                "",
                "Run this once on each machine that uses --docker traefik.");
        BooleanSupplier yes = CommandSpecs.flag(spec, "Publishes the routes without asking", "-y", "--yes");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        return CommandSpecs.setAction(spec, () -> {
            List<AdminClient> processes =
                    ProcessSearch.of(context.locate(flags)).all();
            if (processes.isEmpty()) {
                throw new CommandFailure("no load balancer or backend was found; " + ProcessSearch.ADVICE);
            }
            boolean found = false;
            for (AdminClient process : processes) {
                found |= confirm(new ProcessApi(process), yes.getAsBoolean());
            }
            context.out()
                    .println(
                            found
                                    ? "Confirmed, also for future containers. Each is served once its port has answered; see 'scrimp status'."
                                    : "No container is waiting for confirmation.");
            return ExitCode.OK;
        });
    }

    /** Returns false if the process has nothing to confirm. */
    private boolean confirm(ProcessApi process, boolean yes) throws IOException {
        Unconfirmed waiting = process.get(ConfirmationResources.PATH, Unconfirmed.class);
        if (waiting.routes().isEmpty()) {
            return false;
        }
        List<String> warnings = waiting.routes().stream()
                .filter(line -> line.startsWith(ContainerWatcher.WARNING))
                .toList();
        warnings.forEach(context.out()::println);
        context.out().flush();
        if (!warnings.isEmpty() && !context.confirms("Are the containers without that label public too?")) {
            throw new CommandFailure("nothing was published; set docker.constraint and restart, or remove that label");
        }
        context.out().println("Traefik's labels will publish these routes:");
        waiting.routes().stream()
                .filter(line -> !warnings.contains(line))
                .forEach(route -> context.out().println("  " + route));
        context.out().print("""
                Does an entry point of Traefik have middlewares, such as a login? They are lost unless docker.entrypoints has them.
                On a backend, this list lacks the protection that the load balancers add.
                Containers without traefik.enable=true are included, even if Traefik ignored them.
                So are those of a second, private Traefik, unless docker.constraint names the label of the public ones.
                A container at /admin does not get /admin.php; the container at / gets it, without the protection of /admin.
                To keep a container private, first give it the label scrimp.enable=false.
                """);
        context.out().flush();
        if (!yes && !context.confirms("Publish these routes?")) {
            throw new CommandFailure("nothing was published; to publish these routes, run 'scrimp confirm --yes'");
        }
        process.post(ConfirmationResources.PATH + "?revision=" + waiting.revision(), Json.object());
        return true;
    }
}
