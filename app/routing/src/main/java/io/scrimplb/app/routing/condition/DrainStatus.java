package io.scrimplb.app.routing.condition;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The progress of moving traffic away from a backend, as reported by the load balancers.
 *
 * @param applications the applications being drained
 * @param inFlight the number of open requests and sessions per application, summed over all load balancers; zero counts
 *     are omitted
 * @param needed the applications whose requests still go to this backend, because they have no other endpoint
 * @param loadBalancers the connected load balancers
 * @param unanswered the load balancers that have not reported yet
 * @param unreachable the load balancers that have dropped out of the cluster but may still send requests
 * @param streams how many of the requests and sessions in {@code inFlight} are long-lived, such as WebSockets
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

    /** Returns whether all that is in flight belongs to applications that have no other endpoint. */
    public boolean hasOnlyNeededInFlight() {
        return needed.containsAll(inFlight.keySet());
    }

    /** Returns whether all that is in flight are streams of applications that have no other endpoint. */
    public boolean hasOnlyStreamsThatCannotMove() {
        return inFlight.entrySet().stream()
                .allMatch(open ->
                        needed.contains(open.getKey()) && open.getValue() <= streams.getOrDefault(open.getKey(), 0));
    }
}
