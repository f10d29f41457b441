package io.scrimplb.app.routing.local.server;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Detects paths that this process cannot access because of systemd's {@code ProtectHome} option, which blocks {@code
 * /home} regardless of file permissions. Scrimp's Debian package enables that option.
 */
public final class HiddenHomes {
    private static final Path HOMES = Path.of("/home");

    private HiddenHomes() {}

    /** Returns a problem if systemd's {@code ProtectHome} option makes the path inaccessible. */
    public static Optional<Problem> problem(Path path, String error) {
        return contain(path)
                ? Optional.of(RoutingProblem.PATH_IN_HOME_DIRECTORY.of(arg("path", path), arg("error", error)))
                : Optional.empty();
    }

    /** Returns whether a path lies in a home directory that this process cannot see. */
    public static boolean contain(Path path) {
        boolean hidden = Files.exists(HOMES) && !Files.isExecutable(HOMES);
        return hidden && (path.startsWith(HOMES) || path.startsWith("/root"));
    }
}
