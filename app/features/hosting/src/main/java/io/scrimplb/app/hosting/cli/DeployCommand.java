package io.scrimplb.app.hosting.cli;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.api.DeployResources;
import io.scrimplb.app.hosting.deploy.DeployRequest;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.cli.AdminClient.Reply;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.cli.ProcessSearch;
import io.scrimplb.app.platform.config.application.ApplicationTarget;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.UntrustedText;
import java.io.IOException;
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
                "Restarts an application, or moves it to a new port, without losing a request.\nRun it on"
                        + " the application's machine. If you specify a restart command, requests wait while that"
                        + " command runs. With --to, requests move to the new target once the target is healthy.",
                "",
                "Example:  scrimp deploy blog -- systemctl restart blog",
                "          scrimp deploy blog --to 3001 && systemctl stop blog@3000",
                "          scrimp deploy blog --rollback",
                "Exits with 0 if the application is serving and you can stop the old target,",
                "or with 1 if the application is unhealthy (the old target stays in use). If the",
                "restart command fails, its exit code is returned.");
        spec.usageMessage().abbreviateSynopsis(true);
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        Supplier<String> application = CommandSpecs.argument(spec, "APP", "Name of the application");
        PositionalParamSpec command = PositionalParamSpec.builder()
                .index("1..*")
                .arity("0..*")
                .paramLabel("COMMAND")
                .type(String[].class)
                .description("Command that restarts the application, given after --. Containers need none")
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
                "With --to: sends only this share of the clients to the new target",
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
                .description("With --to: waits for WebSockets too")
                .build();
        spec.addOption(streams);
        options.add(streams);
        BooleanSupplier promote =
                CommandSpecs.flag(spec, "Sends all requests to the canary or waiting version", "--promote");
        BooleanSupplier rollback =
                CommandSpecs.flag(spec, "Returns to the previous version, if it still runs", "--rollback");
        BooleanSupplier dryRun =
                CommandSpecs.flag(spec, "Only shows what --promote or --rollback would do", "--dry-run");
        return CommandSpecs.setAction(spec, () -> {
            List<String> program = List.of(Objects.requireNonNullElse(command.getValue(), new String[0]));
            String name = application.get();
            if (promote.getAsBoolean() || rollback.getAsBoolean()) {
                String flag = promote.getAsBoolean() ? "--promote" : "--rollback";
                CommandSpecs.refuseTogether(spec, "--promote", "--rollback");
                CommandSpecs.refuseTogether(
                        spec, flag, "--to", "--canary", "--timeout", "--drain-timeout", "--wait-for-streams");
                if (!program.isEmpty()) {
                    throw new ParameterException(
                            spec.commandLine(), flag + " takes no command; name a version with --version");
                }
                RolloutAction action = promote.getAsBoolean() ? RolloutAction.PROMOTE : RolloutAction.ROLL_BACK;
                Optional<String> version = CommandSpecs.value(spec.findOption("--version"));
                return new VersionCommands(context)
                        .decide(action, context.locate(flags), name, version, dryRun.getAsBoolean());
            }
            if (dryRun.getAsBoolean()) {
                throw new ParameterException(spec.commandLine(), "use --dry-run with --promote or --rollback");
            }
            ObjectNode body = request(spec, options, program);

            return deploy(processOf(name, context.locate(flags)), name, body, program);
        });
    }

    private static OptionSpec option(
            CommandSpec spec, String flag, String label, String description, ScalarType<?> type) {
        return CommandSpecs.text(spec, flag, label, description, type::parseFlag);
    }

    private static ObjectNode request(CommandSpec spec, List<OptionSpec> options, List<String> program) {
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        for (OptionSpec option : options) {
            Object value = option.getValue();
            if (value != null) {
                body.put(option.longestName().substring(2), value.toString());
            }
        }
        if (program.isEmpty() && !body.has("to")) {
            body.put("restart-containers", true);
        }
        if (!program.isEmpty() && body.has("to")) {
            throw new ParameterException(
                    spec.commandLine(),
                    "use either '--to TARGET' to move the application or '-- COMMAND' to restart it");
        }
        if (body.has("to")) {
            // Resolve a relative directory here, because only this process knows the user's working directory.
            body.put("to", ApplicationTarget.parse(body.path("to").asText()));
        } else if (body.has("version") || body.has("canary") || body.has("wait-for-streams")) {
            throw new ParameterException(
                    spec.commandLine(), "use --version, --canary and --wait-for-streams with --to");
        }
        return body;
    }

    private int deploy(AdminClient process, String name, ObjectNode body, List<String> program)
            throws InterruptedException {
        String resource = DeployResources.DEPLOYS + "/" + ProcessApi.encoded(name);
        try {
            Reply reply = process.requireOk(process.send("POST", resource, body.toString()));
            int code = new DeploySession(context, process, resource, reply.json()).follow(program);
            if (code == ExitCode.OK && body.has("to") && !body.has("canary")) {
                context.printHint("The application keeps the new target, even after a restart, whatever target its"
                        + " definition names. Editing the definition ends this override.");
            }
            return code;
        } catch (IOException e) {
            throw new CommandFailure(process.address() + " does not respond (" + IoErrorText.text(e) + ")");
        }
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
