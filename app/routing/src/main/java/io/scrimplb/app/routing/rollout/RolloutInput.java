package io.scrimplb.app.routing.rollout;

import java.time.Instant;
import java.util.Map;

/**
 * Everything that the routing planner needs to know about rollouts. Immutable.
 *
 * @param snapshots the rollouts by application name
 * @param awaitingPeers whether this load balancer is still waiting to hear which versions its peers use
 * @param settled whether all backends in the cluster have announced their applications
 */
public record RolloutInput(
        Map<String, RolloutSnapshot> snapshots, boolean awaitingPeers, boolean settled, Instant now) {
    public RolloutSnapshot of(String application) {
        return snapshots.getOrDefault(application, RolloutSnapshot.NONE);
    }
}
