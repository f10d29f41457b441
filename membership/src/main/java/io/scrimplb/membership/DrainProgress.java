package io.scrimplb.membership;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A load balancer's answer to a {@link DrainRequest}: what it still has in flight there.
 *
 * @param number of the request
 * @param inFlight requests and sessions by name of the application, only those above 0. An endpoint that the request
 *     names by its identity is counted under that. A WebSocket or a TCP session
 *     counts until it is closed
 * @param needed names of applications of a leaving backend that still get requests, because there is no other endpoint
 * @param unreachable names of load balancers that have vanished from the cluster without stopping. They may still send requests
 * @param usage for each application that the request drains or holds, by name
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
