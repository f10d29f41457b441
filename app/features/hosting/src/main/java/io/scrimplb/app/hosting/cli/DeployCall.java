package io.scrimplb.app.hosting.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.api.DeployResources;
import io.scrimplb.app.hosting.deploy.ContainerSurvey;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.cli.AdminClient.Reply;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.KebabCase;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** One deploy of an application: asks its process to begin, and runs the user's command as that process allows. */
final class DeployCall {
    private final CommandContext context;
    private final AdminClient process;
    private final String name;

    DeployCall(CommandContext context, AdminClient process, String name) {
        this.context = context;
        this.process = process;
        this.name = name;
    }

    /** Returns empty if the process does not have the application. */
    Optional<ContainerSurvey> survey() {
        return new ProcessApi(process)
                .find(DeployResources.DEPLOYS + "/" + ProcessApi.encoded(name), ContainerSurvey.class);
    }

    /** Carries out a deploy without a command, and returns the exit code. */
    int send(ObjectNode body) throws InterruptedException {
        return follow(body, CommandRunner.of(context), List.of());
    }

    /** Carries out a deploy with the user's command, and returns the exit code. */
    int send(ObjectNode body, List<String> program, DeployPlan.Choice choice) throws InterruptedException {
        if (HostRelay.isMissing() && EngineCommand.parse(program).isPresent()) {
            throw new CommandFailure(HostRelay.advice());
        }
        CommandRunner runner = CommandRunner.of(context);
        ContainerSurvey survey = survey().orElseThrow(() -> new CommandFailure(name + " has just been removed"));
        DeployPlan plan = DeployPlan.of(program, survey, choice, runner);
        String cannot = "two containers of " + name + " cannot run side by side, because " + plan.obstacle();
        if (!plan.isSideBySide() && (body.has("canary") || choice == DeployPlan.Choice.SIDE_BY_SIDE)) {
            throw new CommandFailure(
                    plan.obstacle().isEmpty()
                            ? name
                                    + " has no labelled container; for a port, start the new version yourself, and use --to"
                            : cannot + ". Nothing was changed");
        }
        if (!plan.obstacle().isEmpty() && choice != DeployPlan.Choice.IN_PLACE) {
            context.out()
                    .println(cannot + ". Restarting in place"
                            + (plan.action().isPresent()
                                    ? ": requests wait, and the old container returns if the new one fails"
                                    : ": requests wait, and a new version that fails stays in place"));
        }
        List<List<String>> commands = new ArrayList<>(plan.commands());
        // While there is a canary, the deploy is about to be refused, so nothing may change.
        for (ComposeDependency dependency : survey.canary() ? List.<ComposeDependency>of() : plan.dependencies()) {
            dependency
                    .fetches()
                    .forEach(fetch -> DeploySession.announceAndStart(context, runner, fetch)
                            .join());
            if (dependency.mayBeRecreated(runner)) {
                int held = follow(
                        body.deepCopy().retain("timeout", "drain-timeout"), runner, List.of(dependency.update()));
                if (held != ExitCode.OK) {
                    return held;
                }
                commands.remove(dependency.update());
            }
        }
        plan.action().ifPresent(action -> body.put("containers", KebabCase.of(action)));
        int code = follow(body, runner, commands);
        if (code != ExitCode.OK) {
            return code;
        }
        for (String service : plan.skipped()) {
            context.out()
                    .println("the service " + service
                            + " is another application, and was left as it is; to update it, repeat the command as scrimp deploy "
                            + QuotedText.forShell(survey.neighbours().getOrDefault(service, service)));
        }
        for (List<String> command : plan.afterwards()) {
            if (body.has("canary")) {
                context.out()
                        .println("after --promote, run: "
                                + command.stream().map(QuotedText::forShell).collect(Collectors.joining(" ")));
            } else if (code == ExitCode.OK) {
                code = DeploySession.announceAndStart(context, runner, command)
                        .join()
                        .code();
            }
        }
        return code;
    }

    private int follow(ObjectNode body, CommandRunner runner, List<List<String>> commands) throws InterruptedException {
        String resource = DeployResources.DEPLOYS + "/" + ProcessApi.encoded(name);
        try {
            Reply reply = process.requireOk(process.send("POST", resource, body.toString()));
            int code = new DeploySession(context, runner, process, resource, reply.json()).follow(commands);
            if (code == ExitCode.OK && body.has("to") && !body.has("canary")) {
                context.printHint("The application keeps the new target, even after a restart, whatever target its"
                        + " definition names. Editing the definition ends this override.");
            }
            return code;
        } catch (IOException e) {
            throw new CommandFailure(process.address() + " does not respond (" + IoErrorText.text(e) + ")");
        }
    }
}
