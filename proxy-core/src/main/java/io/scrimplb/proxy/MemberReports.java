package io.scrimplb.proxy;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.health.HealthState;
import io.scrimplb.proxy.health.Hold;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.proxy.upstream.EndpointTrials;
import io.scrimplb.proxy.upstream.Upstream;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies what cluster members report about their endpoints, for example that one is draining or asleep. Reports change
 * the endpoints' state directly, so no new spec has to be compiled. Thread-safe.
 */
public final class MemberReports {
    private static final Logger log = LoggerFactory.getLogger(MemberReports.class);

    /** Maximum number of endpoints probed per call to {@link #tryStandbys}. */
    private static final int MAX_TRIED = 4;

    private static final Duration TRY_TIMEOUT = Duration.ofSeconds(2);

    private final EventLoops loops;
    private final EndpointTrials trials;
    private final Prober prober;
    private final Supplier<CompiledSpec> current;
    /** The latest report of each member, kept so that it can be applied to endpoints added later. */
    private final Map<String, MemberReport> reports = new ConcurrentHashMap<>();

    /** Endpoints that were removed from the spec but may still have requests in flight. Guarded by {@code this}. */
    private final List<Endpoint> withdrawn = new ArrayList<>();

    /**
     * The most recently applied spec, or null if there is none yet. Guarded by {@code this}, and updated together with
     * the {@code withdrawn} list.
     */
    private @Nullable CompiledSpec applied;

    /** The endpoints that {@link #tryStandbys} is probing right now, tracked so that none is probed twice at once. */
    private final Set<EndpointState> tried = ConcurrentHashMap.newKeySet();

    /** The {@link System#nanoTime()} at which {@link #keepAwake} expires, by upstream. Guarded by {@code this}. */
    private final Map<String, Long> awakeUntilNanos = new HashMap<>();

    MemberReports(EventLoops loops, Supplier<CompiledSpec> current, EndpointTrials trials, Prober prober) {
        this.trials = trials;
        this.prober = prober;
        this.loops = loops;
        this.current = current;
    }

    /**
     * Replaces the latest report of a member. Synchronized so that {@link #applyTo} cannot overwrite it with an older
     * report.
     */
    public synchronized void put(String member, MemberReport report) {
        reports.put(member, report);
        apply(member, report, current.get());
    }

    /**
     * Answers requests for paused or sleeping applications with 503. Such requests normally wait until a member reports
     * that the application has resumed. Call this when no more reports will arrive, so that they do not wait in vain.
     */
    public synchronized void abandonHolds() {
        CompiledSpec spec = current.get();
        spec.forEachEndpoint(endpoint -> {
            endpoint.state().health().abandonHolds();
            if (endpoint.state().health().isHeld()) {
                spec.upstream(endpoint.key().upstream()).queue().wake(Integer.MAX_VALUE);
            }
        });
    }

    /** Returns the names of a member's paused or sleeping upstreams for which requests are waiting. */
    public Set<String> awaited(String member) {
        CompiledSpec spec = current.get();
        Set<String> names = new HashSet<>();
        for (Endpoint endpoint : spec.endpointsOf(member)) {
            EndpointHealth health = endpoint.state().health();
            if (health.hold().isWorthWaiting()
                    && !health.outOfService()
                    && spec.upstream(endpoint.key().upstream()).queue().size() > 0) {
                names.add(upstreamOf(endpoint));
            }
        }
        return names;
    }

    /**
     * For the given time, makes {@link #usage} report a waiting request for an upstream, so that the member starts it.
     *
     * @param upstream the name
     * @return the upstream's state on that member, or empty if it has no endpoint there
     */
    public synchronized Optional<WakeProgress> keepAwake(String member, String upstream, Duration time) {
        boolean found = false;
        boolean starting = false;
        Map<InetSocketAddress, String> running = new HashMap<>();
        for (Endpoint endpoint : current.get().endpointsOf(member)) {
            if (!upstreamOf(endpoint).equals(upstream)) {
                continue;
            }
            found = true;
            EndpointHealth health = endpoint.state().health();
            if (!health.outOfService() && endpoint.weight() > 0) {
                awakeUntilNanos.put(endpoint.key().upstream(), loops.nanoTime() + time.toNanos());
                starting |= health.hold().isWorthWaiting();
                if (!health.isHeld()) {
                    running.put(endpoint.address(), endpoint.name());
                }
            }
        }
        return found ? Optional.of(new WakeProgress(starting && running.isEmpty(), running)) : Optional.empty();
    }

    /** Amends a member's last report, as if the member had reported the outcome of starting an upstream. */
    synchronized void endHold(String member, String upstream, boolean started) {
        MemberReport last = reports.getOrDefault(member, new MemberReport(false, Set.of(), Set.of(), null, Map.of()));
        Map<String, Hold> holds = new HashMap<>(last.holds());
        holds.put(upstream, started ? Hold.NONE : Hold.START_FAILED);
        Set<String> notReady = new HashSet<>(last.notReady());
        notReady.removeIf(name -> name.equals(upstream) || name.startsWith(upstream + '/'));
        put(member, new MemberReport(last.leaving(), last.draining(), notReady, last.load(), holds));
    }

    /** Discards the reports of all members except the given members. */
    public void retain(Set<String> members) {
        reports.keySet().retainAll(members);
    }

    /**
     * Applies each member's latest status report to a new spec. Call this before the spec takes effect. Otherwise,
     * requests could reach a newly added endpoint that is already draining.
     */
    synchronized void applyTo(CompiledSpec next) {
        reports.forEach((member, report) -> apply(member, report, next));
        withdrawn.removeIf(MemberReports::hasFinished);
        withdrawn.addAll(next.removed());
        for (Endpoint removed : next.removed()) {
            String name = removed.key().upstream();
            if (next.hasUpstream(name)) {
                boolean restarting = removed.state().health().has(EndpointFact.LEAVING)
                        && !removed.state().health().outOfService()
                        && loops.dialer().lacksTunnel(removed.address());
                next.upstream(name).queue().endpointRemoved(restarting, loops.nanoTime());
            }
        }
        applied = next;
    }

