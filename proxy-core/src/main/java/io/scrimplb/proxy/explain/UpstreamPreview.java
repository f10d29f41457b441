package io.scrimplb.proxy.explain;

import io.scrimplb.proxy.balance.EndpointTokens;
import io.scrimplb.proxy.balance.Pick;
import io.scrimplb.proxy.balance.Rating;
import io.scrimplb.proxy.balance.RequestView;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.endpoint.SlowStart;
import io.scrimplb.proxy.explain.Explanation.EndpointStep;
import io.scrimplb.proxy.explain.Explanation.Objection;
import io.scrimplb.proxy.explain.Explanation.UpstreamStep;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.health.Standing;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.CookieSpec;
import io.scrimplb.proxy.spec.HashKey;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.upstream.EndpointChoice;
import io.scrimplb.proxy.upstream.Upstream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.Set;

/**
 * Estimates each endpoint's chance of receiving a given request, by running a copy of the balancer many times. Not
 * thread-safe, but need not run on an event loop.
 */
final class UpstreamPreview {
    private static final String FEWEST = "the endpoint with the fewest requests in flight relative to its weight";

    /** Number of simulated selections. This sample size gives a margin of error of 1% at 95% confidence. */
    private static final int CHOICES = 10_000;

    private static final int MIN_CHOICES = 1_000;

    /**
     * Limits the cost of a preview to tens of milliseconds. The cost is the number of simulated selections times the
     * number of endpoints, because each selection may examine every endpoint.
     */
    private static final int MAX_EVALUATIONS = 4_000_000;

    private final Upstream upstream;
    private final RequestView request;
    private final Pick pick = new Pick();
    private final Map<Endpoint, Integer> chosen = new IdentityHashMap<>();
    private final Set<String> chosenVersions = new HashSet<>();
    private final int choices;
    private final boolean queues;
    private final long nowNanos;

    UpstreamPreview(Upstream upstream, RequestView request, long nowNanos) {
        this.nowNanos = nowNanos;
        this.upstream = upstream.copy();
        this.request = request;
        this.choices = Math.max(
                MIN_CHOICES,
                Math.min(
                        CHOICES,
                        MAX_EVALUATIONS / Math.max(1, upstream.endpoints().size())));
        this.queues = EndpointChoice.mustQueue(upstream);
        pick.setTime(nowNanos);
        pick.limit(upstream.limits().maxInFlight());
        if (upstream.balancer().reads()) {
            upstream.balancer().read(request, pick);
        }
        if (!queues) {
            choose();
        }
    }

    private void choose() {
        for (int i = 0; i < choices; i++) {
            Endpoint next = EndpointChoice.of(upstream, pick, true);
            if (next == null) {
                // Stop sampling. No endpoint is available, so every further sample would fail too.
                return;
            }
            chosen.merge(next, 1, Integer::sum);
            chosenVersions.add(next.version());
        }
    }

    /** Whether no endpoint can take the request now. */
    boolean mustWait() {
        return chosen.isEmpty();
    }

    /** Returns whether the request may wait for an endpoint and the queue has room for it. */
    boolean mayWait() {
        int places = EndpointChoice.awaitsRelease(upstream, pick)
                ? QueueSpec.MAX_HELD
                : upstream.limits().maxWaiting();
        return EndpointChoice.mayHelpToWait(upstream, new Pick(), nowNanos)
                && upstream.queue().size() < places;
    }

    /** Returns whether the request is blocked by an endpoint's concurrency limit. */
    boolean isFull() {
        return queues || upstream.endpoints().stream().anyMatch(pick::isFull);
    }

    /** Returns the endpoints that the balancer chose at least once while this preview simulated the request. */
    List<Endpoint> chosen() {
        return upstream.endpoints().stream().filter(chosen::containsKey).toList();
    }

    UpstreamStep step() {
        Standing best = pick.bestStanding(upstream.endpoints());
        List<EndpointStep> endpoints = new ArrayList<>();
        Optional<Rating> rating = Optional.empty();
        for (Endpoint endpoint : upstream.endpoints()) {
            EndpointStep step = step(endpoint, best);
            endpoints.add(step);
            rating = rating.isEmpty() ? step.rating() : rating;
        }
        return new UpstreamStep(
                upstream.name(),
                upstream.policy().name(),
                describePolicy(
                        upstream.policy(),
                        EndpointTokens.OPEN
                                .above(upstream.levelsBelow())
                                .cookieOf(
                                        upstream.name(),
                                        upstream.policy() instanceof BalancePolicy.Sticky sticky
                                                ? sticky.cookie()
                                                : CookieSpec.DEFAULT),
                        request,
                        rating),
                upstream.queue().size(),
                endpoints);
    }

    /**
     * Describes the state of {@code endpoint} and its chance of getting the request.
     *
     * @param best the best health rank among the application's endpoints. Balancers choose among the endpoints with
     *     this rank
     */
    private EndpointStep step(Endpoint endpoint, Standing best) {
        boolean candidate = !mustWait()
                && ((pick.standing(endpoint) == best && endpoint.weight() > 0 && !isOtherVersion(endpoint))
                        || chosen.containsKey(endpoint));
        return new EndpointStep(
                Endpoint.label(endpoint.address()),
                endpoint.key().member(),
                endpoint.weight(),
                endpoint.state().inFlight(),
                upstream.isLimited() ? OptionalInt.of(upstream.limits().maxInFlight()) : OptionalInt.empty(),
                endpoint.weight() == 0
                        ? Optional.empty()
                        : Optional.ofNullable(upstream.balancer().rate(endpoint, pick)),
                candidate && !isPassedOver(endpoint),
                mustWait()
                        ? OptionalDouble.empty()
                        : OptionalDouble.of((double) chosen.getOrDefault(endpoint, 0) / choices),
                objections(endpoint));
    }

