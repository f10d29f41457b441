package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.SharedConfig;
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
 * All operator settings that affect the registry.
 *
 * @param claims the rules for claiming routes, and also the operator's application settings; see {@link
 *     ClaimPolicy#defaults}
 * @param forbiddenEndpoints addresses that members must not announce, such as this load balancer's admin address. A
 *     wildcard matches every address of this host
 * @param shared the operators' overrides for endpoints, members and maintenance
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

    /** Returns the policy with other documents, and the application settings that follow from them. */
    public RegistryPolicy with(SharedConfig documents, ApplicationDefaults defaults) {
        var rules = new ClaimPolicy(
                claims.allowedListenPorts(),
                claims.allowedDomains(),
                claims.defaultListenPort(),
                defaults,
                claims.tls(),
                claims.consoleDomain());
        return new RegistryPolicy(rules, retention, forwarding, forbiddenEndpoints, documents);
    }

    /**
     * How long to remember backends that have left the cluster. Their applications may still be running and able to
     * serve requests.
     *
     * @param rememberFor how long to keep unreachable backends and applications without endpoints. Meanwhile, clients
     *     get 503 instead of 404
     * @param away how long to keep using reachable endpoints after their backend leaves unexpectedly
     * @param restart how long to wait for a backend to return after a clean shutdown
     */
    public record Retention(Duration rememberFor, Duration away, Duration restart) {
        public static Retention defaults() {
            return new Retention(Duration.ofMinutes(10), Duration.ofDays(1), Duration.ofMinutes(1));
        }

        /**
         * Returns how long the load balancer keeps a backend's endpoints after the backend has left the cluster.
         *
         * @param announcedShutdown whether the backend announced its shutdown, as opposed to disappearing
         */
        public Duration afterLeaving(boolean announcedShutdown) {
            return announcedShutdown ? restart : away;
        }
    }

    /**
     * Traffic settings that apply to all applications.
     *
     * @param listenAddresses the addresses of all listeners, such as {@code 0.0.0.0}; never empty
     * @param trustedProxies CIDR ranges whose forwarding headers are trusted
     * @param identityProxies CIDR ranges whose identity headers are trusted
     * @param nameServer the address at which the load balancer answers DNS queries over UDP and TCP
     */
    public record Forwarding(
            List<InetAddress> listenAddresses,
            LimitSpec limits,
            TimeoutSpec timeouts,
            List<String> trustedProxies,
            List<String> identityProxies,
            List<LoginConfig> logins,
            Optional<InetSocketAddress> nameServer) {
        public Forwarding {
            listenAddresses = List.copyOf(listenAddresses);
            trustedProxies = List.copyOf(trustedProxies);
            identityProxies = List.copyOf(identityProxies);
            logins = List.copyOf(logins);
        }

        /** Returns the addresses of the listener for a port. */
        List<InetSocketAddress> addressesOf(int port) {
            return listenAddresses.stream()
                    .map(address -> new InetSocketAddress(address, port))
                    .toList();
        }

        /**
         * Returns the identity headers of all configured logins, together with the proxies that may send these headers.
         */
        IdentitySpec identity() {
            return new IdentitySpec(
                    logins.stream()
                            .flatMap(login -> login.identityHeaders().stream())
                            .distinct()
                            .toList(),
                    identityProxies);
        }
    }
}
