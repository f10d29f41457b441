package io.scrimplb.app.main.cli;

import static io.scrimplb.app.main.BuiltModules.FLEET;
import static io.scrimplb.app.main.BuiltModules.assumeModules;

import io.scrimplb.app.platform.process.Recording;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Replays the cases in {@code recordings/configuration}. A case has a heading, the lines of a configuration file after
 * {@code <}, and a command line after {@code $}, which may begin with environment variables. The rest is recorded:
 * standard output after {@code >}, standard error after {@code !}, and the exit code. To add a case, write its input and
 * run this test with {@code -Dscrimp.write-recordings}.
 */
class ConfigurationRecordingTest {
    @TempDir
    Path directory;

    private record Outcome(int exitCode, String out, String err) {}

    @BeforeEach
    void theRecordingsContainTheKeysOfFleet() {
        assumeModules(FLEET);
    }

    static List<String> sections() throws IOException {
        try (Stream<Path> files = Files.list(Recording.DIRECTORY.resolve("configuration"))) {
            return files.map(file -> "configuration/" + file.getFileName())
                    .sorted()
                    .toList();
        }
    }

    @ParameterizedTest
    @MethodSource("sections")
    void errorsAndEffectiveValuesAreAsRecorded(String section) throws IOException {
        StringBuilder text = new StringBuilder();
        StringBuilder content = new StringBuilder();
        for (String line : Files.readAllLines(Recording.DIRECTORY.resolve(section))) {
            if (line.startsWith(Recording.HEADING)) {
                text.append(text.isEmpty() ? "" : "\n").append(line).append('\n');
                content.setLength(0);
            } else if (line.startsWith("< ")) {
                text.append(line).append('\n');
                content.append(line.substring(2)).append('\n');
            } else if (line.startsWith("$ ")) {
                text.append(line).append('\n').append(replay(line.substring(2), content.toString()));
            }
        }
        Recording.assertUnchanged(section, text.toString());
    }

    private String replay(String commandLine, String content) throws IOException {
        Map<String, String> environment = new HashMap<>(Map.of("STATE_DIRECTORY", directory + "/state"));
        List<String> arguments = new ArrayList<>();
        for (String word : commandLine.split(" ", -1)) {
            if (arguments.isEmpty() && word.contains("=")) {
                String[] variable = word.split("=", 2);
                environment.put(variable[0], variable[1]);
            } else if (word.equals("a.json") || word.equals("a.yaml")) {
                arguments.add(
                        Files.writeString(directory.resolve(word), content).toString());
            } else {
                arguments.add(word);
            }
        }
        Outcome outcome = run(environment, arguments);
        return marked("> ", outcome.out()) + marked("! ", outcome.err()) + "exit " + outcome.exitCode() + "\n";
    }

    /** Leaves out the temporary directory, and the padding of columns, which depends on the length of its name. */
    private String marked(String mark, String output) {
        return output.replace(directory + "/", "")
                .replace(directory.toString(), ".")
                .lines()
                .map(line -> (mark + line.replaceAll(" {3,}", "  ")).stripTrailing() + "\n")
                .collect(Collectors.joining());
    }

    /** The only method that knows how the program is put together. */
    private static Outcome run(Map<String, String> environment, List<String> arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        PrintWriter outWriter = new PrintWriter(out);
        int exitCode = new ScrimpProgram(
                        new DefaultRoleRunner(outWriter),
                        environment,
                        List.of(),
                        outWriter,
                        new PrintWriter(err),
                        () -> false)
                .run(arguments.toArray(String[]::new));
        return new Outcome(exitCode, out.toString(), err.toString());
    }
}
