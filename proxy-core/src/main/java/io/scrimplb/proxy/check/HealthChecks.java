package io.scrimplb.proxy.check;

import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.health.HealthCheckState;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import java.util.Collection;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Runs the periodic health checks of a proxy. Thread-safe.
 *
 * <p>Load balancers can divide the endpoints among themselves. Each checks its own share at the configured interval,
 * and the rest about once a minute.
 *
 * <p>A failed check is reported to the peers; see {@link #suspect}. The fault may be local, so each peer verifies the
 * report. All load balancers then check the endpoint until it recovers.
 */
public final class HealthChecks {
    /**
     * Maximum average number of checks started per second. Without a limit, an untrusted member could overload the
     * proxy by announcing thousands of HTTPS endpoints with a short check interval. An HTTPS check takes up to 0.7 ms,
     * so at this rate checks use at most a fifth of a core.
     */
    static final int MAX_PER_SECOND = 300;

    private final EventLoops loops;
    private final boolean local;
    private final Map<EndpointState, CheckedEndpoint> checked = new IdentityHashMap<>();

    /**
     * The {@link System#nanoTime()} at which the most recently added endpoint gets its first check. First checks are
     * staggered to avoid a burst.
     */
    private final AtomicLong lastFirstNanos = new AtomicLong(System.nanoTime());

    private volatile long leastDelayNanos;
    private volatile Predicate<EndpointKey> share = endpoint -> true;
    private volatile Consumer<CheckChange> listener = change -> {};

    /** @param local whether all endpoints are on this host; see {@link HealthCheckState} */
    public HealthChecks(EventLoops loops, boolean local) {
        this.loops = loops;
        this.local = local;
    }

    /** Sets the endpoints to check. Endpoints that are already being checked keep their results. */
    public synchronized void follow(Collection<CheckTarget> targets) {
        leastDelayNanos = leastDelayNanos(targets.size());
        Map<EndpointState, CheckedEndpoint> gone = new IdentityHashMap<>(checked);
        for (CheckTarget target : targets) {
            EndpointState state = target.endpoint().state();
            gone.remove(state);
            CheckedEndpoint present = checked.get(state);
            if (present == null) {
                // Choose the event loop by hash, so that an endpoint that is removed and added again gets the same
                // loop. This guarantees that its old checker stops before the new one starts.
                Loop loop = loops.loops()
                        .get(Math.floorMod(state.hashCode(), loops.loops().size()));
                CheckedEndpoint added = new CheckedEndpoint(this, loop, target);
                checked.put(state, added);
                state.health().setChecker(added);
                added.restart();
            } else if (present.updateTarget(target)) {
                present.loop().executor().execute(() -> present.retarget(target));
            }
        }
        gone.forEach((state, removed) -> {
            checked.remove(state);
            state.health().setChecker(null);
            removed.loop().executor().execute(removed::stop);
        });
    }

    /**
     * Returns the delay before an endpoint's initial check. It is zero unless a delay is needed to stay within {@link
     * #MAX_PER_SECOND}.
     */
    long firstDelayNanos() {
        long now = System.nanoTime();
        return lastFirstNanos.updateAndGet(last ->
                        now + Math.max(0, Math.min(leastDelayNanos, last - now + leastDelayNanos(1))))
                - now;
    }

    /** Returns whether every endpoint has completed its initial check. */
    public synchronized boolean areAllChecked() {
        return checked.keySet().stream().noneMatch(state -> state.health().has(EndpointFact.UNCHECKED));
    }

    /**
     * Returns how long to wait between two checks of the same endpoint, so that all endpoints together stay within
     * {@link #MAX_PER_SECOND}. For example, with 600 endpoints, each is checked at most every two seconds.
     */
    static long leastDelayNanos(int endpoints) {
        return endpoints * (TimeUnit.SECONDS.toNanos(1) / MAX_PER_SECOND);
    }

    /**
     * Assigns this proxy its share of the endpoints, for when several load balancers divide the health checks among
     * themselves. Until this method is called, the proxy checks all endpoints.
     *
     * @param endpoints tests whether an endpoint belongs to the share. Called on event loops, so it must not block
     */
    public synchronized void share(Predicate<EndpointKey> endpoints) {
        share = endpoints;
        checked.values().forEach(check -> check.loop().executor().execute(check::shareChanged));
    }

    /**
     * Schedules an early check of endpoints that a peer found unhealthy. A single failed check confirms the report.
     *
     * @param endpoints selects the endpoints
     */
    public synchronized void suspect(Predicate<EndpointKey> endpoints) {
        checked.values().stream()
                .filter(check -> endpoints.test(check.key()))
                .forEach(check -> check.loop().executor().execute(check::suspect));
    }

    /**
     * Checks endpoints immediately. A single failure marks an endpoint unhealthy.
     *
     * @param endpoints selects the endpoints
     * @param answer called on an event loop with each endpoint's result, unless the endpoint is removed first; must not
     *     block
     */
    public synchronized void checkNow(Predicate<EndpointKey> endpoints, Consumer<LastCheck> answer) {
        checked.values().stream()
                .filter(check -> endpoints.test(check.key()))
                .forEach(check -> check.loop().executor().execute(() -> check.checkNow(answer)));
    }

    /**
     * Returns the latest check result of each selected endpoint. Omits endpoints that have never been checked.
     *
     * @param endpoints returns true for the endpoints to include
     */
    public synchronized Map<EndpointKey, LastCheck> last(Predicate<EndpointKey> endpoints) {
        Map<EndpointKey, LastCheck> found = new HashMap<>();
        for (CheckedEndpoint check : checked.values()) {
            if (endpoints.test(check.key()) && !check.last().equals(LastCheck.NONE)) {
                found.put(check.key(), check.last());
            }
        }
        return found;
    }

    /**
     * Sets the listener for health changes.
     *
     * @param changes called on event loops; must not block
     */
    public void listen(Consumer<CheckChange> changes) {
        listener = changes;
    }

    /** Stops all checks without notifying the listener. */
    public void close() {
        listener = change -> {};
        follow(List.of());
    }

    long leastDelayNanos() {
        return leastDelayNanos;
    }

    EventLoops loops() {
        return loops;
    }

    boolean local() {
        return local;
    }

    boolean isOwn(EndpointKey endpoint) {
        return share.test(endpoint);
    }

    void changed(CheckChange change) {
        listener.accept(change);
    }
}
