package io.scrimplb.membership;

import java.util.Map;
import java.util.Set;

/**
 * A backend's request that load balancers stop sending new requests to its applications and report how many are in
 * flight.
 *
 * @param number a sequence number, at least 1 and higher than in the backend's earlier requests
 * @param leaving whether the backend is about to leave the cluster; see {@link Announcement#leaving()}. Its
 *     applications may keep running, so they still receive requests if there is no other endpoint
 * @param applications the applications that must not receive any new requests because they are about to stop
 * @param holds the applications being deployed or put to sleep, keyed by name
 */
public record DrainRequest(long number, boolean leaving, Set<String> applications, Map<String, HoldMode> holds) {
    public DrainRequest {
        applications = Set.copyOf(applications);
        holds = Map.copyOf(holds);
    }
}
