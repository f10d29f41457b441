package io.scrimplb.app.routing.rollout;

import io.scrimplb.membership.ApplicationUsage.VersionState;
import java.util.Map;
import java.util.Optional;

/**
 * The versions of an application as the status shows them.
 *
 * @param progress why an automatic roll-out does not move yet, as a sentence about the canary; empty if there is none
 * @param remembered the current version, and those that would not start afresh if they were announced again; by their texts
 */
public record RolloutStatus(RolloutPlan plan, Optional<String> progress, Map<String, VersionState> remembered) {
    public static final RolloutStatus NONE = new RolloutStatus(RolloutPlan.NONE, Optional.empty(), Map.of());
}
