package io.scrimplb.app.platform.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Finds files in {@code src/main} of all modules of {@code app}, which is the working directory of their tests. */
public final class MainSources {
    private MainSources() {}

    /** The files whose names have an ending, sorted by name. */
    public static List<Path> withEnding(String ending) throws IOException {
        List<Path> found = new ArrayList<>();
        try (Stream<Path> modules = Stream.concat(Files.list(Path.of("")), Files.list(Path.of("features")))) {
            for (Path module : modules.filter(path -> Files.isDirectory(path.resolve("src/main")))
                    .toList()) {
                try (Stream<Path> files = Files.walk(module.resolve("src/main"))) {
                    files.filter(file -> file.toString().endsWith(ending)).forEach(found::add);
                }
            }
        }
        found.sort(Comparator.comparing(Path::getFileName));
        return found;
    }
}
