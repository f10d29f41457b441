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

/** What deploys and sleep need from the member that announces the applications. No method may block. */
public interface ApplicationHost {
    /** The endpoints of each application as its definition has them, by name. */
    Map<String, List<ApplicationDefinition>> defined();

    /** Whether the endpoints of an application are containers. */
    boolean isInContainers(String application);

    /** Changes what is announced. */
    void use(Overlay overlay);

    /** An endpoint of the overlay with its port and address, whether it is announced or hidden. */
    Optional<Application> resolved(ApplicationDefinition endpoint);

    /** As {@link io.scrimplb.app.routing.condition.ConditionReports#hold}. */
    void hold(Map<String, HoldMode> modes, Set<String> failedToStart);

    /** What the load balancers have answered since the last change of the holds. */
    FleetUsage usage(String application);

    /** As {@link io.scrimplb.app.routing.health.ApplicationChecks#checkOnce}, wherever the endpoint listens. */
    CompletableFuture<CheckResult> check(Application endpoint, boolean strict);
}
