package io.scrimplb.app.routing.local.server;

import io.netty.channel.Channel;
import io.scrimplb.app.core.process.Problem;
import java.util.Optional;

/** Serves the connections of one application that has no port of its own. Used on one event loop that may block, except for {@link #problem}. */
public interface LocalServer {

    /** Takes a connection of a load balancer, from which nothing is being read yet. */
    void serve(Channel connection);

    /** What is wrong with the directories and sockets that it needs, and what to do. Called regularly. */
    Optional<Problem> checkPaths();

    /** Whether the application has stopped. Its port then refuses connections, so that load balancers see what they would with TCP. */
    default boolean hasStopped() {
        return false;
    }

    /** Whether a program that the application needs does not answer, although the paths may be right. */
    default boolean isFailing() {
        return hasStopped();
    }

    /** Why the last connection to the application has failed. Any thread. */
    Optional<Problem> problem();
}
