package io.scrimplb.app.routing.local.server;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** A unit with {@code ProtectHome}, such as those of the Debian package, cannot enter {@code /home}. No permission of a file changes that. */
public final class HiddenHomes {
    private static final Path HOMES = Path.of("/home");

    private HiddenHomes() {}

    /** What to do about a path that cannot be opened. Empty if it does not lie in hidden homes. */
    public static Optional<String> advice(Path path) {
        boolean hidden = Files.exists(HOMES) && !Files.isExecutable(HOMES);
        return hidden && (path.startsWith(HOMES) || path.startsWith("/root"))
                ? Optional.of("this service cannot see home directories, so move it elsewhere, such as to /srv")
                : Optional.empty();
    }
}
