package io.scrimplb.app.fleet.orchestrator.context;

import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.routing.condition.MemberConditions;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.Role;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Gives the orchestrator access to the rest of the load balancer. All components are thread-safe.
 *
 * @param cluster supplies the cluster membership; called only once the load balancer has started
 * @param leaveOutOfDns temporarily removes a load balancer from DNS, given its ID and a duration
 */
public record OrchestratorContext(
        Peers peers,
        Roster roster,
        Supplier<Membership> cluster,
        Supplier<Status> status,
        MemberConditions conditions,
        BiConsumer<String, Duration> leaveOutOfDns,
        CheckDivider checks,
        Consumer<ClusterEvent> events,
        Credentials credentials) {
    /** Redistributes the work of health checking; see {@link io.scrimplb.app.routing.health.SharedHealthChecks#follow}. */
    public interface CheckDivider {
        void divide(Set<String> orchestratorIds, Set<String> activeIds);
    }

    /** Issues the credentials with which new machines join the cluster. */
    @FunctionalInterface
    public interface Credentials {
        /**
         * Issues an invitation for a load balancer or a join token for a backend. Returns empty if the cluster has no
         * secret. May block for several seconds.
         *
         * @param ttl how long the credential is valid
         */
        Optional<String> issue(String machine, Role role, Claims claims, Duration ttl);
    }
}
