package io.scrimplb.app.core.cli;

import io.scrimplb.app.core.config.LoadedConfig;

/**
 * Runs what a command starts. Each method returns when the process should end, with one of {@link ExitCode}. An error
 * that the user can fix is a {@link CommandFailure}; all other exceptions are bugs.
 */
public interface RoleRunner {
    /** Starts to load classes that the next call needs, while the configuration is read. Returns at once. */
    default void prepare() {}

    /**
     * Runs a load balancer until its last request has ended after a signal.
     *
     * @param replaces whether it takes the place of the running one, if there is one
     */
    int runLoadBalancer(LoadedConfig config, boolean replaces) throws Exception;

    /** Runs a backend until it has left the cluster after a signal. */
    int runBackend(LoadedConfig config) throws Exception;

    /** Runs a load balancer and two backends on loopback addresses. */
    int runDemo() throws Exception;
}
