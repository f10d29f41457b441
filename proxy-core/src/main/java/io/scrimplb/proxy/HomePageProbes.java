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
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Runs the rounds of each application's {@link Responsiveness}. Unlike {@link BackgroundTrials}, it leaves the state of
 * the endpoints alone, so it does not affect balancing. Everything but {@link #advance} runs on one event loop.
 */
final class HomePageProbes {
    /** One prompt answer makes a round good, so it is enough to ask the most promising endpoints. */
    private static final int MAX_ASKED = 3;

    /** Longer than the rounds after which the request is cancelled. */
    private static final Duration TIMEOUT = Responsiveness.ROUND.multipliedBy(2L * Responsiveness.HOME_PAGE_ROUNDS);

    /** Not the path of the health check, which often keeps working while the real pages hang. */
    private static final HealthCheckSpec HOME_PAGE = new HealthCheckSpec(
            Optional.of("/"), Optional.empty(), List.of(new StatusRange(100, 999)), TIMEOUT, TIMEOUT, 1, 1);

    private final EventLoops loops;
    private final Loop loop;
    private final ProxyContext context;
    private final Supplier<CompiledSpec> current;

    /** When the present round of each watched application ends. */
    private final Map<Responsiveness, Long> roundEnds = new IdentityHashMap<>();

    private final Map<Responsiveness, List<HealthRequest>> requests = new IdentityHashMap<>();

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
                if (application.needsRound() && !roundEnds.containsKey(application)) {
                    beginRound(upstream, now);
                }
            }
        });
    }

    private void endRounds(long nowNanos) {
        roundEnds.entrySet().removeIf(round -> {
            boolean over = nowNanos - round.getValue() >= 0;
            if (over) {
                round.getKey().endRound();
            }
            return over;
        });
        // Nothing begins another round for an application that was removed.
        for (Responsiveness application : List.copyOf(requests.keySet())) {
            if (!roundEnds.containsKey(application) && !(application.awaitsHomePage() && isPresent(application))) {
                cancelRequests(application);
            }
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private boolean isPresent(Responsiveness application) {
        return context.snapshot().upstreams().values().stream()
                .anyMatch(upstream -> upstream.responsiveness() == application);
    }

    private void cancelRequests(Responsiveness application) {
        Objects.requireNonNullElse(requests.remove(application), List.<HealthRequest>of())
                .forEach(HealthRequest::abort);
    }

    private void beginRound(Upstream upstream, long nowNanos) {
        Responsiveness application = upstream.responsiveness();
        List<Endpoint> asked = choose(upstream);
        if (asked.isEmpty()) {
            application.reset();
            cancelRequests(application);
            return;
        }
        roundEnds.put(application, nowNanos + Responsiveness.ROUND.toNanos());
        if (application.beginRound()) {
            List<HealthRequest> begun =
                    asked.stream().map(endpoint -> request(upstream, endpoint)).toList();
            requests.put(application, begun);
            begun.forEach(request -> request.begin(loops));
        }
    }

    private HealthRequest request(Upstream upstream, Endpoint endpoint) {
        var target =
                new CheckTarget(endpoint, HOME_PAGE, upstream, current.get().filters(upstream.name()));
        return new HealthRequest(loop, target, result -> {
            if (result.kind() != CheckResult.Kind.LATE) {
                upstream.responsiveness().homePageReturned(result.kind() == CheckResult.Kind.PASSED && endpoint.fit());
            }
        });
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
