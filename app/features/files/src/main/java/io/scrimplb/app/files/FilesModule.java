package io.scrimplb.app.files;

import io.scrimplb.app.files.catalogue.FilesProblem;
import io.scrimplb.app.files.server.FileServers;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.roles.balancer.FeatureModule;
import io.scrimplb.app.routing.local.DirectoryServers;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Serves static files and PHP scripts. */
public final class FilesModule implements FeatureModule, DirectoryServers.Provider {
    @Override
    public DirectoryServers open(Optional<Path> state) {
        return new FileServers(state);
    }

    @Override
    public List<ProblemCode> problemCodes() {
        return List.of(FilesProblem.values());
    }
}
