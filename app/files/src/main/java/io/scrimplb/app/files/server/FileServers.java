package io.scrimplb.app.files.server;

import io.scrimplb.app.core.config.LocalTarget;
import io.scrimplb.app.routing.local.DirectoryServers;
import io.scrimplb.app.routing.local.server.LocalServer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Creates the file servers of a process, which share one cache and one directory for temporary files.
 *
 * <p>This is not a lambda in {@code FilesModule}, because every process would then load {@link LocalServer}. A backend takes that as the
 * sign that it carries the traffic of clients, and loads the proxy's transport in advance.
 */
public final class FileServers implements DirectoryServers {
    private final TemporaryFiles temporary;
    private final FileCache cache = new FileCache();

    /** @param state the directory for temporary files; empty for that of the system */
    public FileServers(Optional<Path> state) {
        this.temporary = new TemporaryFiles(state);
    }

    @Override
    public LocalServer create(String application, LocalTarget.Directory directory, BooleanSupplier held) {
        return new FileServer(application, directory, temporary, cache, held);
    }
}
