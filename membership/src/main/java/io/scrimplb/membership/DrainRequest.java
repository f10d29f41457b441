package io.scrimplb.membership;

import java.util.Map;
import java.util.Set;

/**
 * Asks the load balancers to steer new requests away from a backend's applications. The reply gives the number of
 * requests still in flight.
 *
 * @param number a positive, increasing sequence number
 * @param leaving whether the backend is about to leave the cluster. Its applications remain usable as a last resort
 * @param applications the applications that are stopping and must get no new requests
 * @param holds the applications being deployed or put to sleep, by name
 */
public record DrainRequest(long number, boolean leaving, Set<String> applications, Map<String, HoldMode> holds) {
    public DrainRequest {
        applications = Set.copyOf(applications);
        holds = Map.copyOf(holds);
    }
}