    /**
     * Returns whether {@code endpoint} is ruled out because the request would go to a different version of the
     * application.
     */
    private boolean isOtherVersion(Endpoint endpoint) {
        return !mustWait() && upstream.balancer().usesVersions() && !chosenVersions.contains(endpoint.version());
    }

    /** Returns whether the endpoint is skipped because it has stalled requests. */
    private boolean isPassedOver(Endpoint endpoint) {
        return endpoint.state().health().stall().isStalled() && !chosen.containsKey(endpoint);
    }

    private List<Objection> objections(Endpoint endpoint) {
        EndpointState state = endpoint.state();
        List<Objection> all = new ArrayList<>();
        upstream.facts(endpoint, nowNanos)
                .forEach((fact, since) ->
                        all.add(new Objection(fact.label(), reason(fact, state.health()), Optional.of(since))));
        if (all.isEmpty() && isOtherVersion(endpoint)) {
            all.add(new Objection("other-version", "this request goes to another version", Optional.empty()));
        }
        if (pick.isFull(endpoint)) {
            all.add(new Objection("full", "has reached its limit of requests in flight", Optional.empty()));
        }
        if (state.health().stall().isStalled()) {
            all.add(new Objection("silent", "is currently slow to respond", Optional.empty()));
        }
        SlowStart start = state.slowStart();
        if (start != null && !start.over(nowNanos)) {
            String part = Math.round(100 * start.share(nowNanos)) + " %";
            all.add(new Objection(
                    "slow-start",
                    "joined a moment ago and gets " + part + " of its usual share",
                    Optional.of(Instant.now().minusNanos(nowNanos - start.beganNanos()))));
        }
        return all;
    }

    private static String reason(EndpointFact fact, EndpointHealth health) {
        return switch (fact) {
            case SUSPECTED -> "its machine may have failed";
            case LEAVING -> "its machine is leaving the cluster";
            case DRAINING -> "is being drained by an operator";
            case HELD -> "is briefly paused by its backend, for example during a deployment";
            case SLEEPING -> "is asleep, and will be started by the next request";
            case WAITING -> "its version is not allowed to serve alongside the current version";
            case UNCHECKED -> "has not passed its health check yet";
            case DISABLED -> "was disabled by an operator";
            case EJECTED ->
                health.ejection()
                        .ejection()
                        .map(ejected -> ejected.reason().description())
                        .orElse("is out of use after failures");
            case UNHEALTHY ->
                health.failedCheck()
                        .map(failed -> "fails its health checks: " + failed.reason())
                        .orElse("fails the health checks run by its own machine");
        };
    }

    /**
     * Describes a balancing policy for the user.
     *
     * @param cookie the name of the sticky cookie
     * @param rating the score of one endpoint, used only to see whether CPU and memory measurements are available
     */
    private static String describePolicy(
            BalancePolicy policy, String cookie, RequestView request, Optional<Rating> rating) {
        if (policy instanceof BalancePolicy.RoundRobin) {
            return "each endpoint in turn, in proportion to its weight";
        } else if (policy instanceof BalancePolicy.RandomChoice) {
            return "a random endpoint, in proportion to its weight";
        } else if (policy instanceof BalancePolicy.LeastConnections) {
            return FEWEST;
        } else if (policy instanceof BalancePolicy.TwoChoices) {
            return "the next endpoint in turn, unless a randomly chosen alternative is likely to respond sooner";
        } else if (policy instanceof BalancePolicy.Latency) {
            return "the endpoint that is likely to respond soonest";
        } else if (policy instanceof BalancePolicy.Hash hash) {
            return hash(hash.key(), request);
        } else if (policy instanceof BalancePolicy.Sticky sticky) {
            return sticky(sticky, cookie, request, rating);
        }
        return rating.filter(known -> known.measure() == Rating.Measure.RESOURCE_USE)
                .map(known -> "the endpoint whose free CPU and memory fit the request best")
                .orElse(FEWEST + ", because not all members report their CPU and memory");
    }

    private static String hash(HashKey key, RequestView request) {
        return switch (key.source()) {
            case CLIENT -> "always the same endpoint for the client's address";
            case PATH -> "always the same endpoint for the path";
            case HEADER ->
                request.header(key.name()) == null
                        ? "any endpoint, because the request has no header " + key.name()
                        : "always the same endpoint for this value of the header " + key.name();
            case COOKIE ->
                request.cookie(key.name()) == null
                        ? "any endpoint, because the request has no cookie " + key.name()
                        : "always the same endpoint for this value of the cookie " + key.name();
        };
    }

    private static String sticky(
            BalancePolicy.Sticky policy, String cookie, RequestView request, Optional<Rating> rating) {
        String first = describePolicy(policy.first(), cookie, request, rating);
        return request.cookie(cookie) == null
                ? "a new client without the cookie " + cookie + ", so " + first
                : "the endpoint named in the cookie " + cookie + "; if that endpoint is unavailable, " + first;
    }
}
