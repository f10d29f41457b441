package io.scrimplb.app.agent.deploy;

import io.scrimplb.proxy.spec.QueueSpec;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * What a person wants deployed.
 *
 * @param target where the application moves, as {@link io.scrimplb.app.core.config.ApplicationTarget#parse} returns it; empty if a command
 *     restarts it
 * @param version of the application at the target; empty to keep the present one
 * @param canary percent of the clients for the target; empty for all
 * @param timeout for the application to become healthy, and for the command
 * @param drainTimeout for the requests in flight
 * @param awaitsStreams whether that wait includes WebSockets and other streams to the old target
 */
public record DeployRequest(
        Optional<String> target,
        Optional<String> version,
        OptionalInt canary,
        Duration timeout,
        Duration drainTimeout,
        boolean awaitsStreams) {
    /** As long as requests can be held. */
    public static final Duration TIMEOUT = QueueSpec.MAX_HOLD;

    public static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(30);
}
