package io.scrimplb.app.routing.local;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.proxy.http.LocalReply;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** A factory for servers that serve an application from a directory. Implemented by the {@code files} module. */
@FunctionalInterface
public interface DirectoryServers {
    /**
     * The fallback for a build without the {@code files} module. It makes every directory application unavailable and
     * reports a problem that explains why.
     */
    DirectoryServers NONE = (application, directory, held) -> new DirectoryServer() {
        @Override
        public void respond(Call call) {
            call.reply(LocalReply.NO_ENDPOINT);
        }

        @Override
        public boolean isFailing() {
            return true;
        }

        @Override
        public String label() {
            return directory.label();
        }

        @Override
        public Optional<Problem> checkPaths() {
            return Optional.of(RoutingProblem.DIRECTORIES_UNSUPPORTED.of(arg("directory", directory.dir())));
        }

        @Override
        public Optional<Problem> problem() {
            return Optional.empty();
        }
    };

    /**
     * Creates the server for one application. Does not touch the disk.
     *
     * @param held returns true while the application is deliberately stopped or is still starting
     */
    DirectoryServer create(String application, LocalTarget.Directory directory, BooleanSupplier held);

    /**
     * Sets up the resources shared by all directories of a process. Called when the first directory or socket is
     * served.
     */
    @FunctionalInterface
    interface Provider {
        /** @param state the directory for temporary files; empty to use the system's temporary directory */
        DirectoryServers open(Optional<Path> state);
    }
}
