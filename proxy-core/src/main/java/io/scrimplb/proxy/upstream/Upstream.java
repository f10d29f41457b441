package io.scrimplb.proxy.upstream;

import io.scrimplb.proxy.balance.Balancer;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.health.Hold;
import io.scrimplb.proxy.health.Liveness;
import io.scrimplb.proxy.health.RetryBudget;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.HealthSpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import io.scrimplb.proxy.tls.EndpointTls;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One application in a snapshot: its spec, and what was compiled from the spec. Immutable, except for the {@link State} and the state of
 * its endpoints.
 *
 * @param endpoints the valid endpoints of the spec; may be empty
 * @param balancer the policy in compiled form
 * @param tls null for clear text, and if TLS could not be set up
 * @param filters null for none
 * @param commonCheck the health check of the spec, if it is valid. The unvalidated check in {@link #health} must not be sent
 * @param checks the health check of each endpoint that has one
 * @param levelsBelow number of load balancers on the longest way to an application; 0 if no endpoint is a child
 * @param substitutes the {@linkplain io.scrimplb.proxy.spec.LocalContent#substitutes substitutes} of all endpoints
 * @param problems the parts of the spec that were left out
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
        List<SpecProblem> problems) {
    /** For routes whose requests no application may get. */
    public static final Upstream NOBODY = plain(
            new UpstreamSpec(RouteSpec.NOBODY, BalancePolicy.P2C, List.of()),
            State.create(RouteSpec.NOBODY, 1),
            List.of(),
            pick -> null);

    /**
     * What an upstream shares with the upstreams of the same name in earlier and later snapshots.
     *
     * @param queue the requests that wait
     * @param cursor the position of the balancer
     * @param sinceNanos when the first of these upstreams was compiled, as {@link System#nanoTime()}
     */
    public record State(
            ApplicationCounters counters,
            RequestQueue queue,
            RetryBudget retries,
            AtomicInteger cursor,
            long sinceNanos) {
        /** Returns the state of a new application in a proxy with this number of event loops. */
        public static State create(String name, int loops) {
            return new State(
                    new ApplicationCounters(name, loops),
                    new RequestQueue(),
                    new RetryBudget(),
                    new AtomicInteger(),
                    System.nanoTime());
        }
    }

    /** Returns an upstream without TLS, filters, health checks and children. */
    public static Upstream plain(UpstreamSpec spec, State state, List<Endpoint> endpoints, Balancer balancer) {
        return new Upstream(
                spec, state, endpoints, balancer, null, null, Optional.empty(), Map.of(), 0, List.of(), List.of());
    }

    /** The same upstream for a look ahead: its balancer's choices have no influence on real requests. */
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

    public HealthSpec health() {
        return spec.health();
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

    /**
     * Whether a client may open a raw connection to the application.
     *
     * @param client null if it is not known
     * @param host the name in its TLS handshake; null for none
     */
    public boolean admits(@Nullable InetAddress client, @Nullable String host) {
        return filters == null || (client != null && filters.admits(client, host == null ? "" : host));
    }

    /**
     * Whether it may serve a request or connection that has waited since an earlier snapshot. Such a request was encoded for the
     * earlier protocol, and was checked only against the earlier filters, index files and fallbacks.
     */
    public boolean takesOverFrom(Upstream earlier) {
        return connection().equals(earlier.connection())
                && (filters == null || !filters.protectsMoreThan(earlier.filters))
                && (earlier.hasUnknownSubstitutes()
                        || (earlier.substitutes.containsAll(substitutes) && !(levelsBelow > 0 && mayChangePath())));
    }

    /**
     * Whether a request may end up at a path that {@link #substitutes} does not predict: a child has filters of its own, and the endpoint
     * for which a request waits may have any substitutes. Where a host has protection, such a request names those that it allows.
     */
    public boolean hasUnknownSubstitutes() {
        return levelsBelow > 0 || endpoints.isEmpty();
    }

    /** Whether any endpoint {@linkplain Endpoint#mayChangePath may answer from another path}. */
    public boolean mayChangePath() {
        return endpoints.stream().anyMatch(Endpoint::mayChangePath);
    }

    /** Whether an endpoint of this application and one of another lead to the same program. */
    public boolean sharesProgramWith(Upstream other) {
        return endpoints.stream().anyMatch(own -> other.endpoints.stream().anyMatch(own::isSameProgramAs));
    }

    /** Whether an endpoint gets only so many requests at the same time. */
    public boolean isLimited() {
        return limits().maxInFlight() != Integer.MAX_VALUE;
    }

    /** Whether the member of an endpoint has failed to wake it. */
    public boolean hasFailedToStart() {
        for (Endpoint endpoint : endpoints) {
            if (endpoint.state().health().hold() == Hold.START_FAILED) {
                return true;
            }
        }
        return false;
    }

    /** How it is doing now. */
    public UpstreamCondition condition() {
        return new UpstreamCondition(
                name(),
                queue().size(),
                endpoints.stream()
                        .map(endpoint -> new UpstreamCondition.OfEndpoint(
                                endpoint.key().member(),
                                endpoint.state().counters().backend(),
                                endpoint.state().inFlight(),
                                facts(endpoint),
                                endpoint.state().health().liveness(System.nanoTime()) != Liveness.RUNNING))
                        .toList());
    }

    /** What speaks against one of its endpoints now, and since when. One that serves in place of another version does not wait. */
    public Map<EndpointFact, Instant> facts(Endpoint endpoint) {
        Map<EndpointFact, Instant> facts = endpoint.state().health().facts();
        if (facts.containsKey(EndpointFact.WAITING) && !balancer.keepsWaiting(endpoint, System.nanoTime())) {
            facts.remove(EndpointFact.WAITING);
        }
        return facts;
    }

    /** The endpoints whose versions do not wait. */
    public List<Endpoint> admitted() {
        return balancer.usesVersions()
                ? endpoints.stream()
                        .filter(endpoint -> !endpoint.state().health().has(EndpointFact.WAITING))
                        .toList()
                : endpoints;
    }
}
