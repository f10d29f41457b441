package io.scrimplb.app.hosting.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.scrimplb.app.hosting.containers.ContainerName;
import io.scrimplb.app.hosting.deploy.ContainerAction;
import io.scrimplb.app.hosting.deploy.ContainerSurvey;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.io.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * How the user's command is carried out.
 *
 * @param action empty for a restart in place, during which the command does all the work
 * @param commands the commands that create the new version, in order
 * @param afterwards updates the other services of a Compose project, once the deploy has succeeded
 * @param obstacle why old and new containers cannot run side by side; empty if they can, or if the user has chosen
 */
record DeployPlan(
        Optional<ContainerAction> action,
        List<List<String>> commands,
        Optional<List<String>> afterwards,
        String obstacle) {
    /** The user's choice between {@code --side-by-side} and {@code --in-place}. */
    enum Choice {
        NONE,
        SIDE_BY_SIDE,
        IN_PLACE
    }

    static DeployPlan of(List<String> command, ContainerSurvey survey, Choice choice, CommandRunner runner) {
        if (!survey.restriction().isEmpty() || survey.names().isEmpty()) {
            return inPlace(command, choice == Choice.IN_PLACE ? "" : survey.restriction());
        }
        EngineCommand engine = EngineCommand.parse(command).orElse(null);
        if (engine != null && !runner.runsAnyCommand()) {
            return inPlace(command, "the container of Scrimp LB does not have the engine's own socket");
        }
        if (engine != null && !engine.isCompose() && engine.verb().equals("run")) {
            return ofRun(engine, survey, choice);
        }
        if (choice == Choice.IN_PLACE) {
            return inPlace(command, "");
        }
        if (engine != null && engine.isCompose() && engine.verb().equals("up") && new ComposeUp(engine).isUpdate()) {
            return ofCompose(new ComposeUp(engine), command, survey, choice, runner);
        }
        return choice == Choice.SIDE_BY_SIDE
                ? new DeployPlan(Optional.of(ContainerAction.REPLACE), List.of(command), Optional.empty(), "")
                : inPlace(
                        command,
                        "the command is neither 'docker compose up -d' nor 'docker run'; add --side-by-side if it starts a second container");
    }

    private static DeployPlan inPlace(List<String> command, String obstacle) {
        return new DeployPlan(Optional.empty(), List.of(command), Optional.empty(), obstacle);
    }

    private static DeployPlan ofRun(EngineCommand run, ContainerSurvey survey, Choice choice) {
        if (run.arguments().stream().noneMatch(word -> word.matches("-[a-z]*d[a-z]*|--detach(=true)?"))) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "add -d to 'docker run', because the command must end once the container has started");
        }
        // Without this label, a container with another name would be another application.
        List<String> arguments = new ArrayList<>(List.of("--label", "scrimp.name=" + survey.nameLabel()));
        String previous = "";
        for (String word : run.arguments()) {
            String name = previous.equals("--name")
                    ? word
                    : word.startsWith("--name=") ? word.substring("--name=".length()) : "";
            boolean isTaken = survey.names().contains(name);
            arguments.add(
                    isTaken
                            ? word.substring(0, word.length() - name.length())
                                    + ContainerName.of(name).next()
                            : word);
            previous = word;
        }
        String definition = String.join(" ", run.arguments());
        // A new container never gets the unnamed volumes of an old one from 'docker run'.
        String obstacle = choice == Choice.NONE
                ? obstacle(survey, wanted -> !wanted.isEmpty() && definition.contains(wanted))
                : "";
        ContainerAction action = choice == Choice.IN_PLACE || !obstacle.isEmpty()
                ? ContainerAction.REPLACE_IN_PLACE
                : ContainerAction.REPLACE;
        return new DeployPlan(Optional.of(action), List.of(run.with("run", arguments)), Optional.empty(), obstacle);
    }

    private static DeployPlan ofCompose(
            ComposeUp up, List<String> command, ContainerSurvey survey, Choice choice, CommandRunner runner) {
        if (survey.serving() == 0) {
            return inPlace(command, "no container of the application is running");
        }
        JsonNode project = describe(up, runner);
        String service = survey.service().replaceFirst(".*/", "");
        if (project.isMissingNode()) {
            return inPlace(command, "'compose config --format json' has failed");
        }
        if (!survey.service().equals(project.path("name").asText() + "/" + service) || !up.covers(project, service)) {
            return inPlace(command, "the command does not update the Compose service of the application");
        }
        JsonNode definition = project.path("services").path(service);
        // Compose moves an unnamed volume to the next container only if it re-creates the container in place.
        String obstacle = definition.has("container_name")
                ? "the service has a fixed name; remove its container_name"
                : obstacle(
                        survey,
                        wanted -> wanted.isEmpty()
                                || (choice == Choice.NONE
                                        && definition.toString().contains(wanted)));
        if (!obstacle.isEmpty()) {
            return inPlace(command, obstacle);
        }
        List<List<String>> commands =
                new ArrayList<>(up.before(project, service).stream().toList());
        commands.add(up.beside(project, service, survey.serving()));
        return new DeployPlan(Optional.of(ContainerAction.REPLACE), commands, up.after(project, service), "");
    }

    /** Returns a missing node if Compose cannot describe the project. The user's own command will then show why. */
    private static JsonNode describe(ComposeUp up, CommandRunner runner) {
        CommandRunner.Result result = runner.start(up.description(), true).join();
        try {
            return result.code() == ExitCode.OK ? Json.parse(result.output()) : MissingNode.getInstance();
        } catch (JsonProcessingException notJson) {
            return MissingNode.getInstance();
        }
    }

    private static String obstacle(ContainerSurvey survey, Predicate<String> isWanted) {
        return survey.obstacles().stream()
                .filter(obstacle -> isWanted.test(obstacle.text()))
                .map(obstacle -> "the container " + obstacle.reason())
                .findFirst()
                .orElse("");
    }

    boolean isSideBySide() {
        return action.equals(Optional.of(ContainerAction.REPLACE));
    }
}
