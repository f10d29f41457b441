package io.scrimplb.app.main.cli;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.app.core.cli.CommandContext;
import io.scrimplb.app.core.cli.CommandFailure;
import io.scrimplb.app.core.cli.CommandSpecs;
import io.scrimplb.app.core.cli.ConfigFlags;
import io.scrimplb.app.core.cli.ExitCode;
import io.scrimplb.app.core.config.AllowedDirs;
import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.app.core.config.ApplicationDirectories;
import io.scrimplb.app.core.config.ApplicationDirectory;
import io.scrimplb.app.core.config.ApplicationFile;
import io.scrimplb.app.core.config.ApplicationFlag;
import io.scrimplb.app.core.config.BackendConfig;
import io.scrimplb.app.core.config.LoadRequest;
import io.scrimplb.app.core.config.LoadedConfig;
import io.scrimplb.app.core.config.Overrides;
import io.scrimplb.app.core.config.SavedFlags;
import io.scrimplb.app.core.process.state.SavedStates;
import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.app.model.schema.DocumentEditor.UneditableException;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.Invitation;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Implements {@code scrimp config set}, which saves command-line flags in the configuration file. If Scrimp LB was
 * installed from a system package, {@code sudo scrimp lb} and {@code sudo scrimp backend} also use this command to make
 * their flags permanent.
 */
record ConfigSetCommand(CommandContext context) {
    CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "set",
                "Saves flags of 'scrimp lb' or 'scrimp backend' in the configuration file.\nComments and"
                        + " other settings are preserved. The file is changed only if the result is valid.",
                "",
                "Example:  scrimp config set lb --acme me@example.com --docker",
                "",
                "The settings apply from the next start. With the package, 'sudo scrimp lb FLAGS'",
                "saves the flags and applies them immediately.");
        Supplier<Optional<String>> role = CommandSpecs.argument(spec, "ROLE", true, "lb or backend");
        ConfigFlags flags = new ConfigFlags(spec)
                .withJoin("Adds the address of a load balancer to join. An invitation cannot be saved. Repeatable")
                .withAcme()
                .withDocker()
                .withNoDocker()
                .withTunnel();
        // This hidden option is for package upgrades. Older packages stored applications as --app flags of the systemd
        // service, and those must be converted to application files.
        OptionSpec formerApplications = OptionSpec.builder("--former-app")
                .hidden(true)
                .type(List.class)
                .auxiliaryTypes(ApplicationFlag.class)
                .converters(CommandSpecs.checked(ApplicationFlag::parse))
                .build();
        spec.addOption(formerApplications);
        return CommandSpecs.runs(spec, () -> {
            LoadRequest request = flags.request(Optional.of(parseRole(role.get().orElseThrow())));
            Optional<List<ApplicationFlag>> former = CommandSpecs.value(formerApplications);
            if (former.isPresent()) {
                convert(
                        former.get(),
                        context.loader().load(request),
                        request.role().orElseThrow());
                return ExitCode.OK;
            }
            check(request);
            Path file = context.loader()
                    .find(flags.file())
                    .orElseThrow(() -> new CommandFailure(
                            ExitCode.CONFIGURATION, "no configuration file found; specify one with -c FILE"));
            try {
                SavedFlags.save(context.loader(), request, file);
            } catch (IOException e) {
                throw new CommandFailure(file + " was not changed: " + IoErrorText.text(e)
                        + (e instanceof AccessDeniedException ? "; run this with sudo" : ""));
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
            throw new CommandFailure(ExitCode.USAGE, "there is nothing to save; give a flag such as --acme EMAIL");
        }
        if (flags.join().stream().anyMatch(Invitation::isMeant)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "an invitation works only once, so it is not saved; pass it to 'scrimp lb' or 'scrimp"
                            + " backend'");
        }
        if (flags.acme().isPresent() && request.role().orElseThrow() == Role.BACKEND) {
            throw new CommandFailure(ExitCode.USAGE, "--acme applies only to a load balancer");
        }
    }

    /**
     * Converts {@code --app} flags from an older installation to application files, like those that {@code scrimp add}
     * creates. This runs during a package upgrade, before the new process starts. A flag is skipped if a file already
     * defines its application.
     */
    private static void convert(List<ApplicationFlag> flags, LoadedConfig loaded, Role role)
            throws IOException, UneditableException {
        BackendConfig backend = loaded.config().backend();
        Path state = role == Role.BACKEND
                ? StateDirectory.usual().resolve(SavedStates.BACKEND_DIRECTORY)
                : loaded.config().loadBalancer().tls().statePath().resolve(SavedStates.DIRECTORY);
        ApplicationDirectory own = new ApplicationDirectory(
                state.resolve(ApplicationDirectories.PRIVATE_NAME), AllowedDirs.ANY, backend.allowedUnits());
        var directories = new ApplicationDirectories(backend.applicationDirectory(), Optional.of(own));
        for (ApplicationFlag flag : flags) {
            String name = flag.toConfig().name();
            if (directories.find(name).isPresent()) {
                continue;
            }
            if (backend.applications().stream().map(ApplicationDefinition::name).anyMatch(name::equals)) {
                throw new CommandFailure(
                        ExitCode.CONFIGURATION,
                        name + " is defined both by --app and in backend-config.applications; copy the flag's"
                                + " target and domains into that entry of the configuration file, and leave out"
                                + " the flag");
            }
            ApplicationFile file = directories.create(flag, JsonNodeFactory.instance.objectNode());
            Files.createDirectories(file.directory().path());
            file.save();
        }
    }
}