    private static boolean hasFinished(Endpoint withdrawn) {
        return withdrawn.state().retired() && withdrawn.state().inFlight() == 0;
    }

    /**
     * Registers a listener for waking up applications. It is called when a request is waiting for a sleeping
     * application.
     *
     * @param listener receives the name of the application's member. Runs on an event loop and must not block
     */
    public void onSleeperWanted(Consumer<String> listener) {
        trials.onSleeperWanted(endpoint -> listener.accept(endpoint.key().member()));
    }

    /**
     * Returns the role and the in-flight requests of each endpoint of a member. Wait for {@link #countRemainingWork} to
     * complete first, or requests that have only just started may be missed.
     *
     * @param upstreams the names of the upstreams to include
     * @return the usage by name, omitting upstreams in which the member has no endpoint
     */
    public synchronized Map<String, UpstreamUsage> usage(String member, Set<String> upstreams) {
        CompiledSpec spec = applied;
        if (spec == null) {
            return Map.of();
        }
        Map<String, List<Endpoint>> earlier = withdrawn.stream()
                .filter(endpoint -> endpoint.key().member().equals(member) && !hasFinished(endpoint))
                .collect(Collectors.groupingBy(endpoint -> endpoint.key().upstream()));
        awakeUntilNanos.values().removeIf(until -> loops.nanoTime() - until >= 0);
        Map<String, UpstreamUsage> usage = new HashMap<>();
        spec.endpointsOf(member).stream()
                .filter(endpoint -> upstreams.contains(upstreamOf(endpoint)))
                .collect(Collectors.groupingBy(endpoint -> endpoint.key().upstream()))
                .forEach((name, present) -> usage.put(
                        name,
                        UpstreamUsage.of(
                                spec.upstream(name),
                                present,
                                earlier.getOrDefault(name, List.of()),
                                awakeUntilNanos.containsKey(name),
                                loops.nanoTime())));
        return usage;
    }

    /**
     * Probes the endpoints to which a member wants to switch, which may get no traffic to reveal faults. Endpoints that
     * have already accepted a connection are skipped. The results appear later in {@link #usage}.
     *
     * @param upstreams the names of the upstreams to test
     */
    public void tryStandbys(String member, Set<String> upstreams) {
        current.get().endpointsOf(member).stream()
                .filter(endpoint -> upstreams.contains(upstreamOf(endpoint)))
                .filter(endpoint -> !endpoint.state().health().ejection().wasConnected()
                        && !endpoint.state().health().isHeld())
                .filter(endpoint -> !loops.dialer().lacksTunnel(endpoint.address()))
                .limit(MAX_TRIED)
                .filter(endpoint -> tried.add(endpoint.state()))
                .forEach(endpoint -> prober.probe(endpoint.address(), TRY_TIMEOUT, result -> {
                    if (result == Prober.Result.LISTENING) {
                        endpoint.state().connected(loops.nanoTime());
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
                // The endpoint is available, so wake the application's queued requests.
                spec.upstream(upstream).queue().wake(Integer.MAX_VALUE);
            }
        }
    }

    private static boolean isAmong(Set<String> names, Endpoint endpoint) {
        return !names.isEmpty() && (names.contains(upstreamOf(endpoint)) || names.contains(nameOf(endpoint)));
    }

    private static String upstreamOf(Endpoint endpoint) {
        return endpoint.key().upstream();
    }

    private static String nameOf(Endpoint endpoint) {
        return upstreamOf(endpoint) + '/' + endpoint.name();
    }

    /**
     * Counts the unfinished requests on each of a member's draining endpoints. If the member is leaving the cluster,
     * all its endpoints count as draining. The result omits endpoints that have finished draining.
     *
     * @param answer called once on an event loop, unless the proxy closes first; must not block
     */
    public void countRemainingWork(String member, Consumer<RemainingWork> answer) {
        // Wait for every event loop to finish its current task before counting. A loop may have picked the endpoint
        // just before the drain began, without having counted that request yet.
        runAfterEachLoop(() -> {
            RemainingWork first = count(member);
            // Confirm a count of zero by counting again. A request briefly drops out of the count while it reconnects
            // to its endpoint, so the first count may have missed it.
            runAfterEachLoop(() -> answer.accept(first.inFlight().isEmpty() ? count(member) : first));
        });
    }

    private void runAfterEachLoop(Runnable next) {
        try {
            loops.runAfterEachLoop(next);
        } catch (RejectedExecutionException e) {
            log.trace("the proxy has already been closed");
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
                needed.add(upstream);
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

    /** Returns whether the upstream would still have a usable endpoint without {@code member}. */
    private static boolean hasOther(Upstream upstream, String member) {
        return upstream.endpoints().stream()
                .anyMatch(other -> !other.key().member().equals(member)
                        && other.fit()
                        && other.weight() > 0
                        && !other.state().health().has(EndpointFact.WAITING));
    }

    /**
     * The work that remains on a member's draining endpoints.
     *
     * @param inFlight the number of requests and sessions, omitting zeros. The key identifies what is being drained: an
     *     upstream name, or {@code upstream/endpoint} for an individual endpoint
     * @param needed the upstreams that still depend on this member because they have no other usable endpoint
     */
    public record RemainingWork(Map<String, Integer> inFlight, Set<String> needed) {
        public RemainingWork {
            inFlight = Map.copyOf(inFlight);
            needed = Set.copyOf(needed);
        }
    }
}
