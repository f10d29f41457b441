package io.scrimplb.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** PIT ignores a pattern without a match, so a class that moves would silently drop out of mutation testing. */
class MutationTargetsTest {
    private static final Path PROJECT = Path.of("../..");

    @ParameterizedTest
    @CsvSource({"targetClasses, src/main/java", "targetTests, src/test/java"})
    void everyPatternOfTheMutationProfileMatchesAClass(String property, String sources) throws IOException {
        String patterns = System.getProperty(property, String.join(",", elements(PROJECT, property)));
        List<String> classes = classes(PROJECT, sources);

        assertThat(patterns.split(","))
                .filteredOn(pattern -> classes.stream()
                        .noneMatch(Pattern.compile(pattern.replace(".", "\\.").replace("*", ".*"))
                                .asMatchPredicate()))
                .as("the patterns of %s that match no class", property)
                .isEmpty();
    }

    /** Returns the names of the classes of a module and of the modules within it. */
    private static List<String> classes(Path module, String sources) throws IOException {
        List<String> names = new ArrayList<>();
        Path root = module.resolve(sources);
        if (Files.isDirectory(root)) {
            try (Stream<Path> files = Files.walk(root)) {
                files.map(file -> root.relativize(file).toString())
                        .filter(file -> file.endsWith(".java"))
                        .forEach(file -> names.add(file.replace(".java", "").replace(File.separatorChar, '.')));
            }
        }
        for (String child : elements(module, "module")) {
            names.addAll(classes(module.resolve(child), sources));
        }
        return names;
    }

    private static List<String> elements(Path module, String name) throws IOException {
        return Pattern.compile("<" + name + ">([^<]*)")
                .matcher(Files.readString(module.resolve("pom.xml")))
                .results()
                .map(element -> element.group(1))
                .toList();
    }
}
