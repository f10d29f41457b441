package io.scrimplb.app.agent.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.app.agent.api.DeployResources;
import io.scrimplb.app.core.api.Decision;
import io.scrimplb.app.core.cli.AdminClient;
import io.scrimplb.app.core.cli.CommandContext;
import io.scrimplb.app.core.cli.CommandFailure;
import io.scrimplb.app.core.cli.CommandSpecs;
import io.scrimplb.app.core.cli.ConfigFlags;
import io.scrimplb.app.core.cli.ExitCode;
import io.scrimplb.app.core.cli.ProcessApi;
import io.scrimplb.app.core.cli.ProcessSearch;
import io.scrimplb.app.core.config.LoadedConfig;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.membership.Role;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** Implements {@code scrimp promote} and {@code scrimp rollback}. */
public record VersionCommands(CommandContext context) {
    public CommandSpec promote() {
        return deciding(
                RolloutAction.PROMOTE,
                "Version to promote. Default: the canary if there is one, otherwise the only waiting version",
                CommandSpecs.create(
                        "promote",
                        "Sends all requests to the new version of an application.",
                        "",
                        "Example:  scrimp promote blog",
                        "          scrimp promote blog 1.5.0 --dry-run"));
    }

    public CommandSpec rollback() {
        return deciding(
                RolloutAction.ROLL_BACK,
                "Version to roll back. Default: the canary if there is one, otherwise the newest serving version",
                CommandSpecs.create(
                        "rollback",
                        "Sends requests back to the previous version of an application.",
                        "",
                        "Example:  scrimp rollback blog",
                        "",
                        "The previous version must still be running."));
    }

    private CommandSpec deciding(RolloutAction action, String byDefault, CommandSpec spec) {
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        Supplier<Optional<String>> application = CommandSpecs.argument(spec, "APP", true, "Name of the application");
        Supplier<Optional<String>> version = CommandSpecs.argument(spec, "VERSION", false, byDefault);
        BooleanSupplier dryRun =
                CommandSpecs.flag(spec, "Shows what would change, without changing anything", "--dry-run");
        return CommandSpecs.runs(spec, () -> {
            LoadedConfig loaded = context.locate(flags);
            String name = application.get().orElseThrow();
            String target = "/" + ProcessApi.encoded(name) + "/" + action.label() + "?dry-run=" + dryRun.getAsBoolean();
            String named = version.get().map(VersionCommands::parameter).orElse("");
            JsonNode answer = endDeploy(loaded, target + named).orElseGet(() -> {
                ProcessApi balancer = ProcessApi.of(loaded, Role.LOAD_BALANCER);
                JsonNode known = balancer.application(name);
                String chosen = version.get().orElseGet(() -> choose(action, known));
                return balancer.post(
                        ProcessApi.APPLICATIONS + target + parameter(chosen), JsonNodeFactory.instance.objectNode());
            });
            Decision decision = ProcessApi.bind(answer, Decision.class);
            decision.effects().forEach(context.out()::println);
            context.out().println(decision.message());
            return ExitCode.OK;
        });
    }

    private static String parameter(String version) {
        return "&version=" + ProcessApi.encoded(version);
    }

    /**
     * Promotes or rolls back a deploy that was started on this machine. The request goes to the process that ran the
     * deploy, because no other process knows the application's previous target. Returns empty if no local process ran
     * the deploy.
     */
    private static Optional<JsonNode> endDeploy(LoadedConfig loaded, String target) {
        for (AdminClient process : ProcessSearch.of(loaded).all()) {
            Optional<JsonNode> answer = new ProcessApi(process).postIfThere(DeployResources.DEPLOYS + target);
            if (answer.isPresent()) {
                return answer;
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the version to act on when the user has not specified a version.
     *
     * @param application the application as described by the admin API
     * @throws CommandFailure if the choice is ambiguous
     */
    static String choose(RolloutAction action, JsonNode application) {
        String name = application.path("name").asText();
        Map<String, String> states = new LinkedHashMap<>();
        application
                .path("versions")
                .forEach(one -> states.put(
                        one.path("version").asText(), one.path("state").asText()));
        if (states.size() < 2) {
            throw new CommandFailure("only one version of " + name
                    + " is running; start another one and run 'scrimp deploy " + name + " --to PORT'");
        }
        List<String> canary = in(states, RolloutPlan.Role.CANARY);
        List<String> serving = in(states, RolloutPlan.Role.SERVING, RolloutPlan.Role.SPARE);
        List<String> newest = serving.stream().max(Comparator.comparing(ApplicationVersion::of)).stream()
                .toList();
        List<String> waiting = in(states, RolloutPlan.Role.WAITING, RolloutPlan.Role.STANDING_IN);
        List<String> meant;
        if (!canary.isEmpty()) {
            meant = canary;
        } else if (action == RolloutAction.ROLL_BACK) {
            // By default, roll back the newest version in service. If another version is waiting to go live, make the
            // user name one. A rollback could otherwise activate the waiting version by surprise.
            meant = waiting.isEmpty() ? newest : List.of();
        } else {
            meant = waiting.isEmpty() && serving.size() > 1 ? newest : waiting;
        }
        if (meant.size() != 1) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "specify the version after " + name + ": "
                            + states.entrySet().stream()
                                    .map(one -> ApplicationVersion.of(one.getKey()) + " (" + one.getValue() + ")")
                                    .collect(Collectors.joining(", ")));
        }
        return meant.get(0);
    }

    private static List<String> in(Map<String, String> states, RolloutPlan.Role... roles) {
        List<String> labels = Stream.of(roles).map(RolloutPlan.Role::label).toList();
        return states.keySet().stream()
                .filter(version -> labels.contains(states.get(version)))
                .toList();
    }
}
