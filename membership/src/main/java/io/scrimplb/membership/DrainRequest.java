package io.scrimplb.membership;

import java.util.Map;
import java.util.Set;

/**
 * A backend asks the load balancers to send its applications no new requests, and to answer how many are in flight.
 *
 * @param number greater than that of earlier requests of this backend; at least 1
 * @param leaving whether the backend is about to leave the cluster, as in {@link Announcement#leaving()}. Its
 *     applications may continue without it, so they still get requests if there is no other endpoint
 * @param applications names of applications that get no new requests in any case, because they are about to be stopped
 * @param holds the applications that it deploys or lets sleep, by name
 */
public record DrainRequest(long number, boolean leaving, Set<String> applications, Map<String, HoldMode> holds) {
    public DrainRequest {
        applications = Set.copyOf(applications);
        holds = Map.copyOf(holds);
    }
}
