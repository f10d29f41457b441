package io.scrimplb.app.routing.local;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.spec.LocalEndpoint;
import java.util.Optional;

/**
 * A directory or Unix socket that this process serves as an endpoint. It can also report whether the directory or
 * socket is usable. Thread-safe.
 */
interface ServedEndpoint extends LocalEndpoint {
    /** Checks the paths that the application needs, and returns any problem found. Blocks while the disk hangs. */
    Optional<Problem> checkPaths();

    /** Returns whether nothing listens on the application's socket. */
    default boolean hasStopped() {
        return false;
    }

    /**
     * Returns whether the application has been found to be unresponsive. This can be true even if {@code checkPaths()}
     * finds nothing wrong, for example when a socket file exists but nothing listens on it.
     */
    boolean isFailing();

    /** Returns why recent requests have failed. */
    Optional<Problem> problem();

    /** Frees resources. Requests in progress are completed. */
    default void close() {}

    /** A directory, whose requests are answered in this process. */
    record Directory(String label, DirectoryServer server) implements ServedEndpoint, Responder {
        @Override
        public void respond(Call call) {
            server.respond(call);
        }

        @Override
        public Optional<Problem> checkPaths() {
            return server.checkPaths();
        }

        @Override
        public boolean isFailing() {
            return server.isFailing();
        }

        @Override
        public Optional<Problem> problem() {
            return server.problem();
        }

        @Override
        public void close() {
            server.close();
        }
    }
}
