package io.scrimplb.app.routing.local.server;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** A unit with {@code ProtectHome}, such as those of the Debian package, cannot enter {@code /home}. No permission of a file changes that. */
public final class HiddenHomes {
    private static final Path HOMES = Path.of("/home");

    private HiddenHomes() {}

    /** Returns the problem of a path that cannot be opened, if the reason is that home directories are hidden. */
    public static Optional<Problem> problem(Path path, String error) {
        return contain(path) ? Optional.of(RoutingProblem.PATH_IN_HOME_DIRECTORY.of(path, error)) : Optional.empty();
    }

    /** Returns whether a path lies in a home directory that this process cannot see. */
    public static boolean contain(Path path) {
        boolean hidden = Files.exists(HOMES) && !Files.isExecutable(HOMES);
        return hidden && (path.startsWith(HOMES) || path.startsWith("/root"));
    }
}
