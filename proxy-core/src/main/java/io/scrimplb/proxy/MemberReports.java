package io.scrimplb.proxy;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.health.HealthState;
import io.scrimplb.proxy.health.Hold;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.Loop;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.proxy.upstream.EndpointTrials;
import io.scrimplb.proxy.upstream.Upstream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What members say about their endpoints. Goes to the state of the endpoints at once, without a new spec. Thread-safe. */
public final class MemberReports {
    private static final Logger LOG = LoggerFactory.getLogger(MemberReports.class);

    /** Endpoints that one call of {@link #tryStandbys} connects to. */
    private static final int MAX_TRIED = 4;

    private static final Duration TRY_TIMEOUT = Duration.ofSeconds(2);

    private final EventLoops loops;
    private final EndpointTrials trials;
    private final Prober prober;
    private final Supplier<CompiledSpec> current;
    /** The last report of each member, for endpoints that are added later. */
    private final Map<String, MemberReport> reports = new ConcurrentHashMap<>();

    /** Endpoints that have left the spec, for as long as they may have requests. Guarded by this. */
    private final List<Endpoint> withdrawn = new ArrayList<>();

    /** The spec that {@link #withdrawn} belongs to; null before the first. Guarded by this. */
    private @Nullable CompiledSpec applied;

    /** Endpoints to which {@link #tryStandbys} is connecting. */
    private final Set<EndpointState> tried = ConcurrentHashMap.newKeySet();

    MemberReports(EventLoops loops, Supplier<CompiledSpec> current, EndpointTrials trials, Prober prober) {
        this.trials = trials;
        this.prober = prober;
        this.loops = loops;
        this.current = current;
    }

    /** Replaces the last report of a member. Locked, or {@link #applyTo} could overwrite a report with the one before it. */
    public synchronized void put(String member, MemberReport report) {
        reports.put(member, report);
        apply(member, report, current.get());
    }

    /** No report will come any more. So requests get 503 where they would wait for the end of a hold. */
    public synchronized void abandonHolds() {
        CompiledSpec spec = current.get();
        spec.forEachEndpoint(endpoint -> {
            endpoint.state().health().abandonHolds();
            if (endpoint.state().health().isHeld()) {
                spec.upstream(endpoint.key().upstream()).queue().wake(Integer.MAX_VALUE);
            }
        });
    }

    /** Whether an application has to be woken before it can take a request. */
    public boolean hasSleepingApplication() {
        CompiledSpec spec = current.get();
        Set<String> sleeping = new HashSet<>();
        spec.forEachEndpoint(endpoint -> {
            if (endpoint.state().health().hold() == Hold.SLEEPING) {
                sleeping.add(endpoint.key().upstream());
            }
        });
        return sleeping.stream()
                .anyMatch(name -> spec.upstream(name).endpoints().stream().noneMatch(Endpoint::fit));
    }

    /** Forgets the reports of all other members. */
    public void retain(Set<String> members) {
        reports.keySet().retainAll(members);
    }

    /** Applies the reports to the endpoints of a spec that is not in force yet. */
    synchronized void applyTo(CompiledSpec next) {
        reports.forEach((member, report) -> apply(member, report, next));
        withdrawn.removeIf(MemberReports::hasFinished);
        withdrawn.addAll(next.removed());
        applied = next;
    }

    private static boolean hasFinished(Endpoint withdrawn) {
        return withdrawn.state().retired() && withdrawn.state().inFlight() == 0;
    }

    /** @param listener gets a member when a request waits for one of its sleeping endpoints; runs on an event loop and must not block */
    public void onSleeperWanted(Consumer<String> listener) {
        trials.onSleeperWanted(endpoint -> listener.accept(endpoint.key().member()));
    }

    /**
     * What the proxy does with the endpoints of a member. Call it after {@link #remainingWork} has answered, so that it has all requests
     * that began before the last report.
     *
     * @param upstreams their local names
     * @return by the same names; only those in which the member has an endpoint
     */
    public synchronized Map<String, UpstreamUsage> usage(String member, Set<String> upstreams) {
        CompiledSpec spec = applied;
        if (spec == null) {
            return Map.of();
        }
        Map<String, List<Endpoint>> earlier = withdrawn.stream()
                .filter(endpoint -> endpoint.key().member().equals(member) && !hasFinished(endpoint))
                .collect(Collectors.groupingBy(endpoint -> endpoint.key().upstream()));
        Map<String, UpstreamUsage> usage = new HashMap<>();
        spec.endpointsOf(member).stream()
                .filter(endpoint -> upstreams.contains(upstreamOf(endpoint)))
                .collect(Collectors.groupingBy(endpoint -> endpoint.key().upstream()))
                .forEach((name, present) -> usage.put(
                        UpstreamSpec.localName(name),
                        UpstreamUsage.of(spec.upstream(name), present, earlier.getOrDefault(name, List.of()))));
        return usage;
    }

