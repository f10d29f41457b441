package io.scrimplb.app.hosting.cli;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A command line that calls Docker, Podman or Compose.
 *
 * @param prefix the words before the verb, such as {@code sudo docker compose -f shop.yaml}
 * @param arguments the words after the verb
 */
record EngineCommand(List<String> prefix, boolean isCompose, String verb, List<String> arguments) {
    private static final Set<String> WRAPPERS = Set.of("sudo", "env", "-E");
    private static final Set<String> COMPOSE_OPTIONS_WITH_VALUE = Set.of(
            "-f",
            "--file",
            "-p",
            "--project-name",
            "--project-directory",
            "--env-file",
            "--profile",
            "--ansi",
            "--progress",
            "--parallel");

    /** Returns empty for any other program, and for global options such as {@code --host}, which may select another engine. */
    static Optional<EngineCommand> parse(List<String> words) {
        int at = 0;
        while (at < words.size()
                && (WRAPPERS.contains(words.get(at)) || words.get(at).matches("(?s)\\w+=.*"))) {
            at++;
        }
        if (at + 1 >= words.size()) {
            return Optional.empty();
        }
        String program = words.get(at++).replaceFirst(".*/", "");
        if (!Set.of("docker", "podman", "docker-compose").contains(program)) {
            return Optional.empty();
        }
        boolean isCompose = program.equals("docker-compose") || words.get(at).equals("compose");
        if (words.get(at).equals("compose") || words.get(at).equals("container")) {
            at++;
        }
        while (isCompose && at < words.size() && words.get(at).startsWith("-")) {
            at += COMPOSE_OPTIONS_WITH_VALUE.contains(words.get(at)) ? 2 : 1;
        }
        return at >= words.size() || words.get(at).startsWith("-")
                ? Optional.empty()
                : Optional.of(new EngineCommand(
                        words.subList(0, at), isCompose, words.get(at), words.subList(at + 1, words.size())));
    }

    /** Returns a command of the same program, with the same global options. */
    List<String> with(String otherVerb, List<String> otherArguments) {
        return Stream.of(prefix, List.of(otherVerb), otherArguments)
                .flatMap(List::stream)
                .toList();
    }
}
