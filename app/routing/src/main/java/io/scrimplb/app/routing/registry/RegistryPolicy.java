package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.SharedConfig;
import io.scrimplb.app.core.process.Difference;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.proxy.spec.IdentitySpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Everything that the operator decides about the registry.
 *
 * @param forbiddenEndpoints addresses that members must not announce, such as the admin address of this load balancer; a
 *     wildcard stands for every address of this host
 * @param shared what operators decided about endpoints, members and maintenance. Its settings count only if {@link
 *     ClaimPolicy#defaults} contain them
 */
public record RegistryPolicy(
        ClaimPolicy claims,
        Retention retention,
        Forwarding forwarding,
        Set<InetSocketAddress> forbiddenEndpoints,
        SharedConfig shared) {
    public RegistryPolicy {
        forbiddenEndpoints = Set.copyOf(forbiddenEndpoints);
    }

    /** A policy to which operators added nothing. */
    public RegistryPolicy(
            ClaimPolicy claims, Retention retention, Forwarding forwarding, Set<InetSocketAddress> forbiddenEndpoints) {
        this(claims, retention, forwarding, forbiddenEndpoints, SharedConfig.EMPTY);
    }

    /** The applications that may get other offers with the other policy, if the same is announced. Empty if that may be any. */
    Optional<Set<String>> judgesOtherwise(RegistryPolicy other) {
        return claims.equals(other.claims.with(claims.defaults()))
                        && forbiddenEndpoints.equals(other.forbiddenEndpoints)
                ? claims.defaults().differences(other.claims.defaults())
                : Optional.empty();
    }

    /** Returns the applications whose upstreams may differ under the other policy, or empty if all of them may. */
    Optional<Set<String>> differences(RegistryPolicy other) {
        Optional<Set<String>> judged = judgesOtherwise(other);
        if (judged.isEmpty() || !forwarding.equals(other.forwarding)) {
            return Optional.empty();
        }
        Set<String> names = Difference.keys(shared.applications(), other.shared.applications());
        names.addAll(judged.get());
        return Optional.of(names);
    }

    /**
     * How long applications and backends are kept after they left.
     *
     * @param rememberFor how long an application without endpoints keeps its routes and answers 503 instead of 404, and how
     *     long an unreachable away backend is kept
     * @param away how long the endpoints of a vanished backend may serve while they are reachable and nobody else offers the
     *     application
     * @param restart the same for a backend that said goodbye; long enough for a restart
     */
    public record Retention(Duration rememberFor, Duration away, Duration restart) {
        /** 10 minutes, a day and a minute. */
        public static Retention defaults() {
            return new Retention(Duration.ofMinutes(10), Duration.ofDays(1), Duration.ofMinutes(1));
        }

        /** Returns how long a backend is kept after it has left the cluster. */
        Duration afterLeaving(boolean saidGoodbye) {
            return saidGoodbye ? restart : away;
        }
    }

    /**
     * Settings for the traffic of all applications.
     *
     * @param listenAddress address of all listeners, such as {@code 0.0.0.0}
     * @param trustedProxies networks in CIDR form whose forwarding headers are believed
     * @param identityProxies networks in CIDR form whose identity headers are believed
     * @param tenantMaximum limit for the timeouts that tenants set for their applications
     * @param nameServer where the load balancer answers DNS queries, by UDP and TCP
     */
    public record Forwarding(
            InetAddress listenAddress,
            LimitSpec limits,
            TimeoutSpec timeouts,
            List<String> trustedProxies,
            List<String> identityProxies,
            Duration tenantMaximum,
            List<LoginConfig> logins,
            Optional<InetSocketAddress> nameServer) {
        public Forwarding {
            trustedProxies = List.copyOf(trustedProxies);
            identityProxies = List.copyOf(identityProxies);
            logins = List.copyOf(logins);
        }

        /** The identity headers of all logins, and the proxies that may send identity headers. */
        IdentitySpec identity() {
            return new IdentitySpec(
                    logins.stream()
                            .flatMap(login -> login.identityHeaders().stream())
                            .distinct()
                            .toList(),
                    identityProxies);
        }

        /** Tenants can only shorten timeouts. */
        public Forwarding(
                InetAddress listenAddress, LimitSpec limits, TimeoutSpec timeouts, List<String> trustedProxies) {
            this(
                    listenAddress,
                    limits,
                    timeouts,
                    trustedProxies,
                    List.of(),
                    Duration.ZERO,
                    List.of(),
                    Optional.empty());
        }
    }
}
