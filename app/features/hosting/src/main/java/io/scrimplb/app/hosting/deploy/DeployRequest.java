package io.scrimplb.app.hosting.deploy;

import io.scrimplb.proxy.spec.QueueSpec;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The parameters of a deploy. A deploy either switches an application to a new target, such as another port, or
 * restarts it in place by running a command.
 *
 * @param target the new target, as returned by {@link io.scrimplb.app.platform.config.application.ApplicationTarget#parse}; empty for a
 *     restart
 * @param version the new version; empty to keep the current version
 * @param canary the percentage of clients to send to the new target; empty for all clients
 * @param timeout the time limit for the application to become healthy. The same limit applies separately to the restart
 *     command
 * @param drainTimeout how long to wait for requests in flight
 * @param awaitsStreams whether to also wait for the old target's streams, such as WebSockets
 */
public record DeployRequest(
        Optional<String> target,
        Optional<String> version,
        OptionalInt canary,
        Duration timeout,
        Duration drainTimeout,
        boolean awaitsStreams) {
    /** The default deploy timeout. It equals the longest time that a request may wait for an application to restart. */
    public static final Duration TIMEOUT = QueueSpec.MAX_HOLD;

    public static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(30);

    static final DeployRequest DEFAULT =
            new DeployRequest(Optional.empty(), Optional.empty(), OptionalInt.empty(), TIMEOUT, DRAIN_TIMEOUT, false);
}
