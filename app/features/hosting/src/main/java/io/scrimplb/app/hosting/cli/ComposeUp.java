package io.scrimplb.app.hosting.cli;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Divides a {@code docker compose up} into commands that do the same together, except that one service keeps its old
 * containers, and only has the new ones created. Compose itself would remove the old containers first.
 */
final class ComposeUp {
    private static final Set<String> WITH_VALUE = Set.of(
            "--pull", "--scale", "-t", "--timeout", "--wait-timeout", "--attach", "--no-attach", "--exit-code-from");
    private static final Set<String> DETACHING = Set.of("-d", "--detach", "--wait");
    private static final Set<String> WAITING = Set.of("--wait", "--wait-timeout");
    private static final Set<String> RECREATING = Set.of("--force-recreate", "-V", "--renew-anon-volumes");

    /** The options that each command gets in its own way. */
    private static final Set<String> REWRITTEN =
            Set.of("-d", "--detach", "--no-deps", "--scale", "--always-recreate-deps");

    /** @param value empty for a flag */
    private record Option(String name, String value) {
        Stream<String> words() {
            return value.isEmpty()
                    ? Stream.of(name)
                    : name.startsWith("--") ? Stream.of(name + "=" + value) : Stream.of(name, value);
        }

        boolean scales(String service) {
            return name.equals("--scale") && value.startsWith(service + "=");
        }
    }

    private final EngineCommand command;
    private final List<Option> options = new ArrayList<>();
    private final List<String> named = new ArrayList<>();

    ComposeUp(EngineCommand command) {
        this.command = command;
        for (Iterator<String> words = command.arguments().iterator(); words.hasNext(); ) {
            String word = words.next();
            String[] parts = word.split("=", 2);
            if (!word.startsWith("-")) {
                named.add(word);
            } else if (parts.length == 2) {
                options.add(new Option(parts[0], parts[1]));
            } else {
                options.add(new Option(word, WITH_VALUE.contains(word) && words.hasNext() ? words.next() : ""));
            }
        }
    }

    /** Returns whether the command re-creates containers, starts them, and then returns. */
    boolean isUpdate() {
        return has(DETACHING) && !has(Set.of("--no-recreate", "--no-start", "--dry-run"));
    }

    private boolean has(Set<String> names) {
        return options.stream().anyMatch(option -> names.contains(option.name()));
    }

    /** Returns the command that prints the project in JSON. A named service counts even if its profile is off. */
    List<String> description() {
        return command.with(
                "config",
                Stream.concat(Stream.of("--format", "json"), named.stream()).toList());
    }

    /** Returns the services that the command updates, each after those on which it depends. */
    List<String> services(JsonNode project) {
        Set<String> all = new LinkedHashSet<>();
        List<String> wanted = named.isEmpty()
                ? project.path("services")
                        .propertyStream()
                        .map(Map.Entry::getKey)
                        .toList()
                : named;
        wanted.forEach(service -> addWithDependencies(project, service, all, new HashSet<>()));
        return all.stream()
                .filter(service -> wanted.contains(service) || !has(Set.of("--no-deps")))
                .toList();
    }

    /** Returns a service and those on which it depends, directly or not. */
    static Set<String> withDependencies(JsonNode project, String service) {
        Set<String> all = new LinkedHashSet<>();
        addWithDependencies(project, service, all, new HashSet<>());
        return all;
    }

    private static void addWithDependencies(JsonNode project, String service, Set<String> all, Set<String> visited) {
        if (project.path("services").has(service) && visited.add(service)) {
            project.path("services")
                    .path(service)
                    .path("depends_on")
                    .fieldNames()
                    .forEachRemaining(needed -> addWithDependencies(project, needed, all, visited));
            all.add(service);
        }
    }

    /** Returns the command that builds a service's image, if it is to be built. Its dependencies may use that image too. */
    Optional<List<String>> build(JsonNode project, String service) {
        JsonNode definition = project.path("services").path(service);
        boolean builds = has(Set.of("--build"))
                || definition.path("pull_policy").asText().equals("build");
        return Optional.of(command.with("build", List.of(service))).filter(unused -> builds && definition.has("build"));
    }

