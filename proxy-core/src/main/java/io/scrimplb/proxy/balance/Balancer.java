package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.SplitSpec;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Selects an endpoint of one application for each request. The control thread creates a balancer for each snapshot, and
 * all event loops call it without locking. After a failure, the caller excludes the endpoints already tried and picks
 * again. A balancer sees only the endpoints, their load, and the request data that {@link #read} stores in the {@link
 * Pick}.
 *
 * <p>To add a policy, add a record to {@link BalancePolicy}, implement this interface in this package, and add the
 * class to {@link #compile}.
 */
@FunctionalInterface
public interface Balancer {
    /**
     * Selects an endpoint for a request, or returns null if all endpoints are excluded. Healthy endpoints are
     * preferred, but session affinity can override that preference. Must not block or allocate.
     */
    @Nullable
    Endpoint pick(Pick pick);

    /** Returns whether the policy needs data from the request. If false, {@link #read} is not called. */
    default boolean reads() {
        return false;
    }

    /**
     * Reads the request data that the policy needs, such as a cookie, and stores it in {@code pick}. Called once,
     * before the first endpoint is selected.
     */
    default void read(RequestView request, Pick pick) {}

    /**
     * Returns whether some requests must go to particular endpoints, for example because of a sticky cookie or a hash
     * key. If false, any endpoint can take any request.
     */
    default boolean binds() {
        return false;
    }

    /** Returns whether this balancer considers which version of the application each endpoint runs. */
    default boolean usesVersions() {
        return false;
    }

    /**
     * Returns whether several versions of the application each get a percentage of the clients, as in a canary release.
     */
    default boolean dividesClients() {
        return false;
    }

    /** Returns the versions that a request is meant for while they work, or an empty set if versions do not matter. */
    default Set<String> versionsFor(Pick pick) {
        return Set.of();
    }

    /**
     * Returns the endpoint selected by the request's sticky cookie or hash key. Returns null if that endpoint is
     * unknown, stopped or already tried.
     *
     * <p>The caller must use the returned endpoint despite any signs of failure, and wait for capacity if necessary.
     */
    default @Nullable Endpoint session(Pick pick) {
        return null;
    }

    /** Returns whether the request's cookie identifies one of this balancer's endpoints. */
    default boolean knowsCookie(Pick pick) {
        return false;
    }

    /**
     * Returns whether the endpoint is unused because its application version is on standby. A standby version that is
     * serving during a failover does not count.
     *
     * @param nowNanos the current {@link System#nanoTime()}
     */
    default boolean keepsWaiting(Endpoint endpoint, long nowNanos) {
        return false;
    }

    /**
     * Returns whether the application has a standby version that could take this request if the active versions stopped
     * responding.
     */
    default boolean hasSuccessor(Pick pick) {
        return false;
    }

    /** Returns whether the active versions are down, and a standby version will take over unless they return. */
    default boolean awaitsTakeover(long nowNanos) {
        return false;
    }

    /**
     * Returns the cookie that directs the client's next request to the same endpoint.
     *
     * @param answering the endpoint that sent the response
     * @return the {@code Set-Cookie} value without the {@code Secure} attribute, or null if no cookie is needed
     */
    default @Nullable String setCookie(Endpoint answering, Pick pick) {
        return null;
    }

    /**
     * Returns a copy for dry runs, which starts in the same state. Using the copy leaves this balancer's state, such as
     * the round-robin position, unchanged.
     */
    default Balancer copy() {
        return this;
    }

    /**
     * Returns the policy's rating of an endpoint for a request, or null if the policy does not rate endpoints or has no
     * data yet.
     */
    default @Nullable Rating rate(Endpoint endpoint, Pick pick) {
        return null;
    }

    /**
     * Creates a balancer that divides traffic between application versions according to {@code split}. See the overload
     * below for the remaining parameters.
     */
    static Balancer compile(
            BalancePolicy policy,
            SplitSpec split,
            List<Endpoint> endpoints,
            AtomicInteger cursor,
            EndpointTokens tokens) {
        return split.groups().isEmpty() || endpoints.isEmpty()
                ? compile(policy, endpoints, cursor, tokens)
                : new SplitBalancer(policy, split, endpoints, cursor, tokens);
    }

    /**
     * Creates the balancer for a policy.
     *
     * <p>Pass the same cursor whenever an upstream's balancer is rebuilt. Otherwise round robin would start over each
     * time and favour the first endpoint.
     *
     * @param cursor the round-robin position, initially 0
     * @param tokens generates the endpoint tokens for sticky cookies
     */
    static Balancer compile(BalancePolicy policy, List<Endpoint> all, AtomicInteger cursor, EndpointTokens tokens) {
        if (policy instanceof BalancePolicy.Sticky sticky) {
            return new StickyBalancer(all, compile(sticky.first(), all, cursor, tokens), tokens, sticky.cookie());
        }
        // The policies below never pick an endpoint with weight 0. Only the sticky policy above uses such an endpoint,
        // for clients whose cookie already names it.
        List<Endpoint> endpoints =
                all.stream().filter(endpoint -> endpoint.weight() > 0).toList();
        if (policy instanceof BalancePolicy.RoundRobin) {
            return new RoundRobinBalancer(endpoints, cursor);
        }
        if (policy instanceof BalancePolicy.RandomChoice) {
            return new RandomBalancer(endpoints);
        }
        if (policy instanceof BalancePolicy.LeastConnections) {
            return new LeastConnectionsBalancer(endpoints);
        }
        if (policy instanceof BalancePolicy.TwoChoices) {
            return new TwoChoicesBalancer(endpoints, cursor);
        }
        if (policy instanceof BalancePolicy.Latency) {
            return new LatencyBalancer(endpoints);
        }
        if (policy instanceof BalancePolicy.Hash hash) {
            return new HashBalancer(endpoints, hash.key(), cursor);
        }

        if (policy instanceof BalancePolicy.DominantResource drf) {
            return new DominantResourceBalancer(endpoints, drf.costs());
        }
        throw new IllegalArgumentException("no balancer for " + policy);
    }
}
