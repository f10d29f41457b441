package io.scrimplb.app.hosting.cli;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Divides a {@code docker compose up} into three commands that do the same together, except that one service gets its new
 * containers beside the old ones. Compose itself would stop the old containers first.
 */
final class ComposeUp {
    private static final Set<String> WITH_VALUE = Set.of(
            "--pull", "--scale", "-t", "--timeout", "--wait-timeout", "--attach", "--no-attach", "--exit-code-from");
    private static final Set<String> DETACHING = Set.of("-d", "--detach", "--wait");
    private static final Set<String> WAITING = Set.of("--wait", "--wait-timeout");
    private static final Set<String> RECREATING =
            Set.of("--force-recreate", "--always-recreate-deps", "-V", "--renew-anon-volumes");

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

    /** Returns whether the command updates a service of the project. */
    boolean covers(JsonNode project, String service) {
        return project.path("services").has(service) && (named.isEmpty() || named.contains(service));
    }

    /** Returns the command for the services on which {@code service} depends, if it has any. */
    Optional<List<String>> before(JsonNode project, String service) {
        return up(
                List.of(),
                dependencies(project, service),
                option -> !WAITING.contains(option.name()) && !RECREATING.contains(option.name()));
    }

    /** @param running the number of old containers */
    List<String> beside(JsonNode project, String service, int running) {
        JsonNode definition = project.path("services").path(service);
        int replicas = options.stream()
                .filter(option -> option.scales(service) && option.value().matches(".*=[0-9]{1,4}"))
                .map(option -> Integer.parseInt(option.value().replaceFirst(".*=", "")))
                .reduce((first, last) -> last)
                .orElse(definition
                        .path("scale")
                        .asInt(definition.at("/deploy/replicas").asInt(1)));
        return up(
                        List.of("--no-recreate", "--scale=" + service + "=" + (running + replicas)),
                        Set.of(service),
                        option -> !WAITING.contains(option.name())
                                && !RECREATING.contains(option.name())
                                && !option.scales(service))
                .orElseThrow();
    }

    /** Returns the command for the remaining services, if there are any. */
    Optional<List<String>> after(JsonNode project, String service) {
        Set<String> others = new TreeSet<>(named);
        if (named.isEmpty()) {
            project.path("services").fieldNames().forEachRemaining(others::add);
        }
        List.copyOf(others).forEach(other -> others.addAll(dependencies(project, other)));
        others.remove(service);
        others.removeAll(dependencies(project, service));
        return up(List.of("--no-deps"), others, option -> !option.name().equals("--no-deps"));
    }

    private Set<String> dependencies(JsonNode project, String service) {
        Set<String> found = new TreeSet<>();
        Deque<String> open =
                new ArrayDeque<>(has(Set.of("--no-deps")) && !named.isEmpty() ? List.of() : List.of(service));
        while (!open.isEmpty()) {
            project.path("services")
                    .path(open.pop())
                    .path("depends_on")
                    .fieldNames()
                    .forEachRemaining(needed -> {
                        if (project.path("services").has(needed) && found.add(needed)) {
                            open.push(needed);
                        }
                    });
        }
        return found;
    }

    private Optional<List<String>> up(List<String> added, Set<String> services, Predicate<Option> kept) {
        Stream<String> own = options.stream()
                .filter(option -> !Set.of("-d", "--detach").contains(option.name()) && kept.test(option))
                .filter(option ->
                        !option.name().equals("--scale") || services.stream().anyMatch(option::scales))
                .flatMap(Option::words);
        List<String> arguments = Stream.of(Stream.of("-d"), added.stream(), own, services.stream())
                .flatMap(words -> words)
                .toList();
        return services.isEmpty() ? Optional.empty() : Optional.of(command.with("up", arguments));
    }
}
