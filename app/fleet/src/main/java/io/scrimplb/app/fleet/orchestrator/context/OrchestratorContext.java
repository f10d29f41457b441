package io.scrimplb.app.fleet.orchestrator.context;

import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.routing.condition.MemberConditions;
import io.scrimplb.app.routing.status.AdminStatus;
import io.scrimplb.app.routing.status.ClusterEvent;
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
 * What the orchestrator uses of the load balancer in which it runs. All of it is thread-safe.
 *
 * @param cluster for its view, which has the backends too. Not called before the start
 * @param leaveOutOfDns takes the id of a load balancer, and for how long
 * @param divideChecks see {@link io.scrimplb.app.routing.health.SharedHealthChecks#follow}
 */
public record OrchestratorContext(
        Peers peers,
        Roster roster,
        Supplier<Membership> cluster,
        Supplier<AdminStatus> status,
        MemberConditions conditions,
        BiConsumer<String, Duration> leaveOutOfDns,
        BiConsumer<Set<String>, Set<String>> divideChecks,
        Consumer<ClusterEvent> events,
        Credentials credentials) {

    /** How new machines get into the cluster. */
    @FunctionalInterface
    public interface Credentials {
        /**
         * An invitation for a load balancer, or a join token for a backend; empty in a cluster without a secret. Blocks for some seconds.
         *
         * @param ttl how long it can be used
         */
        Optional<String> issue(String machine, Role role, Claims claims, Duration ttl);
    }
}
