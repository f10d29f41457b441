package io.scrimplb.app.routing.rollout;

import io.scrimplb.membership.ApplicationUsage.VersionState;
import java.util.Map;
import java.util.Optional;

/**
 * The rollout status of an application.
 *
 * @param progress a sentence that explains what the automatic rollout is waiting for; empty if there is no automatic
 *     rollout
 * @param remembered the saved state of each version, such as "rolled back". This includes versions that are no longer
 *     running, since the state would apply again if they were restarted
 */
public record RolloutStatus(RolloutPlan plan, Optional<String> progress, Map<String, VersionState> remembered) {
    public static final RolloutStatus NONE = new RolloutStatus(RolloutPlan.NONE, Optional.empty(), Map.of());
}
