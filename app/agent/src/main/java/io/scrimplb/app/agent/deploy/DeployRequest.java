package io.scrimplb.app.agent.deploy;

import io.scrimplb.proxy.spec.QueueSpec;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The parameters of a deploy.
 *
 * @param target the new target, as returned by {@link io.scrimplb.app.core.config.ApplicationTarget#parse}; empty if a
 *     command restarts the application
 * @param version the version at the new target; empty to keep the current version
 * @param canary the percentage of clients to send to the target; empty for all clients
 * @param timeout the time allowed for the command, and again for the application to become healthy
 * @param drainTimeout how long to wait for requests in flight
 * @param awaitsStreams whether that wait includes WebSockets and other streams to the old target
 */
public record DeployRequest(
        Optional<String> target,
        Optional<String> version,
        OptionalInt canary,
        Duration timeout,
        Duration drainTimeout,
        boolean awaitsStreams) {
    /**
     * The default deploy timeout. It equals the longest time for which a load balancer lets requests wait while an
     * application restarts.
     */
    public static final Duration TIMEOUT = QueueSpec.MAX_HOLD;

    public static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(30);
}
