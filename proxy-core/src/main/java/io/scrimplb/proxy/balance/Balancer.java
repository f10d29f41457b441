package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.SplitSpec;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Chooses endpoints of one application. The control thread creates a balancer for each snapshot; all event loops call it, without
 * locks. After a failure, the caller excludes the endpoints that it has tried and asks again. A balancer knows the endpoints and
 * their load, and of the request what {@link #read} puts into the {@link Pick}.
 *
 * <p>To add a policy, add a record to {@link BalancePolicy}, write a class beside this interface, and add it to {@link #compile}.
 */
@FunctionalInterface
public interface Balancer {
    /**
     * Chooses an endpoint that the pick does not exclude; null if none is left. Takes one that is not {@linkplain Endpoint#fit fit}
     * only if there is no other, or for a {@link #session}. Must not block or allocate.
     */
    @Nullable
    Endpoint pick(Pick pick);

    /** Whether the policy needs to know more about a request. If not, {@link #read} is not called. */
    default boolean reads() {
        return false;
    }

    /** Puts what the policy needs to know about a request into its pick. Called once, before the first choice. */
    default void read(RequestView request, Pick pick) {}

    /** Whether the choice depends on the client or its request, so that another endpoint is not as good. */
    default boolean binds() {
        return false;
    }

    /** Whether the versions of endpoints have an influence on the choice. */
    default boolean usesVersions() {
        return false;
    }

    /** Whether each client belongs to one of several versions that serve side by side. */
    default boolean dividesClients() {
        return false;
    }

    /**
     * The endpoint that the request belongs to by its cookie or key. It gets the request whatever is guessed about it, and the request waits
     * while it is full. Null if there is none, or if it has stopped or was tried.
     */
    default @Nullable Endpoint session(Pick pick) {
        return null;
    }

    /** Whether the request's cookie names one of the balancer's endpoints. */
    default boolean knowsCookie(Pick pick) {
        return false;
    }

    /**
     * Whether an endpoint gets no requests now, because another version serves.
     *
     * @param nowNanos as {@link System#nanoTime()}
     */
    default boolean keepsWaiting(Endpoint endpoint, long nowNanos) {
        return false;
    }

    /** Whether a waiting version would take a request if the serving versions turned out to have stopped. */
    default boolean hasSuccessor(Pick pick) {
        return false;
    }

    /** Whether the serving versions seem to have stopped, and a waiting one takes over as soon as the other proxies confirm that. */
    default boolean awaitsConfirmation(long nowNanos) {
        return false;
    }

    /**
     * The cookie to add to a response, so that the client's next request can go to the same endpoint; null for none.
     *
     * @param answering the endpoint that sent the response
     * @return value of {@code Set-Cookie}, without the attribute {@code Secure}
     */
    default @Nullable String setCookie(Endpoint answering, Pick pick) {
        return null;
    }

    /** A balancer that chooses as this one does now. Its choices have no influence on those of this one. */
    default Balancer copy() {
        return this;
    }

    /** How the policy rates an endpoint for a request. Null if it does not rate endpoints, or cannot yet. */
    default @Nullable Rating rate(Endpoint endpoint, Pick pick) {
        return null;
    }

    /** Creates the balancer for endpoints whose versions may matter. The other parameters are those of the next method. */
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
     * @param cursor position of the round robin, shared by all snapshots, so that frequent swaps don't favour the first endpoint; 0 before
     *     the first request
     * @param tokens names of endpoints in cookies
     */
    static Balancer compile(BalancePolicy policy, List<Endpoint> all, AtomicInteger cursor, EndpointTokens tokens) {
        if (policy instanceof BalancePolicy.Sticky sticky) {
            return new StickyBalancer(all, compile(sticky.first(), all, cursor, tokens), tokens, sticky.cookie());
        }
        // Only a cookie leads to an endpoint with weight 0.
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
