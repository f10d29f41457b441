package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import java.util.List;
import java.util.Optional;

/**
 * What a load balancer tells the others about the versions of an application.
 *
 * @param serving the versions that get its requests
 * @param reach how these do there
 * @param evidence what its own requests have shown since the state last changed; empty if no canary is judged
 */
public record RolloutMessage(
        String application,
        RolloutState state,
        List<ApplicationVersion> serving,
        Reach reach,
        Optional<Evidence> evidence) {
    public RolloutMessage {
        serving = List.copyOf(serving);
    }

    /** Only what outlasts a restart. */
    public RolloutMessage(String application, RolloutState state) {
        this(application, state, List.of(), Reach.UNKNOWN, Optional.empty());
    }

    /** What a load balancer knows about its serving versions. */
    public enum Reach {
        /** They have answered one of its requests lately. */
        ANSWERING,
        /** None of their endpoints can serve it. This asks the other load balancers to try them. */
        STOPPED,
        UNKNOWN
    }

    /**
     * The requests of the current version and of the canary.
     *
     * @param fit whether the canary's endpoints are fit for requests now
     */
    public record Evidence(ApplicationVersion version, VersionSample current, VersionSample canary, boolean fit) {}
}
