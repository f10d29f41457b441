package io.scrimplb.app.routing.local.server;

import io.netty.channel.Channel;
import io.scrimplb.app.model.problem.Problem;
import java.util.Optional;

/**
 * Serves an application that has no port of its own. Methods may block. All methods except {@link #problem} are called
 * on the same event loop.
 */
public interface LocalServer {

    /** Takes over a connection from a load balancer. Reading from the connection has not started yet. */
    void serve(Channel connection);

    /**
     * Checks the directories and sockets that the application needs, and returns any problem found. Called
     * periodically.
     */
    Optional<Problem> checkPaths();

    /**
     * Returns whether the application has stopped. If so, its port refuses connections, just like the port of a stopped
     * TCP application.
     */
    default boolean hasStopped() {
        return false;
    }

    /**
     * Returns whether a program that the application depends on, such as php-fpm, is not responding. This can happen
     * even if {@code checkPaths} finds nothing wrong.
     */
    default boolean isFailing() {
        return hasStopped();
    }

    /** Returns why the latest connection to the application failed. May be called from any thread. */
    Optional<Problem> problem();
}
