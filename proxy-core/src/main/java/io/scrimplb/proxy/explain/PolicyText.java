package io.scrimplb.proxy.explain;

import io.scrimplb.proxy.balance.Rating;
import io.scrimplb.proxy.balance.RequestView;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.HashKey;
import java.util.Optional;

/** Says in one sentence how a balancing policy chooses the endpoint of a request. */
final class PolicyText {
    private static final String FEWEST = "the one with the fewest requests in flight for its weight";

    private PolicyText() {}

    /**
     * @param cookie name of the cookie that would keep a client on its endpoint
     * @param rating how the policy rates any of the endpoints now
     */
    static String of(BalancePolicy policy, String cookie, RequestView request, Optional<Rating> rating) {
        if (policy instanceof BalancePolicy.RoundRobin) {
            return "one after another, in proportion to their weights";
        } else if (policy instanceof BalancePolicy.RandomChoice) {
            return "at random, in proportion to their weights";
        } else if (policy instanceof BalancePolicy.LeastConnections) {
            return FEWEST;
        } else if (policy instanceof BalancePolicy.TwoChoices) {
            return "the next in turn, unless a random second one will probably answer sooner";
        } else if (policy instanceof BalancePolicy.Latency) {
            return "the one that will probably answer soonest";
        } else if (policy instanceof BalancePolicy.Hash hash) {
            return hash(hash.key(), request);
        } else if (policy instanceof BalancePolicy.Sticky sticky) {
            return sticky(sticky, cookie, request, rating);
        }
        return rating.filter(known -> known.measure() == Rating.Measure.RESOURCE_USE)
                .map(known -> "the one whose free CPU and memory fit the request best")
                .orElse(FEWEST + ", because not all members report their CPU and memory");
    }

    private static String hash(HashKey key, RequestView request) {
        return switch (key.source()) {
            case CLIENT -> "always the same one for the client's address";
            case PATH -> "always the same one for the path";
            case HEADER ->
                request.header(key.name()) == null
                        ? "any one, because the request has no header " + key.name()
                        : "always the same one for this value of the header " + key.name();
            case COOKIE ->
                request.cookie(key.name()) == null
                        ? "any one, because the request has no cookie " + key.name()
                        : "always the same one for this value of the cookie " + key.name();
        };
    }

    private static String sticky(
            BalancePolicy.Sticky policy, String cookie, RequestView request, Optional<Rating> rating) {
        String first = of(policy.first(), cookie, request, rating);
        return request.cookie(cookie) == null
                ? "a new client without the cookie " + cookie + ", so " + first
                : "the one that the cookie " + cookie + " names; if that cannot be used, " + first;
    }
}
