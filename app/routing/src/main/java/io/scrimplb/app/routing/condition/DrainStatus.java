package io.scrimplb.app.routing.condition;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * How far the applications of a backend have drained.
 *
 * @param applications names of those that drain
 * @param inFlight requests and sessions of all load balancers by application, only those above 0
 * @param needed names of applications of a leaving backend that still get requests, because there is no other endpoint
 * @param loadBalancers names of the connected load balancers
 * @param unanswered names of those that have not answered yet
 * @param unreachable names of load balancers that have vanished from the cluster, and may still send requests
 * @param streams those of {@code inFlight} that last, such as WebSockets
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
