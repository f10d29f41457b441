package io.scrimplb.app.routing.local;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.proxy.filter.Responder;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Answers the requests of an application that consists of a directory. Thread-safe. */
public interface DirectoryServer extends Responder, AutoCloseable {
    /**
     * Checks the directories and sockets that the application needs, and returns any problem found. A hung disk blocks
     * this method indefinitely, so do not call it on a thread that other applications depend on.
     */
    Optional<Problem> checkPaths();

    /** Searches the directory for mistakes that {@code scrimp doctor} reports. Blocks for up to about {@code limit}. */
    default List<Problem> examine(Duration limit) {
        return List.of();
    }

    /**
     * Returns whether the disk or php-fpm has stopped responding. Use this in addition to {@link #checkPaths}, which
     * checks only the paths. Does not block.
     */
    boolean isFailing();

    /** Returns why recent requests have failed. Does not block. */
    Optional<Problem> problem();

    /** Frees cached data. Requests in progress are completed. Does not block. */
    @Override
    void close();
}
