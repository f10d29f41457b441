package io.scrimplb.app.routing.rollout;

import io.scrimplb.membership.ApplicationUsage.VersionState;
import java.util.Map;
import java.util.Optional;

/**
 * The rollout status of an application.
 *
 * @param progress a sentence that explains why the canary's automatic rollout has not advanced; empty if there is no
 *     automatic rollout
 * @param remembered the recorded state of the current version and of earlier versions, keyed by version string. For
 *     example, a stopped version is listed as rolled back if that would still apply when it starts again
 */
public record RolloutStatus(RolloutPlan plan, Optional<String> progress, Map<String, VersionState> remembered) {
    public static final RolloutStatus NONE = new RolloutStatus(RolloutPlan.NONE, Optional.empty(), Map.of());
}
