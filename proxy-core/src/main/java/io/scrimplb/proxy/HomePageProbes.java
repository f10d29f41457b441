package io.scrimplb.proxy;

import io.scrimplb.proxy.check.CheckResult;
import io.scrimplb.proxy.check.CheckTarget;
import io.scrimplb.proxy.check.HealthRequest;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.health.Responsiveness;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.StatusRange;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.upstream.Upstream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Runs the rounds of each application's {@link Responsiveness}. Unlike {@link BackgroundTrials}, it leaves the state of
 * the endpoints alone, so it does not affect balancing. Everything but {@link #advance} runs on one event loop.
 */
final class HomePageProbes {
    /** One prompt answer makes a round good, so it is enough to ask the most promising endpoints. */
    private static final int MAX_ASKED = 3;

    /** Longer than a round, whose end cancels the request. */
    private static final Duration TIMEOUT = Responsiveness.ROUND.multipliedBy(2);

    /** Not the path of the health check, which often keeps working while the real pages hang. */
    private static final HealthCheckSpec HOME_PAGE = new HealthCheckSpec(
            Optional.of("/"), Optional.empty(), List.of(new StatusRange(100, 999)), TIMEOUT, TIMEOUT, 1, 1);

    private static final class Round {
        private final long endNanos;
        private final List<HealthRequest> requests = new ArrayList<>();
        private boolean serves;

        Round(long endNanos) {
            this.endNanos = endNanos;
        }
    }

    private final EventLoops loops;
    private final Loop loop;
    private final ProxyContext context;
    private final Supplier<CompiledSpec> current;
    private final Map<Responsiveness, Round> rounds = new IdentityHashMap<>();

    HomePageProbes(EventLoops loops, ProxyContext context, Supplier<CompiledSpec> current) {
        this.loops = loops;
        this.loop = loops.loops().get(0);
        this.context = context;
        this.current = current;
    }

    /** Ends and begins the rounds that are due. Does not block. */
    void advance() {
        loop.executor().execute(() -> {
            long now = loop.tick();
            endRounds(now);
            for (Upstream upstream : context.snapshot().upstreams().values()) {
                Responsiveness application = upstream.responsiveness();
                if (application.needsRound(now) && !rounds.containsKey(application)) {
                    beginRound(upstream, now);
                }
            }
        });
    }

    private void endRounds(long nowNanos) {
        rounds.entrySet().removeIf(entry -> {
            Round round = entry.getValue();
            boolean over = nowNanos - round.endNanos >= 0;
            if (over) {
                round.requests.forEach(HealthRequest::abort);
                entry.getKey().endRound(round.serves, nowNanos);
            }
            return over;
        });
    }

    private void beginRound(Upstream upstream, long nowNanos) {
        Responsiveness application = upstream.responsiveness();
        List<Endpoint> asked = choose(upstream);
        if (asked.isEmpty()) {
            application.reset();
            return;
        }
        Round round = new Round(nowNanos + Responsiveness.ROUND.toNanos());
        rounds.put(application, round);
        application.beginRound();
        for (Endpoint endpoint : asked) {
            var target =
                    new CheckTarget(endpoint, HOME_PAGE, upstream, current.get().filters(upstream.name()));
            var request = new HealthRequest(loop, target, result -> {
                if (result.kind() != CheckResult.Kind.LATE) {
                    application.homePageReturned();
                    round.serves |= result.kind() == CheckResult.Kind.PASSED && endpoint.fit();
                }
            });
            round.requests.add(request);
            request.begin(loops);
        }
    }

    /** Returns endpoints that a new visitor could be sent to. */
    private static List<Endpoint> choose(Upstream upstream) {
        List<Endpoint> usable = upstream.admitted().stream()
                .filter(endpoint ->
                        endpoint.weight() > 0 && isInService(endpoint.state().health()))
                .toList();
        boolean anyFit = usable.stream().anyMatch(Endpoint::fit);
        // The counts change while we sort, so read each of them once.
        record Loaded(Endpoint endpoint, int inFlight) {}
        return usable.stream()
                .filter(endpoint -> endpoint.fit() || !anyFit)
                .map(endpoint -> new Loaded(endpoint, endpoint.state().inFlight()))
                .sorted(Comparator.comparingInt(Loaded::inFlight))
                .limit(MAX_ASKED)
                .map(Loaded::endpoint)
                .toList();
    }

    private static boolean isInService(EndpointHealth health) {
        return !health.isExcluded() && !health.isHeld() && !health.has(EndpointFact.LEAVING);
    }
}