    /**
     * Connects to the endpoints of a member that have the weight 0 and have never been reached. The result shows in {@link #usage}.
     *
     * @param upstreams their local names
     */
    public void tryStandbys(String member, Set<String> upstreams) {
        current.get().endpointsOf(member).stream()
                .filter(endpoint -> endpoint.weight() == 0 && upstreams.contains(upstreamOf(endpoint)))
                .filter(endpoint -> !endpoint.state().health().ejection().wasConnected()
                        && !endpoint.state().health().isHeld())
                .filter(endpoint -> !loops.dialer().lacksTunnel(endpoint.address()))
                .limit(MAX_TRIED)
                .filter(endpoint -> tried.add(endpoint.state()))
                .forEach(endpoint -> prober.probe(endpoint.address(), TRY_TIMEOUT, result -> {
                    if (result == Prober.Result.LISTENING) {
                        endpoint.state().connected(System.nanoTime());
                    }
                    tried.remove(endpoint.state());
                }));
    }

    private static void apply(String member, MemberReport report, CompiledSpec spec) {
        for (Endpoint endpoint : spec.endpointsOf(member)) {
            String upstream = endpoint.key().upstream();

            EndpointState state = endpoint.state();
            Hold hold = report.holds().getOrDefault(upstreamOf(endpoint), Hold.NONE);
            state.health()
                    .report(new HealthState.Reported(
                            report.leaving(),
                            isAmong(report.draining(), endpoint),
                            !isAmong(report.notReady(), endpoint),
                            hold));
            if (report.load() != null) {
                state.load(report.load());
            }
            if (!state.health().outOfService() && !state.health().hold().isWorthWaiting()) {
                // Requests may have waited for just this endpoint.
                spec.upstream(upstream).queue().wake(Integer.MAX_VALUE);
            }
        }
    }

    private static boolean isAmong(Set<String> names, Endpoint endpoint) {
        return !names.isEmpty() && (names.contains(upstreamOf(endpoint)) || names.contains(nameOf(endpoint)));
    }

    private static String upstreamOf(Endpoint endpoint) {
        return UpstreamSpec.localName(endpoint.key().upstream());
    }

    private static String nameOf(Endpoint endpoint) {
        return upstreamOf(endpoint) + '/' + endpoint.name();
    }

    /**
     * Finds out what is still in flight to the endpoints of a member that drains or leaves. What the answer leaves out has ended,
     * and nothing new begins there.
     *
     * @param answer called once, on an event loop; must not block. Not called if the proxy is closed meanwhile
     */
    public void remainingWork(String member, Consumer<RemainingWork> answer) {
        // An event loop may have picked an endpoint just before the last report, and counts the request before its next
        // task.
        afterEachLoop(() -> {
            RemainingWork first = count(member);
            // A request that connects again to the same endpoint is not counted for a moment.
            afterEachLoop(() -> answer.accept(first.inFlight().isEmpty() ? count(member) : first));
        });
    }

    private void afterEachLoop(Runnable next) {
        List<Loop> all = loops.loops();
        AtomicInteger left = new AtomicInteger(all.size());
        try {
            for (Loop loop : all) {
                loop.executor().execute(() -> {
                    if (left.decrementAndGet() == 0) {
                        next.run();
                    }
                });
            }
        } catch (RejectedExecutionException e) {
            LOG.trace("the proxy has already been closed");
        }
    }

    private RemainingWork count(String member) {
        CompiledSpec spec = current.get();
        Map<String, Integer> inFlight = new HashMap<>();
        Set<String> needed = new HashSet<>();
        MemberReport report = reports.get(member);
        Set<String> draining = report == null ? Set.of() : report.draining();
        for (Endpoint endpoint : spec.endpointsOf(member)) {
            EndpointState state = endpoint.state();
            if (!state.health().outOfService() && !state.health().has(EndpointFact.LEAVING)) {
                continue;
            }
            String upstream = endpoint.key().upstream();
            boolean replaceable = state.health().outOfService() || hasOther(spec.upstream(upstream), member);
            if (!replaceable) {
                needed.add(UpstreamSpec.localName(upstream));
            }
            int count = state.inFlight();
            boolean named = draining.contains(nameOf(endpoint));
            if (count > 0 && named) {
                inFlight.merge(nameOf(endpoint), count, Integer::sum);
            }
            if (count > 0
                    && (!named
                            || state.health().has(EndpointFact.LEAVING)
                            || draining.contains(upstreamOf(endpoint)))) {
                inFlight.merge(upstreamOf(endpoint), count, Integer::sum);
            }
        }
        return new RemainingWork(inFlight, needed);
    }

    /** Whether an endpoint of another member can take the requests. */
    private static boolean hasOther(Upstream upstream, String member) {
        return upstream.endpoints().stream()
                .anyMatch(other -> !other.key().member().equals(member)
                        && other.fit()
                        && other.weight() > 0
                        && !other.state().health().has(EndpointFact.WAITING));
    }

    /**
     * What is in flight to the endpoints of a member that get no new requests.
     *
     * @param inFlight requests and sessions by upstream, and by endpoint where the member has named one; only those above 0
     * @param needed upstreams of a leaving member that still get requests, because there is no other fit endpoint
     */
    public record RemainingWork(Map<String, Integer> inFlight, Set<String> needed) {
        public RemainingWork {
            inFlight = Map.copyOf(inFlight);
            needed = Set.copyOf(needed);
        }
    }
}
