package io.scrimplb.app.hosting.cli;

import io.scrimplb.app.platform.cli.ExitCode;
import java.util.List;
import java.util.stream.Stream;

/**
 * A running service that the application needs, such as its database. Requests must wait while Compose re-creates it.
 *
 * @param fetches the commands that pull or build its image, so that no request waits for that
 * @param dryRun the command that prints what {@code update} would do
 */
record ComposeDependency(List<List<String>> fetches, List<String> dryRun, List<String> update) {
    /** Returns false only if Compose says that it would keep the service's containers. Call this after the fetches. */
    boolean mayBeRecreated(CommandRunner runner) {
        // Compose reports its steps on the standard error.
        List<String> merged = Stream.concat(Stream.of("sh", "-c", "\"$@\" 2>&1", "sh"), dryRun.stream())
                .toList();
        CommandRunner.Result result = runner.start(merged, true).join();
        return result.code() != ExitCode.OK || result.output().contains("Recreat");
    }
}
