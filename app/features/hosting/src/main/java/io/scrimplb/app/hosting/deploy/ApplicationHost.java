package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.hosting.containers.LabelledContainers;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.SleepConfig;
import io.scrimplb.app.routing.condition.FleetUsage;
import io.scrimplb.membership.HoldMode;
import io.scrimplb.proxy.check.CheckResult;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The operations needed to deploy applications and put them to sleep. They are provided by the backend or load balancer
 * that hosts the applications. Implementations must not block.
 */
public interface ApplicationHost {
    /**
     * Returns the endpoints of each application, keyed by application name, as the user defined them. Changes made by
     * deploys are not included.
     */
    Map<String, List<Application>> defined();

    /** Returns where the application is defined, with one entry for each kind of source that has it. */
    List<String> sourcesOf(String application);

    /** Returns the containers that are the application's endpoints, if it has any. */
    Optional<Service> containers(String application);

    /** Returns the containers whose labels define the application, or empty if it has another source. */
    Optional<LabelledContainers> labelled(String application);

    /** Returns the service that puts the application to sleep, or empty if its definition has just been removed. */
    Optional<Service> service(String application, SleepConfig sleep);

    /** Announces the applications with the overrides in {@code overlay}, such as a new port set by a deploy. */
    void use(Overlay overlay);

    /**
     * Resolves an endpoint's definition to the port and address at which it can be reached. This also works for an
     * endpoint that is not currently announced to the load balancers.
     */
    Optional<Application> resolved(Application endpoint);

    /**
     * Tells the load balancers, for each application, whether to forward new requests or make them wait. See {@link
     * io.scrimplb.app.routing.condition.ConditionReports#hold}.
     */
    void hold(Map<String, HoldMode> modes, Set<String> failedToStart);

    /**
     * Returns how many of the application's requests are queued or running on each load balancer. Only reports received
     * since the last change made through {@code hold()} are included.
     */
    FleetUsage usage(String application);

    /** Returns a reminder if {@code scrimp drain} has taken the application out of service. */
    Optional<String> drainReminder(String application);

    /**
     * Runs one health check against the endpoint. For the meaning of {@code strict}, see {@link
     * io.scrimplb.app.routing.health.ApplicationChecks#checkOnce}.
     */
    CompletableFuture<CheckResult> check(Application endpoint, boolean strict);
}
