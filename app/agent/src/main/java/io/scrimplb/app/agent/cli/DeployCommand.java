package io.scrimplb.app.agent.cli;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.agent.api.DeployResources;
import io.scrimplb.app.agent.deploy.DeployRequest;
import io.scrimplb.app.core.cli.AdminClient;
import io.scrimplb.app.core.cli.AdminClient.Reply;
import io.scrimplb.app.core.cli.CommandContext;
import io.scrimplb.app.core.cli.CommandFailure;
import io.scrimplb.app.core.cli.CommandSpecs;
import io.scrimplb.app.core.cli.ConfigFlags;
import io.scrimplb.app.core.cli.ExitCode;
import io.scrimplb.app.core.cli.ProcessApi;
import io.scrimplb.app.core.cli.ProcessSearch;
import io.scrimplb.app.core.config.ApplicationTarget;
import io.scrimplb.app.core.config.LoadedConfig;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.QuotedText;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParameterException;

/** {@code scrimp deploy}. The process of the application does the work; {@link DeploySession} follows it. */
public final class DeployCommand implements Callable<Integer> {
    static final String DEPLOYS = "/api/v1/deploys";

    private static final Duration ANSWER = Duration.ofSeconds(20);

    private final CommandContext context;
    private final CommandSpec spec;
    private final ConfigFlags flags;
    private final PositionalParamSpec application;
    private final PositionalParamSpec command;

    /** Those that become a field of the request, which has the same name. */
    private final List<OptionSpec> options = new ArrayList<>();

    public DeployCommand(CommandContext context) {
        this.context = context;
        this.spec = CommandSpecs.create(
                "deploy",
                "Restarts an application, or moves it to a new port, without losing a request.\nRun it on the machine of the application."
                        + " With a command, requests wait while the command restarts the application. With --to, they go to the new target as soon as that is healthy.",
                this,
                "",
                "Example:  scrimp deploy blog -- systemctl restart blog",
                "          scrimp deploy blog --to 3001 && systemctl stop blog@3000",
                "Exit code 0: it serves, and an old target may be stopped. 1: it is not healthy,",
                "and an old target stays. A command that fails passes its own code on.");
        this.flags = new ConfigFlags(spec).withProcessAddress();
        this.application = PositionalParamSpec.builder()
                .index("0")
                .required(true)
                .paramLabel("APP")
                .type(String.class)
                .description("Name of the application")
                .build();
        this.command = PositionalParamSpec.builder()
                .index("1..*")
                .arity("0..*")
                .paramLabel("COMMAND")
                .type(String[].class)
                .description("After --: the command that restarts it")
                .build();
        spec.addPositional(application).addPositional(command);
        options.add(CommandSpecs.text(
                spec,
                "--to",
                "TARGET",
                "Where the new version listens: a port, HOST:PORT, unix:PATH or a directory",
                ApplicationTarget::parse));
        option("--version", "VERSION", "With --to: the version there", ScalarTypes.VERSION);
        option("--canary", "PERCENT", "With --to: gives it only this share of the clients", ScalarTypes.PERCENT);
        option(
                "--timeout",
                "DURATION",
                "Time for the command, and again for becoming healthy. Default: " + DeployRequest.TIMEOUT.toSeconds()
                        + "s",
                DeployResources.LIMIT);
        option(
                "--drain-timeout",
                "DURATION",
                "Time for the requests in flight. Default: " + DeployRequest.DRAIN_TIMEOUT.toSeconds() + "s",
                DeployResources.LIMIT);
        OptionSpec streams = OptionSpec.builder("--wait-for-streams")
                .description("With --to: waits for WebSockets too")
                .build();
        spec.addOption(streams);
        options.add(streams);
    }

    private void option(String flag, String label, String description, ScalarType<?> type) {
        options.add(CommandSpecs.text(spec, flag, label, description, text -> {
            try {
                return type.parse(text);
            } catch (BadValueException bad) {
                throw new IllegalArgumentException(bad.reason(), bad);
            }
        }));
    }

    public CommandSpec spec() {
        return spec;
    }

    @Override
    public Integer call() throws Exception {
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        for (OptionSpec option : options) {
            Object value = option.getValue();
            if (value != null) {
                body.put(option.longestName().substring(2), value.toString());
            }
        }
        String[] words = command.getValue();
        List<String> program = words == null ? List.of() : List.of(words);
        if (program.isEmpty() != body.has("to")) {
            throw new ParameterException(
                    spec.commandLine(), "use either --to TARGET, or -- and the command that restarts the application");
        }
        if (body.has("to")) {
            // This process knows what a relative directory means.
            body.put("to", ApplicationTarget.parse(body.path("to").asText()));
        } else if (body.has("version") || body.has("canary") || body.has("wait-for-streams")) {
            throw new ParameterException(
                    spec.commandLine(), "use --version, --canary and --wait-for-streams with --to");
        }
        String name = application.getValue();
        AdminClient process = processOf(name, context.locate(flags));
        String resource = DEPLOYS + "/" + ProcessApi.encoded(name);
        try {
            Reply reply = process.send("POST", resource, body.toString(), ANSWER);
            if (!reply.ok()) {
                throw new CommandFailure(ExitCode.FAILURE, process.refusal(reply));
            }
            int code = new DeploySession(context, process, resource, reply.json()).follow(program);
            if (code == ExitCode.OK && body.has("to") && !body.has("canary")) {
                context.hint(
                        "This target replaces the one in the application's definition, also after a restart, until you edit that.");
            }
            return code;
        } catch (IOException e) {
            throw new CommandFailure(
                    ExitCode.FAILURE, process.address() + " does not answer (" + IoErrorText.text(e) + ")");
        }
    }

    /** The load balancer or backend on this machine that has the application. */
    private static AdminClient processOf(String name, LoadedConfig loaded) {
        ProcessSearch search = ProcessSearch.of(loaded);
        if (search.all().isEmpty()) {
            throw new CommandFailure(
                    ExitCode.FAILURE,
                    "no load balancer or backend answers at " + search.places() + "; " + ProcessSearch.ADVICE);
        }
        Set<String> known = new TreeSet<>();
        List<AdminClient> owners = new ArrayList<>();
        for (AdminClient process : search.all()) {
            Set<String> applications = new ProcessApi(process)
                    .get(DEPLOYS, DeployResources.Listing.class)
                    .applications();
            known.addAll(applications);
            if (applications.contains(name)) {
                owners.add(process);
            }
        }
        if (owners.isEmpty()) {
            throw new CommandFailure(
                    ExitCode.FAILURE,
                    "this machine has no application " + QuotedText.printable(name)
                            + (known.isEmpty() ? "" : ", only " + String.join(", ", known))
                            + "; run this on the machine of the application");
        }
        if (owners.size() > 1) {
            throw new CommandFailure(
                    ExitCode.FAILURE,
                    "several processes on this machine have " + name + "; name one with -c FILE or --admin-address");
        }
        return owners.get(0);
    }
}
