package io.scrimplb.app.hosting.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.scrimplb.app.hosting.containers.ContainerName;
import io.scrimplb.app.hosting.containers.Obstacle;
import io.scrimplb.app.hosting.deploy.ContainerAction;
import io.scrimplb.app.hosting.deploy.ContainerSurvey;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.io.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * How the user's command is carried out.
 *
 * @param action empty if requests wait while the command runs as it was typed
 * @param commands the commands that create the new version, in order
 * @param dependencies the running services among those that {@code commands} update first
 * @param afterwards the commands for the other services of a Compose project, once the deploy has succeeded
 * @param skipped the services of the project that are other applications, and so need a deploy of their own
 * @param obstacle why old and new containers cannot run side by side; empty if they can, or if the user has chosen
 */
record DeployPlan(
        Optional<ContainerAction> action,
        List<List<String>> commands,
        List<ComposeDependency> dependencies,
        List<List<String>> afterwards,
        List<String> skipped,
        String obstacle) {
    /** The user's choice between {@code --side-by-side} and {@code --in-place}. */
    enum Choice {
        NONE,
        SIDE_BY_SIDE,
        IN_PLACE
    }

    private static final Pattern DETACH = Pattern.compile("-[a-zA-Z]*d[a-zA-Z]*|--detach(=true)?");

    static DeployPlan of(List<String> command, ContainerSurvey survey, Choice choice, CommandRunner runner) {
        if (!survey.restriction().isEmpty() || survey.names().isEmpty()) {
            return asTyped(command, survey.restriction());
        }
        EngineCommand engine = EngineCommand.parse(command).orElse(null);
        if (engine != null && !runner.runsAnyCommand()) {
            return asTyped(command, "the container of Scrimp LB does not have the engine's own socket");
        }
        if (engine != null && !engine.isCompose() && engine.verb().equals("run")) {
            return ofRun(engine, survey, choice);
        }
        if (engine != null && engine.isCompose() && engine.verb().equals("up") && new ComposeUp(engine).isUpdate()) {
            return ofCompose(new ComposeUp(engine), command, survey, choice, runner);
        }
        return choice == Choice.SIDE_BY_SIDE
                ? new DeployPlan(
                        Optional.of(ContainerAction.REPLACE_STARTED),
                        List.of(command),
                        List.of(),
                        List.of(),
                        List.of(),
                        "")
                : asTyped(
                        command,
                        "the command is neither 'docker compose up -d' nor 'docker run'; add --side-by-side if it starts a second container");
    }

    private static DeployPlan asTyped(List<String> command, String obstacle) {
        return new DeployPlan(Optional.empty(), List.of(command), List.of(), List.of(), List.of(), obstacle);
    }

    private static DeployPlan ofRun(EngineCommand run, ContainerSurvey survey, Choice choice) {
        List<String> words = new ArrayList<>(run.arguments());
        String detach = words.stream()
                .filter(DETACH.asMatchPredicate())
                .findFirst()
                .orElseThrow(() -> new CommandFailure(
                        ExitCode.USAGE, "add -d to 'docker run', because the container must run in the background"));
        if (detach.equals("-d") || detach.startsWith("--")) {
            words.remove(detach);
        } else {
            words.set(words.indexOf(detach), detach.replaceFirst("d", ""));
        }
        // Without this label, a container with another name would be another application.
        List<String> arguments = new ArrayList<>(List.of("--label", "scrimp.name=" + survey.nameLabel()));
        String previous = "";
        for (String word : words) {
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
        String obstacle = choice == Choice.NONE ? obstacle(survey, String.join(" ", words)) : "";
        return new DeployPlan(
                Optional.of(replacement(choice, obstacle)),
                List.of(run.with("create", arguments)),
                List.of(),
                List.of(),
                List.of(),
                obstacle);
    }

    private static ContainerAction replacement(Choice choice, String obstacle) {
        return choice == Choice.IN_PLACE || !obstacle.isEmpty()
                ? ContainerAction.REPLACE_IN_PLACE
                : ContainerAction.REPLACE;
    }

    private static DeployPlan ofCompose(
            ComposeUp up, List<String> command, ContainerSurvey survey, Choice choice, CommandRunner runner) {
        JsonNode project = describe(up, runner);
        String service = survey.service().replaceFirst(".*/", "");
        JsonNode definition = project.path("services").path(service);
        String obstacle = choice == Choice.NONE ? obstacle(survey, definition.toString()) : "";
        ContainerAction action = replacement(choice, obstacle);
        boolean starts = needsComposeToStart(project, definition);
        Optional<String> refusal = whyComposeMustRecreate(up, project, service, survey);
        if (refusal.isPresent() || (starts && action == ContainerAction.REPLACE_IN_PLACE)) {
            return asTyped(command, refusal.orElse(obstacle));
        }

        Set<String> needed = ComposeUp.withDependencies(project, service);
        List<List<String>> commands =
                new ArrayList<>(up.build(project, service).stream().toList());
        List<List<String>> afterwards = new ArrayList<>();
        List<ComposeDependency> dependencies = new ArrayList<>();
        List<String> skipped = new ArrayList<>();
        for (String other : up.services(project)) {
            if (survey.neighbours().containsKey(other)) {
                skipped.add(other);
            } else if (!other.equals(service)) {
                (needed.contains(other) ? commands : afterwards).add(up.update(project, other));
                if (needed.contains(other) && !ComposeUp.isJob(project, other)) {
                    dependencies.add(up.dependency(project, other, service));
                }
            }
        }
        commands.add(up.add(project, service, survey.serving() + (starts ? 0 : survey.previous()), starts));
        return new DeployPlan(
                Optional.of(starts ? ContainerAction.REPLACE_STARTED : action),
                commands,
                dependencies,
                afterwards,
                skipped,
                obstacle);
    }

    private static Optional<String> whyComposeMustRecreate(
            ComposeUp up, JsonNode project, String service, ContainerSurvey survey) {
        JsonNode definition = project.path("services").path(service);
        if (project.isMissingNode()) {
            return Optional.of("'compose config --format json' has failed");
        }
        if (!survey.service().equals(project.path("name").asText() + "/" + service)
                || !up.services(project).contains(service)) {
            return Optional.of("the command does not update the Compose service of the application");
        }
        if (survey.serving() == 0) {
            return Optional.of("none is running");
        }
        if (definition.has("container_name")) {
            return Optional.of("the service has a fixed name; remove its container_name");
        }
        if (definition.has("pre_start") || definition.has("pre_stop")) {
            return Optional.of("Compose would skip the hook pre_start or pre_stop");
        }
        // Compose moves an unnamed volume to the next container only if it re-creates the container.
        return survey.obstacles().stream()
                .filter(obstacle -> obstacle.text().isEmpty())
                .map(DeployPlan::sentence)
                .findFirst();
    }

    /** Compose runs hooks, and copies secrets and configs that are not files, when it starts a container. */
    private static boolean needsComposeToStart(JsonNode project, JsonNode definition) {
        return definition.has("post_start")
                || Stream.of("secrets", "configs")
                        .anyMatch(kind -> definition
                                .path(kind)
                                .valueStream()
                                .anyMatch(used -> !project.path(kind)
                                        .path(used.path("source").asText())
                                        .has("file")));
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

    /** @param definition the text that defines the new container */
    private static String obstacle(ContainerSurvey survey, String definition) {
        return survey.obstacles().stream()
                .filter(obstacle -> obstacle.isWantedBy(definition))
                .map(DeployPlan::sentence)
                .findFirst()
                .orElse("");
    }

    private static String sentence(Obstacle obstacle) {
        return "the container " + obstacle.reason();
    }

    boolean isSideBySide() {
        return action.filter(chosen -> chosen != ContainerAction.REPLACE_IN_PLACE)
                .isPresent();
    }
}
