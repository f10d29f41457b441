package io.scrimplb.proxy.upstream;

import io.scrimplb.proxy.balance.Balancer;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.health.Hold;
import io.scrimplb.proxy.health.RetryBudget;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.HealthSpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import io.scrimplb.proxy.tls.EndpointTls;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One application in a snapshot: its endpoints, and how to choose and reach them. Immutable.
 *
 * @param name the application's name
 * @param endpoints may be empty
 * @param policy how to choose among them
 * @param balancer the policy in compiled form
 * @param connection how to connect to the endpoints
 * @param tls null for clear text, and if TLS could not be set up
 * @param counters shared with the snapshots before and after
 * @param health how to notice endpoints that do not work
 * @param limits how many requests an endpoint gets at the same time, and which wait
 * @param queue the requests that wait; shared with the snapshots before and after
 * @param retries shared with the snapshots before and after
 * @param levelsBelow number of load balancers on the longest way to an application; 0 if no endpoint is a child
 * @param filters null for none
 * @param substitutes the {@linkplain io.scrimplb.proxy.spec.LocalContent#substitutes substitutes} of all endpoints
 */
public record Upstream(
        String name,
        List<Endpoint> endpoints,
        BalancePolicy policy,
        Balancer balancer,
        ConnectionSpec connection,
        @Nullable EndpointTls tls,
        ApplicationCounters counters,
        HealthSpec health,
        QueueSpec limits,
        RequestQueue queue,
        RetryBudget retries,
        int levelsBelow,
        @Nullable FilterChain filters,
        List<String> substitutes) {
    /** For routes whose requests no application may get. */
    public static final Upstream NOBODY = new Upstream(
            RouteSpec.NOBODY,
            List.of(),
            BalancePolicy.P2C,
            pick -> null,
            ConnectionSpec.of(EndpointProtocol.HTTP),
            null,
            new ApplicationCounters(RouteSpec.NOBODY, 1),
            HealthSpec.DEFAULT,
            QueueSpec.DEFAULT,
            new RequestQueue(),
            new RetryBudget(),
            0,
            null,
            List.of());

    /** The same upstream for a look ahead: its balancer's choices have no influence on real requests. */
    public Upstream copy() {
        return new Upstream(
                name,
                endpoints,
                policy,
                balancer.copy(),
                connection,
                tls,
                counters,
                health,
                limits,
                queue,
                retries,
                levelsBelow,
                filters,
                substitutes);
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
        return connection.equals(earlier.connection)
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
        return limits.maxInFlight() != Integer.MAX_VALUE;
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
                name,
                queue.size(),
                endpoints.stream()
                        .map(endpoint -> new UpstreamCondition.OfEndpoint(
                                endpoint.key().member(),
                                endpoint.state().counters().backend(),
                                endpoint.state().inFlight(),
                                facts(endpoint),
                                endpoint.state().health().hasStopped(System.nanoTime())))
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
                        .filter(endpoint -> !endpoint.state().health().waiting())
                        .toList()
                : endpoints;
    }
}
