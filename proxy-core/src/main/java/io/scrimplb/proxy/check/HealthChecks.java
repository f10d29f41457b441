package io.scrimplb.proxy.check;

import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.health.HealthCheckState;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.Loop;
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
 * The regular health checks of a proxy. Load balancers in a cluster can divide the endpoints among themselves. Each one then checks its
 * share at every interval and the others' about once a minute. One that finds an unhealthy endpoint tells the others by {@link #doubt}.
 * They check it too and believe only what they see, so a load balancer with a broken network does not mislead the others. An unhealthy
 * endpoint is checked by all of them. Thread-safe.
 */
public final class HealthChecks {
    /**
     * Checks that begin in a second, on average. One by https takes up to 0.7 ms, so all take a fifth of a core at most. Members with join
     * tokens choose interval and protocol, and may have thousands of endpoints.
     */
    static final int MAX_PER_SECOND = 300;

    private final EventLoops loops;
    private final boolean local;
    private final Map<EndpointState, CheckedEndpoint> checked = new IdentityHashMap<>();

    /** When the last first check is due, as {@link System#nanoTime()}. */
    private final AtomicLong lastFirstNanos = new AtomicLong(System.nanoTime());

    private volatile long leastDelayNanos;
    private volatile Predicate<EndpointKey> share = endpoint -> true;
    private volatile Consumer<CheckChange> listener = change -> {};

    /** @param local whether all endpoints are on this host; see {@link HealthCheckState} */
    public HealthChecks(EventLoops loops, boolean local) {
        this.loops = loops;
        this.local = local;
    }

    /** Sets the endpoints to check. Those that are checked already keep their results. */
    public synchronized void follow(Collection<CheckTarget> targets) {
        leastDelayNanos = leastDelayNanos(targets.size());
        Map<EndpointState, CheckedEndpoint> gone = new IdentityHashMap<>(checked);
        for (CheckTarget target : targets) {
            EndpointState state = target.endpoint().state();
            gone.remove(state);
            CheckedEndpoint present = checked.get(state);
            if (present == null) {
                // Always the same loop, so that the end of earlier checks comes before the start of these.
                Loop loop = loops.loops()
                        .get(Math.floorMod(state.hashCode(), loops.loops().size()));
                CheckedEndpoint added = new CheckedEndpoint(this, loop, target);
                checked.put(state, added);
                state.health().checker(added);
                added.restart();
            } else if (present.next(target)) {
                present.loop().executor().execute(() -> present.retarget(target));
            }
        }
        gone.forEach((state, removed) -> {
            checked.remove(state);
            state.health().checker(null);
            removed.loop().executor().execute(removed::stop);
        });
    }

    /** Time until the first check of an endpoint: none, unless others come before it at {@link #MAX_PER_SECOND}. */
    long firstDelayNanos() {
        long now = System.nanoTime();
        return lastFirstNanos.updateAndGet(last ->
                        now + Math.max(0, Math.min(leastDelayNanos, last - now + leastDelayNanos(1))))
                - now;
    }

    /** Whether every endpoint has the result of its first check. */
    public synchronized boolean areAllChecked() {
        return checked.keySet().stream().noneMatch(state -> state.health().has(EndpointFact.UNCHECKED));
    }

    /** Least time between two checks of an endpoint, so that all together keep to {@link #MAX_PER_SECOND}. */
    static long leastDelayNanos(int endpoints) {
        return endpoints * (TimeUnit.SECONDS.toNanos(1) / MAX_PER_SECOND);
    }

    /**
     * Sets which endpoints are this proxy's share. All of them by default.
     *
     * @param endpoints called on event loops; must not block
     */
    public synchronized void share(Predicate<EndpointKey> endpoints) {
        share = endpoints;
        checked.values().forEach(one -> one.loop().executor().execute(one::shareChanged));
    }

    /**
     * Somebody else found endpoints unhealthy. They are checked soon, and one failed check is enough to agree.
     *
     * @param endpoints which ones
     */
    public synchronized void doubt(Predicate<EndpointKey> endpoints) {
        checked.values().stream()
                .filter(one -> endpoints.test(one.key()))
                .forEach(one -> one.loop().executor().execute(one::doubt));
    }

    /**
     * Checks endpoints at once, for somebody who waits for the result. One failure makes them unhealthy.
     *
     * @param endpoints which ones
     * @param answer called on an event loop for each of them, so it must not block; not called for an endpoint that is
     *     removed meanwhile
     */
    public synchronized void checkNow(Predicate<EndpointKey> endpoints, Consumer<LastCheck> answer) {
        checked.values().stream()
                .filter(one -> endpoints.test(one.key()))
                .forEach(one -> one.loop().executor().execute(() -> one.checkNow(answer)));
    }

    /**
     * The last check of each endpoint that was checked at least once.
     *
     * @param endpoints which ones
     */
    public synchronized Map<EndpointKey, LastCheck> last(Predicate<EndpointKey> endpoints) {
        Map<EndpointKey, LastCheck> found = new HashMap<>();
        for (CheckedEndpoint one : checked.values()) {
            if (endpoints.test(one.key()) && !one.last().equals(LastCheck.NONE)) {
                found.put(one.key(), one.last());
            }
        }
        return found;
    }

    /**
     * Sets who is told of changes.
     *
     * @param changes called on event loops; must not block
     */
    public void listen(Consumer<CheckChange> changes) {
        listener = changes;
    }

    /** Stops all checks. Tells nobody. */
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
