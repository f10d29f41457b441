package io.scrimplb.app.hosting.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.hosting.api.DeployResources;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.api.Decision;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.cli.ProcessSearch;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Implements {@code scrimp deploy --promote} and {@code --rollback}. */
final class VersionCommands {
    private record Described(String name, List<Version> versions) {}

    private record Version(String version, String state) {}

    private final CommandContext context;

    VersionCommands(CommandContext context) {
        this.context = context;
    }

    int decide(RolloutAction action, LoadedConfig loaded, String name, Optional<String> version, boolean dryRun) {
        String target = "/" + ProcessApi.encoded(name) + "/" + action.label() + "?dry-run=" + dryRun;
        String named = version.map(VersionCommands::parameter).orElse("");
        JsonNode answer = endDeploy(loaded, target + named).orElseGet(() -> {
            ProcessApi balancer = ProcessApi.of(loaded, Role.LOAD_BALANCER);
            JsonNode known = balancer.application(name);
            String chosen = version.orElseGet(() -> choose(action, known));
            return balancer.post(ProcessApi.APPLICATIONS + target + parameter(chosen), Json.object());
        });
        Decision decision = ProcessApi.bind(answer, Decision.class);
        decision.effects().forEach(context.out()::println);
        context.out().println(decision.message());
        return ExitCode.OK;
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
        Described described = ProcessApi.bind(application, Described.class);
        String name = described.name();
        Map<String, String> states = new LinkedHashMap<>();
        described.versions().forEach(entry -> states.put(entry.version(), entry.state()));
        if (states.size() < 2) {
            List<String> heldBack =
                    in(states, RolloutPlan.Role.WAITING, RolloutPlan.Role.REPLACED, RolloutPlan.Role.ROLLED_BACK);
            if (action == RolloutAction.PROMOTE && !heldBack.isEmpty()) {
                return heldBack.get(0);
            }
            throw new CommandFailure("only one version of " + name
                    + " is running, and no earlier container is kept. Deploy the version that you want: for a container with 'scrimp deploy "
                    + QuotedText.forShell(name) + " -- COMMAND', or else with '--to PORT'");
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
                    "choose a version with --version: "
                            + states.entrySet().stream()
                                    .map(entry -> ApplicationVersion.of(entry.getKey()) + " (" + entry.getValue() + ")")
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
