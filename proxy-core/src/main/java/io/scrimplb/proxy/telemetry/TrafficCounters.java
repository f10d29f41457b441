package io.scrimplb.proxy.telemetry;

import java.util.Collection;
import java.util.function.Predicate;

/**
 * All counters of the proxy. Any thread may read them at any time. An application keeps its counters as long as it exists, and then
 * disappears from the collections.
 */
public interface TrafficCounters {
    /** One for each application at each listener, and one for each listener's requests without a route. */
    Collection<RequestCounters> requests();

    Collection<EndpointCounters> endpoints();

    /** Those of some applications. */
    default Collection<EndpointCounters> endpoints(Predicate<String> applications) {
        return endpoints().stream()
                .filter(counters -> applications.test(counters.application()))
                .toList();
    }

    /** One for each application, and {@link RequestCounters#NO_APPLICATION} for errors that concern no application. */
    Collection<ApplicationCounters> applications();

    Collection<ListenerCounters> listeners();

    /** One for each application. */
    Collection<UpstreamCondition> conditions();

    /** Number of current routes. */
    int routes();

    /** How often the routing table was replaced since the start. */
    long swaps();
}
