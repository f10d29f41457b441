package io.scrimplb.app.monitoring.console;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.testing.Prerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the unit tests in {@code src/test/javascript} with Node.js, beside the scripts that the console serves. */
class ConsoleScriptsTest {
    private static final Path TESTS = Path.of("features/monitoring/src/test/javascript");

    static List<String> tests() throws IOException {
        return names().stream().filter(name -> name.endsWith(".test.mjs")).toList();
    }

    private static List<String> names() throws IOException {
        try (Stream<Path> files = Files.list(TESTS)) {
            return files.map(file -> file.getFileName().toString()).toList();
        }
    }

    @ParameterizedTest
    @MethodSource("tests")
    void theUnitTestsPass(String test, @TempDir Path directory) throws Exception {
        for (var file : ConsoleFiles.FILES.entrySet()) {
            Files.write(directory.resolve(file.getKey()), file.getValue().read());
        }
        for (String name : names()) {
            Files.copy(TESTS.resolve(name), directory.resolve(name));
        }
        Files.writeString(directory.resolve("package.json"), "{\"type\": \"module\"}");
        Path output = directory.resolve("output");

        Process node = start(new ProcessBuilder("node", test)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile()));
        try {
            assertThat(node.waitFor(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
        } finally {
            node.destroyForcibly();
        }

        assertThat(node.exitValue()).as(Files.readString(output)).isZero();
        assertThat(output).content().containsPattern("pass [1-9]");
    }

    private static Process start(ProcessBuilder node) {
        try {
            return node.start();
        } catch (IOException e) {
            return Prerequisite.missing("node is missing: apt-get install nodejs");
        }
    }
}
