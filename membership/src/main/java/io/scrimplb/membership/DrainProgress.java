package io.scrimplb.membership;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A load balancer's response to a backend's {@link DrainRequest}.
 *
 * @param number the sequence number of the request being answered
 * @param inFlight the number of open requests, WebSockets and TCP sessions for each draining application or endpoint.
 *     Zero counts are omitted
 * @param needed the applications whose requests still go to the draining backend, because no other backend can serve
 *     them
 * @param unreachable other load balancers that dropped out of the cluster without notice and may still be sending
 *     requests to the backend
 * @param usage traffic details for each draining or paused application, by name. For a backend that is leaving, also
 *     for each application in {@code inFlight}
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
