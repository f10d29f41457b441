package io.scrimplb.testing;

import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** What a test needs beyond Maven and CI provides. Without it the test is skipped, but it fails if {@code CI} is {@code true}. */
public final class Prerequisite {
    private Prerequisite() {}

    /** Ends the test unless the program is on the path. */
    public static void program(String name) {
        if (Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .noneMatch(directory -> Files.isExecutable(Path.of(directory, name)))) {
            missing(name + " is not installed");
        }
    }

    /** Ends the test. Never returns. */
    public static <T> T missing(String reason) {
        return "true".equals(System.getenv("CI")) ? fail(reason) : abort(reason);
    }
}
