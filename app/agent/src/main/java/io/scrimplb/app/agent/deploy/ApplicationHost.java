package io.scrimplb.app.agent.deploy;

import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.app.routing.condition.FleetUsage;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.HoldMode;
import io.scrimplb.proxy.check.CheckResult;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The operations that the deploy and sleep logic needs from the member that announces the applications. Implementations
 * must not block.
 */
public interface ApplicationHost {
    /** Returns the endpoints as originally defined, keyed by application name. */
    Map<String, List<ApplicationDefinition>> defined();

    /** Returns whether the application's endpoints are containers. */
    boolean isInContainers(String application);

    /**
     * Applies an overlay to the application definitions and announces the result. The overlay holds the changes caused
     * by deploying applications or putting them to sleep.
     */
    void use(Overlay overlay);

    /**
     * Returns the endpoint with its actual port and address, whether or not it is currently announced to the load
     * balancers.
     */
    Optional<Application> resolved(ApplicationDefinition endpoint);

    /**
     * Tells the load balancers, for each application, whether to forward new requests or make them wait. See {@link
     * io.scrimplb.app.routing.condition.ConditionReports#hold}.
     */
    void hold(Map<String, HoldMode> modes, Set<String> failedToStart);

    /**
     * Returns the load balancers' reports of an application's waiting and in-flight requests. Only reports made since
     * the last change through {@code hold} are included.
     */
    FleetUsage usage(String application);

    /**
     * Runs one health check against whichever address the endpoint listens on. See {@link
     * io.scrimplb.app.routing.health.ApplicationChecks#checkOnce}.
     */
    CompletableFuture<CheckResult> check(Application endpoint, boolean strict);
}
