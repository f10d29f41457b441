package io.scrimplb.app.hosting.cli;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.api.DeployResources;
import io.scrimplb.app.hosting.deploy.ContainerAction;
import io.scrimplb.app.hosting.deploy.DeployRequest;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.cli.ProcessSearch;
import io.scrimplb.app.platform.config.application.ApplicationTarget;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.io.KebabCase;
import io.scrimplb.io.UntrustedText;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParameterException;

/**
 * Implements {@code scrimp deploy}. The Scrimp LB process that hosts the application performs the deploy, and {@link
 * DeploySession} tracks its progress.
 */
public final class DeployCommand {

    private final CommandContext context;

    public DeployCommand(CommandContext context) {
        this.context = context;
    }

    public CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "deploy",
                "Replaces or restarts an application without losing a request.\nRun it on the application's machine."
                        + " With 'docker compose up -d', 'docker run' or --to, requests move to the new version once it is"
                        + " healthy. With any other command, requests wait while it runs.",
                "",
                "Example:  scrimp deploy shop -- docker compose up -d --pull always",
                "          scrimp deploy blog -- systemctl restart blog",
                "          scrimp deploy blog --to 3001 && systemctl stop blog@3000",
                "          scrimp deploy blog --rollback",
                "Exits with 0 if the application is serving and you can stop the old target,",
                "or with 1 if the application is unhealthy (the old target stays in use). If your",
                "command fails, its exit code is returned.");
        spec.usageMessage().abbreviateSynopsis(true);
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        Supplier<String> application = CommandSpecs.argument(spec, "APP", "Name of the application");
        PositionalParamSpec command = PositionalParamSpec.builder()
                .index("1..*")
                .arity("0..*")
                .paramLabel("COMMAND")
                .type(String[].class)
                .description(
                        "Command that starts the new version, given after --. Without it, containers are restarted")
                .build();
        spec.addPositional(command);
        // Each of these options is sent as a request field of the same name.
        List<OptionSpec> options = new ArrayList<>();
        options.add(CommandSpecs.text(
                spec,
                "--to",
                "TARGET",
                "Where the new version listens: a port, HOST:PORT, unix:PATH or a directory",
                ApplicationTarget::parse));
        options.add(
                option(spec, "--version", "VERSION", "Version to deploy, promote or roll back", ScalarTypes.VERSION));
        options.add(option(
                spec,
                "--canary",
                "PERCENT",
                "Gives the new version only this share of the clients",
                ScalarTypes.PERCENT));
        options.add(option(
                spec,
                "--timeout",
                "DURATION",
                "Timeout for the restart command. The application then has the same amount of time to"
                        + " become healthy. Default: " + DeployRequest.TIMEOUT.toSeconds() + "s",
                DeployResources.LIMIT));
        options.add(option(
                spec,
                "--drain-timeout",
                "DURATION",
                "How long to wait for requests in flight. Default: " + DeployRequest.DRAIN_TIMEOUT.toSeconds() + "s",
                DeployResources.LIMIT));
        OptionSpec streams = OptionSpec.builder("--wait-for-streams")
                .description("Waits for the old version's WebSockets too")
                .build();
        spec.addOption(streams);
        options.add(streams);
        BooleanSupplier sideBySide = CommandSpecs.flag(
                spec,
                "Starts the new container beside the old one, even if they share a volume or the command is a script",
                "--side-by-side");
        BooleanSupplier inPlace =
                CommandSpecs.flag(spec, "Stops the old container first, while requests wait", "--in-place");
        BooleanSupplier promote =
                CommandSpecs.flag(spec, "Sends all requests to the canary or waiting version", "--promote");
        BooleanSupplier rollback =
                CommandSpecs.flag(spec, "Returns to the previous container or running target", "--rollback");
        BooleanSupplier dryRun =
                CommandSpecs.flag(spec, "Only shows what --promote or --rollback would do", "--dry-run");
        return CommandSpecs.setAction(spec, () -> {
            List<String> program = List.of(Objects.requireNonNullElse(command.getValue(), new String[0]));
            String name = application.get();
            if (promote.getAsBoolean() || rollback.getAsBoolean()) {
                String flag = promote.getAsBoolean() ? "--promote" : "--rollback";
                CommandSpecs.refuseTogether(spec, "--promote", "--rollback");
                CommandSpecs.refuseTogether(spec, flag, "--to", "--canary", "--side-by-side", "--in-place");
                if (!program.isEmpty()) {
                    throw new ParameterException(
                            spec.commandLine(), flag + " takes no command; name a version with --version");
                }
                LoadedConfig loaded = context.locate(flags);
                Optional<String> version = CommandSpecs.value(spec.findOption("--version"));
                ContainerAction wanted = promote.getAsBoolean() ? ContainerAction.PROMOTE : ContainerAction.ROLL_BACK;
                Optional<AdminClient> owner = version.isPresent() || dryRun.getAsBoolean()
                        ? Optional.empty()
                        : processFor(wanted, name, loaded);
                if (owner.isPresent()) {
                    return new DeployCall(context, owner.get(), name)
                            .send(fields(options).put("containers", KebabCase.of(wanted)));
                }
                CommandSpecs.refuseTogether(spec, flag, "--timeout", "--drain-timeout", "--wait-for-streams");
                RolloutAction action = promote.getAsBoolean() ? RolloutAction.PROMOTE : RolloutAction.ROLL_BACK;
                return new VersionCommands(context).decide(action, loaded, name, version, dryRun.getAsBoolean());
            }
            if (dryRun.getAsBoolean()) {
                throw new ParameterException(spec.commandLine(), "use --dry-run with --promote or --rollback");
            }
            CommandSpecs.refuseTogether(spec, "--side-by-side", "--in-place");
            CommandSpecs.refuseTogether(spec, "--in-place", "--canary");
            DeployPlan.Choice choice = sideBySide.getAsBoolean()
                    ? DeployPlan.Choice.SIDE_BY_SIDE
                    : inPlace.getAsBoolean() ? DeployPlan.Choice.IN_PLACE : DeployPlan.Choice.NONE;
            if (program.isEmpty() && choice != DeployPlan.Choice.NONE) {
                throw new ParameterException(spec.commandLine(), "use --side-by-side and --in-place with '-- COMMAND'");
            }
            ObjectNode body = request(spec, options, program);
            DeployCall call = new DeployCall(context, processOf(name, context.locate(flags)), name);
            return program.isEmpty() ? call.send(body) : call.send(body, program, choice);
        });
    }

    private static OptionSpec option(
            CommandSpec spec, String flag, String label, String description, ScalarType<?> type) {
        return CommandSpecs.text(spec, flag, label, description, type::parseFlag);
    }

    private static ObjectNode fields(List<OptionSpec> options) {
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        for (OptionSpec option : options) {
            Object value = option.getValue();
            if (value != null) {
                body.put(option.longestName().substring(2), value.toString());
            }
        }
        return body;
    }

    private static ObjectNode request(CommandSpec spec, List<OptionSpec> options, List<String> program) {
        ObjectNode body = fields(options);
        if (!program.isEmpty() && body.has("to")) {
            throw new ParameterException(
                    spec.commandLine(),
                    "use either '--to TARGET' to move the application or '-- COMMAND' to restart it");
        }
        if (body.has("to")) {
            // Resolve a relative directory here, because only this process knows the user's working directory.
            body.put("to", ApplicationTarget.parse(body.path("to").asText()));
        } else if (body.has("version")) {
            throw new ParameterException(
                    spec.commandLine(), "use --version with --to; a container has the label scrimp.version");
        } else if (program.isEmpty() && body.has("canary")) {
            body.put("containers", KebabCase.of(ContainerAction.RESIZE_CANARY));
        } else if (program.isEmpty()) {
            body.put("restart-containers", true);
        }
        return body;
    }

    /** Returns the local process that has containers for a promotion or rollback, if there is one. */
    private Optional<AdminClient> processFor(ContainerAction action, String name, LoadedConfig loaded) {
        return ProcessSearch.of(loaded).all().stream()
                .filter(process -> new DeployCall(context, process, name)
                        .survey()
                        .filter(found ->
                                found.canary() || (found.previous() > 0 && action == ContainerAction.ROLL_BACK))
                        .isPresent())
                .findFirst();
    }

    /** Returns a client for the local load balancer or backend that hosts the application. */
    private static AdminClient processOf(String name, LoadedConfig loaded) {
        ProcessSearch search = ProcessSearch.of(loaded);
        if (search.all().isEmpty()) {
            throw new CommandFailure(
                    "no load balancer or backend responds at " + search.places() + "; " + ProcessSearch.ADVICE);
        }
        Set<String> known = new TreeSet<>();
        List<AdminClient> owners = new ArrayList<>();
        for (AdminClient process : search.all()) {
            Set<String> applications = new ProcessApi(process)
                    .get(DeployResources.DEPLOYS, DeployResources.Listing.class)
                    .applications();
            known.addAll(applications);
            if (applications.contains(name)) {
                owners.add(process);
            }
        }
        if (owners.isEmpty()) {
            throw new CommandFailure("this machine has no application " + UntrustedText.printable(name)
                    + (known.isEmpty() ? "" : ", only " + String.join(", ", known))
                    + "; run this on the application's machine");
        }
        if (owners.size() > 1) {
            throw new CommandFailure(
                    "several processes on this machine have " + name + "; select one with -c FILE or --admin-address");
        }
        return owners.get(0);
    }
}
