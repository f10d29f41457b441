package io.scrimplb.app.routing.local;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.proxy.spec.LocalEndpoint;
import java.util.Optional;

/**
 * A directory or Unix socket that this process serves as an endpoint. It can also report whether the directory or
 * socket is usable. Thread-safe.
 */
public interface ServedEndpoint extends LocalEndpoint {
    /**
     * Checks the directories and sockets that the application needs, and returns any problem found. A hung disk blocks
     * this method indefinitely, so do not call it on a thread that other applications depend on. No other method of this
     * interface blocks.
     */
    Optional<Problem> checkPaths();

    /** Returns whether nothing listens on the application's socket. */
    default boolean hasStopped() {
        return false;
    }

    /**
     * Returns whether the application has been found to be unresponsive. This can be true even if {@code checkPaths()}
     * finds nothing wrong, for example when a socket file exists but nothing listens on it, or when the disk or
     * php-fpm has stopped responding.
     */
    boolean isFailing();

    /** Returns why recent requests have failed. */
    Optional<Problem> problem();

    /** Frees resources. Requests in progress are completed. */
    default void close() {}
}
