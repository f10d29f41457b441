package io.scrimplb.app.routing.rollout;

import com.fasterxml.jackson.databind.EnumNamingStrategies.UpperSnakeCaseStrategy;
import com.fasterxml.jackson.databind.annotation.EnumNaming;
import io.scrimplb.app.model.application.ApplicationVersion;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A load balancer's report to its peers about an application's rollout.
 *
 * @param serving the versions to which the sender forwards requests
 * @param reach whether the sender can reach those versions
 * @param evidence the sender's canary measurements since the last state change, or empty if no canary is being
 *     evaluated
 * @param knownFor how far back the sender's knowledge of the application goes, including what it learned from peers.
 *     This helps decide whom to believe when load balancers disagree
 * @param sources what each source last defined. It is only saved, and is empty in a message to a peer
 */
public record RolloutMessage(
        String application,
        RolloutState state,
        List<ApplicationVersion> serving,
        Reach reach,
        Optional<Evidence> evidence,
        Duration knownFor,
        List<SourceVersions> sources) {
    /**
     * A practically infinite {@code knownFor}, used for state restored from storage. The real value is unknown, because
     * a monotonic clock cannot measure time across restarts.
     */
    public static final Duration ALWAYS = Duration.ofDays(36_500);

    public RolloutMessage {
        serving = List.copyOf(serving);
        sources = List.copyOf(sources);
    }

    /** Creates a message that contains only the persistent state. */
    public RolloutMessage(String application, RolloutState state, List<SourceVersions> sources) {
        this(application, state, List.of(), Reach.UNKNOWN, Optional.empty(), ALWAYS, sources);
    }

    /** Whether an application's active versions respond to a particular load balancer. */
    @EnumNaming(UpperSnakeCaseStrategy.class)
    public enum Reach {
        /** The application has recently responded to a request. */
        ANSWERING,
        /**
         * Every endpoint that should be serving requests appears to be down. On receiving this value, other load
         * balancers probe the endpoints to confirm the outage.
         */
        STOPPED,
        UNKNOWN
    }

    /**
     * The measurements for the current version and the canary.
     *
     * @param fit whether all of the canary's endpoints are currently healthy
     */
    public record Evidence(ApplicationVersion version, VersionSample current, VersionSample canary, boolean fit) {}
}
