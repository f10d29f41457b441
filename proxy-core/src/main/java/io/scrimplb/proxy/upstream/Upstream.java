package io.scrimplb.proxy.upstream;

import io.scrimplb.proxy.balance.Balancer;
import io.scrimplb.proxy.cache.Deployment;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.filter.AllowFilter;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.health.Hold;
import io.scrimplb.proxy.health.Liveness;
import io.scrimplb.proxy.health.Responsiveness;
import io.scrimplb.proxy.health.RetryBudget;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.ResourceUse;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import io.scrimplb.proxy.tls.EndpointTls;
import java.net.InetAddress;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One application in a snapshot, consisting of its spec and the objects compiled from it. Immutable, except for the
 * {@link State} and the state of its endpoints.
 *
 * @param endpoints the valid endpoints of the spec; may be empty
 * @param balancer the compiled balancing policy
 * @param tls null for cleartext, or if TLS could not be set up
 * @param filters null if there are no filters
 * @param commonCheck the health check of the spec, if it is valid. Use this instead of the check in {@link #endpointPolicy},
 *     which has not been validated
 * @param checks the health check of each endpoint that has one
 * @param levelsBelow the number of load balancers on the longest path to the application, or 0 if no endpoint is a
 *     child load balancer
 * @param substitutes the {@linkplain io.scrimplb.proxy.spec.LocalContent#substitutes index and fallback files} of all
 *     endpoints
 * @param scripts whether any endpoint runs scripts
 * @param deployment null unless requests are cached here
 * @param problems the parts of the spec that were ignored
 */
public record Upstream(
        UpstreamSpec spec,
        State state,
        List<Endpoint> endpoints,
        Balancer balancer,
        @Nullable EndpointTls tls,
        @Nullable FilterChain filters,
        Optional<HealthCheckSpec> commonCheck,
        Map<EndpointKey, HealthCheckSpec> checks,
        int levelsBelow,
        List<String> substitutes,
        boolean scripts,
        @Nullable Deployment deployment,
        List<SpecProblem> problems) {
    /** An upstream without endpoints, for routes whose requests must not reach any application. */
    public static final Upstream NOBODY = plain(
            new UpstreamSpec(RouteSpec.NOBODY, BalancePolicy.P2C, List.of()),
            State.create(RouteSpec.NOBODY, 1, 0),
            List.of(),
            pick -> null);

    /**
     * The part of an upstream that survives configuration changes. A recompiled upstream inherits it from its
     * predecessor with the same name.
     *
     * @param queue the requests waiting for an endpoint
     * @param cursor the round-robin position of the balancer
     * @param sinceNanos the {@link System#nanoTime()} at which the upstream was first compiled
     */
    public record State(
            ApplicationCounters counters,
            RequestQueue queue,
            RetryBudget retries,
            Responsiveness responsiveness,
            AtomicInteger cursor,
            long sinceNanos) {
        /**
         * Creates the state of a new application.
         *
         * @param loops the number of event loops in the proxy
         */
        public static State create(String name, int loops, long nowNanos) {
            return new State(
                    new ApplicationCounters(name, loops),
                    new RequestQueue(),
                    new RetryBudget(),
                    new Responsiveness(),
                    new AtomicInteger(),
                    nowNanos);
        }
    }

    /** Creates an upstream that has no TLS, filters, health checks or child load balancers. */
    public static Upstream plain(UpstreamSpec spec, State state, List<Endpoint> endpoints, Balancer balancer) {
        return new Upstream(
                spec,
                state,
                endpoints,
                balancer,
                null,
                null,
                Optional.empty(),
                Map.of(),
                0,
                List.of(),
                false,
                null,
                List.of());
    }

    /** Returns a copy for dry runs. Selections made by the copy's balancer do not affect real requests. */
    public Upstream copy() {
        return new Upstream(
                spec,
                state,
                endpoints,
                balancer.copy(),
                tls,
                filters,
                commonCheck,
                checks,
                levelsBelow,
                substitutes,
                scripts,
                deployment,
                problems);
    }

    public String name() {
        return spec.name();
    }

    public BalancePolicy policy() {
        return spec.policy();
    }

    public ConnectionSpec connection() {
        return spec.connection();
    }

    public EndpointPolicy endpointPolicy() {
        return spec.endpointPolicy();
    }

    public QueueSpec limits() {
        return spec.queue();
    }

    public ApplicationCounters counters() {
        return state.counters();
    }

    public RequestQueue queue() {
        return state.queue();
    }

    public RetryBudget retries() {
        return state.retries();
    }

    public Responsiveness responsiveness() {
        return state.responsiveness();
    }

    /**
     * Returns whether the application's filters allow a client to send traffic that is not parsed as HTTP, such as TCP,
     * UDP or TLS passthrough.
     *
     * @param client the client's address, or null if unknown
     * @param host the server name from the TLS handshake, or null if there is none
     */
    public boolean admits(@Nullable InetAddress client, @Nullable String host) {
        return filters == null || (client != null && filters.admits(client, host == null ? "" : host));
    }

    /** Returns whether the operator has chosen who may connect. A list with a condition, or one of everybody, does not count. */
    public boolean hasAllowList() {
        return spec.filters().stream()
                .map(filter -> filter instanceof AllowFilter.Bound bound ? bound.spec() : filter)
                .anyMatch(filter -> filter instanceof AllowSpec allow
                        && allow.networks().stream().noneMatch(network -> network.endsWith("/0")));
    }

    /** Returns whether it is too early to call {@link #admits}, because an address list is still being loaded. */
    public boolean awaitsList(InetAddress client, @Nullable String host) {
        return filters != null && filters.awaitsList(client, host == null ? "" : host);
    }

    /**
     * Returns whether requests that were queued under the {@code earlier} configuration may continue under this
     * configuration. Both of the following must hold:
     *
     * <ul>
     * <li>The connection settings are unchanged. Queued requests have already been encoded for the old settings.
     * <li>No additional access checks are needed. A new filter, index file or fallback file can require such checks.
     * </ul>
     */
    public boolean takesOverFrom(Upstream earlier) {
        return connection().equals(earlier.connection())
                && (filters == null || !filters.protectsMoreThan(earlier.filters))
                && (!scripts || earlier.mayRunScripts())
                && (earlier.hasUnknownSubstitutes()
                        || (earlier.substitutes.containsAll(substitutes) && !(levelsBelow > 0 && mayChangePath())));
    }

    /**
     * Returns true if we do not know the application's index and fallback files, such as {@code /index.php} for {@code
     * /}. These files matter because they may have stricter access rules than the requested path.
     */
    public boolean hasUnknownSubstitutes() {
        return levelsBelow > 0 || (endpoints.isEmpty() && !remembersEndpoints());
    }

    /**
     * Returns whether the cache holds pages of endpoints that may have gone. Their {@link #substitutes} are then kept, so that
     * the destination of a request can be checked without asking an endpoint.
     */
    public boolean remembersEndpoints() {
        return deployment != null && deployment.balancer() != null;
    }

    /** Returns whether every endpoint has a known problem, or there is none. An application that sleeps is not away. */
    public boolean isAway() {
        return endpoints.stream()
                .noneMatch(endpoint ->
                        endpoint.fit() || endpoint.state().health().hold().isWorthWaiting());
    }

    /** Returns whether a request may reach a script. Also returns true if the endpoints are not known yet. */
    public boolean mayRunScripts() {
        return scripts || hasUnknownSubstitutes();
    }

    /**
     * Returns whether any endpoint may rewrite the requested path, for example to serve an index file. See {@link
     * Endpoint#mayChangePath}.
     */
    public boolean mayChangePath() {
        return endpoints.stream().anyMatch(Endpoint::mayChangePath);
    }

    /**
     * Returns whether this application and {@code other} forward to the same server program through any of their
     * endpoints. If so, one application's content may be reachable through the other's route.
     */
    public boolean sharesProgramWith(Upstream other) {
        return endpoints.stream().anyMatch(own -> other.endpoints.stream().anyMatch(own::isSameProgramAs));
    }

    /** Returns whether the number of concurrent requests per endpoint is limited. */
    public boolean isLimited() {
        return limits().maxInFlight() != Integer.MAX_VALUE;
    }

    /** Returns whether the application has been without any endpoint for so long that none is expected soon. */
    boolean staysAway(long nowNanos) {
        return endpoints.isEmpty()
                && !limits().starting()
                && nowNanos - queue().lastRemovalNanos(state.sinceNanos()) >= QueueSpec.MAX_ABSENCE.toNanos();
    }

    /** Returns whether an attempt to wake one of the application's sleeping endpoints has failed. */
    public boolean hasFailedToStart() {
        for (Endpoint endpoint : endpoints) {
            if (endpoint.state().health().hold() == Hold.START_FAILED) {
                return true;
            }
        }
        return false;
    }

    /** See {@link io.scrimplb.proxy.telemetry.TrafficCounters#resourceUse}. */
    public Map<String, ResourceUse> resourceUse(long nowNanos) {
        BalancePolicy policy = spec.policy() instanceof BalancePolicy.Sticky sticky ? sticky.first() : spec.policy();
        if (!(policy instanceof BalancePolicy.DominantResource)) {
            return Map.of();
        }
        Map<String, ResourceUse> uses = new HashMap<>();
        for (Endpoint endpoint : endpoints) {
            EndpointState known = endpoint.state();
            known.resourceUse(nowNanos)
                    .ifPresent(use -> uses.put(known.counters().backend(), use));
        }
        return uses;
    }

    /** Returns the current state of the queue and of each endpoint. */
    public UpstreamCondition condition(long nowNanos) {
        return new UpstreamCondition(
                name(),
                queue().size(),
                endpoints.stream()
                        .map(endpoint -> new UpstreamCondition.OfEndpoint(
                                endpoint.key().member(),
                                endpoint.state().counters().backend(),
                                endpoint.state().inFlight(),
                                facts(endpoint, nowNanos),
                                endpoint.state().health().liveness(nowNanos) != Liveness.RUNNING))
                        .toList());
    }

    /**
     * Returns the reasons for not sending requests to {@code endpoint}, and since when each has applied. Being on
     * standby is one such reason, except during a failover to this endpoint.
     */
    public Map<EndpointFact, Instant> facts(Endpoint endpoint, long nowNanos) {
        Map<EndpointFact, Instant> facts = endpoint.state().health().facts();
        if (facts.containsKey(EndpointFact.WAITING) && !balancer.keepsWaiting(endpoint, nowNanos)) {
            facts.remove(EndpointFact.WAITING);
        }
        return facts;
    }

    /** Returns all endpoints except those that run a standby version of the application. */
    public List<Endpoint> admitted() {
        return balancer.usesVersions()
                ? endpoints.stream()
                        .filter(endpoint -> !endpoint.state().health().has(EndpointFact.WAITING))
                        .toList()
                : endpoints;
    }
}
