package io.scrimplb.app.routing.rollout;

import io.scrimplb.membership.ApplicationUsage.VersionState;
import java.util.Map;
import java.util.Optional;

/**
 * The rollout status of an application.
 *
 * @param progress a sentence that explains why the canary's automatic rollout has not advanced; empty if there is no
 *     automatic rollout
 * @param remembered what is recorded about each version, such as that it was rolled back, by version string. Stopped
 *     versions are included, because the record applies again if they restart
 */
public record RolloutStatus(RolloutPlan plan, Optional<String> progress, Map<String, VersionState> remembered) {
    public static final RolloutStatus NONE = new RolloutStatus(RolloutPlan.NONE, Optional.empty(), Map.of());
}
