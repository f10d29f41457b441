package io.scrimplb.app.files;

import io.scrimplb.app.files.server.FileCache;
import io.scrimplb.app.files.server.FileServer;
import io.scrimplb.app.files.server.TemporaryFiles;
import io.scrimplb.app.routing.balancer.FeatureModule;
import io.scrimplb.app.routing.local.server.DirectoryServers;
import java.nio.file.Path;
import java.util.Optional;

/** Static files and PHP. */
public final class FilesModule implements FeatureModule, DirectoryServers.Provider {
    @Override
    public DirectoryServers open(Optional<Path> state) {
        var temporary = new TemporaryFiles(state);
        var cache = new FileCache();
        return (application, directory, held) -> new FileServer(application, directory, temporary, cache, held);
    }
}
