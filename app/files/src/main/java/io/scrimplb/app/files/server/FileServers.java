package io.scrimplb.app.files.server;

import io.scrimplb.app.core.config.LocalTarget;
import io.scrimplb.app.routing.local.DirectoryServers;
import io.scrimplb.app.routing.local.server.LocalServer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Creates file servers. All file servers in a process share one cache and one directory for temporary files.
 *
 * <p>Do not replace this class with a lambda in {@code FilesModule}. Every backend would then load {@link LocalServer}
 * and further proxy classes, even if it serves no files.
 */
public final class FileServers implements DirectoryServers {
    private final TemporaryFiles temporary;
    private final FileCache cache = new FileCache();

    /** @param state the directory for temporary files; empty to use the system's temporary directory */
    public FileServers(Optional<Path> state) {
        this.temporary = new TemporaryFiles(state);
    }

    @Override
    public LocalServer create(String application, LocalTarget.Directory directory, BooleanSupplier held) {
        return new FileServer(application, directory, temporary, cache, held);
    }
}
