package io.scrimplb.membership;

import java.util.Map;
import java.util.Set;

/**
 * Asks the load balancers to steer new requests away from a backend's applications. The load balancers reply with the
 * number of requests still in flight.
 *
 * @param number a positive sequence number that increases with each drain request
 * @param leaving whether the backend process is about to leave the cluster. Its applications may keep running, so they
 *     remain usable as a last resort; see {@link Announcement#leaving()}
 * @param applications the applications that are about to stop and must get no new requests at all
 * @param holds the applications being deployed or put to sleep, keyed by name
 */
public record DrainRequest(long number, boolean leaving, Set<String> applications, Map<String, HoldMode> holds) {
    public DrainRequest {
        applications = Set.copyOf(applications);
        holds = Map.copyOf(holds);
    }
}
