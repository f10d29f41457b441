package io.scrimplb.app.platform.config.application;

import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.platform.process.state.StateDirectory;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The paths by which {@code scrimp add} has extended {@code allowed-dirs}, stored one per line. They are kept in the
 * state directory, because the configuration file may be absent or read-only. The methods block.
 *
 * @param state the directory of the process's state files
 */
public record AddedDirs(Path state) {
    private static final String NAME = "allowed-dirs";

    public Path file() {
        return state.resolve(NAME);
    }

    /** Returns the paths. A file that is missing or cannot be read allows nothing. */
    public List<Path> read() {
        try {
            return new StateDirectory(state)
                    .read(NAME)
                    .orElse("")
                    .lines()
                    .filter(line -> line.startsWith("/"))
                    .map(PathText::parse)
                    .toList();
        } catch (IOException e) {
            return List.of();
        }
    }

    /**
     * Replaces the paths.
     *
     * @throws IOException if the file cannot be written, or if a path contains a line break
     */
    public void write(List<Path> paths) throws IOException {
        List<String> lines = paths.stream().map(PathText::of).distinct().toList();
        if (lines.stream().anyMatch(line -> line.contains("\n") || line.contains("\r"))) {
            throw new IOException("a path with a line break cannot be added to allowed-dirs");
        }
        if (Files.exists(file()) && !Files.isReadable(file())) {
            throw new AccessDeniedException(file().toString(), null, "its entries cannot be read, and would be lost");
        }
        new StateDirectory(state)
                .write(NAME, lines.stream().map(line -> line + "\n").collect(Collectors.joining()));
    }
}
