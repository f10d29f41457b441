package io.scrimplb.app.routing.condition;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The drain progress of a backend's applications.
 *
 * @param applications names of the draining applications
 * @param inFlight the number of requests and sessions per application, summed over all load balancers; zero counts are
 *     omitted
 * @param needed names of a leaving backend's applications that still get requests because they have no other endpoint
 * @param loadBalancers names of the connected load balancers
 * @param unanswered names of the load balancers that have not responded yet
 * @param unreachable names of the load balancers that have dropped out of the cluster and may still send requests
 * @param streams how many of the {@code inFlight} requests are long-lived, such as WebSockets
 */
public record DrainStatus(
        Set<String> applications,
        Map<String, Integer> inFlight,
        Set<String> needed,
        List<String> loadBalancers,
        List<String> unanswered,
        List<String> unreachable,
        Map<String, Integer> streams) {
    public DrainStatus {
        applications = Set.copyOf(applications);
        inFlight = Map.copyOf(inFlight);
        needed = Set.copyOf(needed);
        loadBalancers = List.copyOf(loadBalancers);
        unanswered = List.copyOf(unanswered);
        unreachable = List.copyOf(unreachable);
        streams = Map.copyOf(streams);
    }
}