    /** Returns the command that updates one service in place, and ends when the services that depend on it may start. */
    List<String> update(JsonNode project, String service) {
        boolean isJob = isJob(project, service);
        boolean isWanted = named.isEmpty() || named.contains(service);
        List<String> added = new ArrayList<>(isJob ? List.of("--exit-code-from", service) : List.of("-d"));
        if (!isJob && isAwaited(project, service, "service_healthy") && !has(Set.of("--wait"))) {
            added.add("--wait");
        }
        if (!isWanted && has(Set.of("--always-recreate-deps"))) {
            added.add("--force-recreate");
        }
        return up(
                added,
                service,
                option -> option.scales(service)
                        || !(REWRITTEN.contains(option.name())
                                || (isJob && WAITING.contains(option.name()))
                                || (!isWanted && RECREATING.contains(option.name()))));
    }

    /** Returns whether a service runs to its end before others start, as a migration does. */
    static boolean isJob(JsonNode project, String service) {
        return isAwaited(project, service, "service_completed_successfully");
    }

    private static boolean isAwaited(JsonNode project, String service, String condition) {
        return project.path("services")
                .valueStream()
                .anyMatch(other -> other.path("depends_on")
                        .path(service)
                        .path("condition")
                        .asText()
                        .equals(condition));
    }

    /** @param dependent the service that needs it, and whose image it may share */
    ComposeDependency dependency(JsonNode project, String service, String dependent) {
        List<List<String>> fetches = Stream.of(
                        build(project, dependent), build(project, service), pull(project, service))
                .flatMap(Optional::stream)
                .toList();
        boolean isForced =
                named.isEmpty() || named.contains(service) ? has(RECREATING) : has(Set.of("--always-recreate-deps"));
        List<String> added = new ArrayList<>(List.of("--dry-run", "-d", "--pull=never", "--no-build"));
        if (isForced) {
            added.add("--force-recreate");
        }
        return new ComposeDependency(
                fetches, up(added, service, option -> option.scales(service)), update(project, service));
    }

    /** A pull that fails is left to the update, which knows whether the image is needed. */
    private Optional<List<String>> pull(JsonNode project, String service) {
        JsonNode definition = project.path("services").path(service);
        String policy = options.stream()
                .filter(option -> option.name().equals("--pull"))
                .map(Option::value)
                .reduce((first, last) -> last)
                .orElse(definition.path("pull_policy").asText());
        if (policy.equals("never") || (definition.has("build") && !policy.equals("always"))) {
            return Optional.empty();
        }
        boolean onlyIfMissing =
                Set.of("", "missing", "if_not_present", "policy").contains(policy);
        return Optional.of(command.with(
                "pull",
                List.of("--ignore-pull-failures", "--policy=" + (onlyIfMissing ? "missing" : "always"), service)));
    }

    /**
     * Returns the command that adds the new containers of a service.
     *
     * @param existing the number of its containers, including stopped ones
     * @param starts whether Compose also starts all of them
     */
    List<String> add(JsonNode project, String service, int existing, boolean starts) {
        JsonNode definition = project.path("services").path(service);
        int replicas = options.stream()
                .filter(option -> option.scales(service) && option.value().matches(".*=[0-9]{1,4}"))
                .map(option -> Integer.parseInt(option.value().replaceFirst(".*=", "")))
                .reduce((first, last) -> last)
                .orElse(definition
                        .path("scale")
                        .asInt(definition.at("/deploy/replicas").asInt(1)));
        return up(
                List.of(
                        starts ? "-d" : "--no-start",
                        "--no-recreate",
                        "--scale=" + service + "=" + (existing + replicas)),
                service,
                option -> Stream.of(REWRITTEN, WAITING, RECREATING).noneMatch(names -> names.contains(option.name())));
    }

    private List<String> up(List<String> added, String service, Predicate<Option> kept) {
        Stream<String> own = options.stream().filter(kept).flatMap(Option::words);
        return command.with(
                "up",
                Stream.of(added.stream(), Stream.of("--no-deps"), own, Stream.of(service))
                        .flatMap(words -> words)
                        .toList());
    }
}
