package io.scrimplb.membership;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A load balancer's response to a {@link DrainRequest}, reporting the traffic still in flight to the backend.
 *
 * @param number the number of the drain request
 * @param inFlight the non-zero counts of requests and sessions, keyed by application name, or by endpoint identity if
 *     the request used one. WebSockets and TCP sessions count until they are closed
 * @param needed the applications of a leaving backend that still receive requests because they have no other endpoint
 * @param unreachable the load balancers that disappeared from the cluster without stopping and may still send requests
 * @param usage the usage of each drained or held application, keyed by name
 */
public record DrainProgress(
        long number,
        @JsonProperty(required = true) Map<String, Integer> inFlight,
        Set<String> needed,
        List<String> unreachable,
        Map<String, ApplicationUsage> usage) {
    public DrainProgress {
        inFlight = Map.copyOf(inFlight);
        needed = Set.copyOf(needed);
        unreachable = List.copyOf(unreachable);
        usage = Map.copyOf(usage);
    }

    public DrainProgress with(List<String> unreachableLoadBalancers) {
        return new DrainProgress(number, inFlight, needed, unreachableLoadBalancers, usage);
    }
}
