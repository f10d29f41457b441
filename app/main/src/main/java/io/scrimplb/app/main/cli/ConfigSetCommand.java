package io.scrimplb.app.main.cli;

import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.SavedFlags;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.Invitation;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Implements {@code scrimp config set}, which saves command-line flags in the configuration file. If Scrimp LB was
 * installed from a system package, {@code sudo scrimp lb} and {@code sudo scrimp backend} also use this command to make
 * their flags permanent.
 */
final class ConfigSetCommand {
    private final CommandContext context;

    ConfigSetCommand(CommandContext context) {
        this.context = context;
    }

    CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "set",
                "Saves flags of 'scrimp lb' or 'scrimp backend' in the configuration file.\nComments and"
                        + " other settings are preserved. The file is changed only if the result is valid.",
                "",
                "Example:  scrimp config set lb --acme --docker",
                "",
                "The settings apply from the next start. With the package, 'sudo scrimp lb FLAGS'",
                "saves the flags and applies them immediately.");
        Supplier<String> role = CommandSpecs.argument(spec, "ROLE", "lb or backend");
        ConfigFlags flags = new ConfigFlags(spec)
                .withJoin("Adds the address of a load balancer to join. An invitation cannot be saved. Repeatable")
                .withAcme()
                .withDocker()
                .withNoDocker()
                .withTunnel();
        return CommandSpecs.setAction(spec, () -> {
            LoadRequest request = flags.request(Optional.of(parseRole(role.get())));
            check(request);
            Path file = context.loader()
                    .find(flags.file())
                    .orElseThrow(() -> new CommandFailure(
                            ExitCode.CONFIGURATION, "no configuration file found; specify one with -c FILE"));
            try {
                SavedFlags.save(context.loader(), request, file);
            } catch (IOException e) {
                String advice = e instanceof AccessDeniedException ? "; run this with sudo" : "";
                if (Installation.CURRENT == Installation.IMAGE) {
                    advice = "; add the flags to 'command' in the Compose file instead";
                }
                throw new CommandFailure(file + " was not changed: " + IoErrorText.text(e) + advice);
            }
            context.out().println("Saved in " + file + ".");
            return ExitCode.OK;
        });
    }

    private static Role parseRole(String text) {
        return switch (text) {
            case "lb" -> Role.LOAD_BALANCER;
            case "backend" -> Role.BACKEND;
            default -> throw new CommandFailure(ExitCode.USAGE, "ROLE must be lb or backend");
        };
    }

    private static void check(LoadRequest request) {
        Overrides flags = request.overrides();
        if (flags.equals(Overrides.NONE)) {
            throw new CommandFailure(ExitCode.USAGE, "there is nothing to save; give a flag such as --acme");
        }
        if (flags.join().stream().anyMatch(Invitation::hasPrefix)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "an invitation works only once, so it is not saved; pass it to 'scrimp lb' or 'scrimp"
                            + " backend'");
        }
        if (flags.acme().isPresent() && request.role().orElseThrow() == Role.BACKEND) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    (flags.acme().get().contact().isPresent() ? "--acme" : "--wildcard")
                            + " applies only to a load balancer");
        }
    }
}
