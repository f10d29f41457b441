package io.scrimplb.app.platform.cli;

import io.scrimplb.app.platform.config.load.LoadedConfig;

/**
 * Runs a load balancer, a backend or the demo on behalf of a command. Each run method blocks until the process should
 * exit and returns an {@link ExitCode}. Errors that the user can fix are thrown as {@link CommandFailure}; any other
 * exception is a bug.
 */
public interface RoleRunner {
    /** Prepares the process for a role. Call it before the configuration is read. */
    default void prepare() {}

    /**
     * Runs a load balancer until it receives a signal and has finished its last request.
     *
     * @param replaces whether to take over from the running load balancer, if there is one
     */
    int runLoadBalancer(LoadedConfig config, boolean replaces) throws Exception;

    /** Runs a backend until it receives a signal and has left the cluster. */
    int runBackend(LoadedConfig config) throws Exception;

    /** Runs a load balancer and two backends on loopback addresses. */
    int runDemo() throws Exception;
}
