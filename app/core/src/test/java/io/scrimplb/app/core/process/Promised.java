package io.scrimplb.app.core.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * What released versions have promised: text files in {@code compatibility/VERSION}, with one fact in each line. Facts may be added,
 * but none may go. With {@code -Dscrimp.record=VERSION}, the present facts are recorded.
 */
public final class Promised {
    private static final Path SAMPLES = Path.of("main/src/test/resources/compatibility");

    private Promised() {}

    /** The sample with this name of each version that has one. */
    public static List<Path> samples(String name) throws IOException {
        try (Stream<Path> versions = Files.list(SAMPLES)) {
            List<Path> found = versions.map(version -> version.resolve(name))
                    .filter(Files::exists)
                    .sorted()
                    .toList();
            assertThat(found).as(name).isNotEmpty();
            return found;
        }
    }

    public static void assertKept(String name, Collection<String> facts) throws IOException {
        Set<String> present = new TreeSet<>(facts);
        String version = System.getProperty("scrimp.record");
        if (version != null) {
            Files.write(Files.createDirectories(SAMPLES.resolve(version)).resolve(name), present);
        }
        for (Path sample : samples(name)) {
            assertThat(Files.readAllLines(sample).stream().filter(fact -> !present.contains(fact)))
                    .as("what %s promises, and is no longer true", sample)
                    .isEmpty();
        }
    }
}
