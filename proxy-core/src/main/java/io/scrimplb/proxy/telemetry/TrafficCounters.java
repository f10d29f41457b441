package io.scrimplb.proxy.telemetry;

import java.util.Collection;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Gives access to all counters of the proxy. Any thread may read them at any time. An application's counters survive
 * configuration changes, and disappear when the application is removed.
 */
public interface TrafficCounters {
    /** Returns the counters for each pair of application and listener, and for each listener's unrouted requests. */
    Collection<RequestCounters> requests();

    default Collection<EndpointCounters> endpoints() {
        return endpoints(application -> true);
    }

    /** Returns the endpoint counters of the selected applications. */
    Collection<EndpointCounters> endpoints(Predicate<String> applications);

    /**
     * Returns each application's counters, plus an entry named {@link RequestCounters#NO_APPLICATION} for errors that
     * have no application.
     */
    Collection<ApplicationCounters> applications();

    Collection<ListenerCounters> listeners();

    /** Returns each application's current queue length and the state of its endpoints. */
    Collection<UpstreamCondition> conditions();

    /**
     * Returns the estimates of the policy {@code drf}, keyed by {@link EndpointCounters#backend}. Empty if the application
     * has another policy. Endpoints without a size or a recent report are omitted.
     */
    default Map<String, ResourceUse> resourceUse(String application) {
        return Map.of();
    }

    /** Returns what the cache holds for each application that has it turned on. This visits every stored object. */
    default Map<String, CacheUsage> cacheUsage() {
        return Map.of();
    }

    /** Number of current routes. */
    int routes();

    /** How often the routing table was replaced since the start. */
    long swaps();
}
