package io.scrimplb.app.hosting.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.io.Json;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Implements {@code scrimp maintenance}. The command changes the shared configuration, so it works for applications on
 * any machine.
 */
public final class MaintenanceCommand {
    private final CommandContext context;

    public MaintenanceCommand(CommandContext context) {
        this.context = context;
    }

    public CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "maintenance",
                "Turns an application's maintenance page on or off.",
                "",
                "Examples:  scrimp maintenance blog on --message 'We are back at 18:00.'",
                "           scrimp maintenance blog off",
                "",
                "Clients get 503 while the page is on, even after a restart. Run this on a load",
                "balancer.");
        Supplier<Optional<String>> message = CommandSpecs.option(spec, "TEXT", "Message shown to clients", "--message");
        Supplier<Optional<String>> allowed = CommandSpecs.option(
                spec,
                "NETWORKS",
                "Comma-separated addresses or networks that can still reach the application",
                "--allow");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        Supplier<String> named = CommandSpecs.argument(spec, "NAME", "The application");
        Supplier<String> state = CommandSpecs.argument(spec, "on|off", "Turns maintenance mode on or off");
        return CommandSpecs.setAction(spec, () -> {
            String name = named.get();
            if (!List.of("on", "off").contains(state.get())) {
                throw new CommandFailure(ExitCode.USAGE, "specify 'on' or 'off' after the application name");
            }
            boolean on = state.get().equals("on");
            ProcessApi balancer = context.loadBalancer(flags);
            String document = "/api/v1/config/applications/" + ProcessApi.encoded(name);
            // Fail if the application does not exist. However, let "off" clear the leftover settings of a removed
            // application.
            if (on || balancer.find(document).isEmpty()) {
                balancer.application(name);
            }
            ObjectNode patch = Json.object();
            if (on) {
                ObjectNode maintenance = patch.putObject("maintenance").putNull("until");
                message.get().ifPresent(text -> maintenance.put("message", text));
                allowed.get()
                        .ifPresent(text -> List.of(text.split(" *, *")).forEach(maintenance.putArray("allow")::add));
            } else {
                patch.putNull("maintenance");
            }
            balancer.patch(document, patch);
            context.out().println(name + (on ? " is closed for maintenance" : " is open again"));
            context.noteSavedOutsideFiles();
            return ExitCode.OK;
        });
    }
}
