package io.scrimplb.proxy.upstream;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.health.EjectionReason;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.health.Outcome;
import java.net.InetAddress;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Gets what attempts teach about endpoints, and collects the endpoints that have to be tried or judged in the background. Event loops
 * write, one of them reads. Thread-safe.
 */
public final class EndpointTrials {

    private static final int SERVER_ERROR = 500;
    private static final int UNAVAILABLE = 503;

    private final Map<EndpointState, Case> ejected = new ConcurrentHashMap<>();
    private final Queue<Case> open = new ConcurrentLinkedQueue<>();
    private volatile Runnable added = () -> {};
    private volatile Runnable versionEjected = () -> {};
    private volatile Consumer<Endpoint> sleeperWanted = endpoint -> {};

    /**
     * An endpoint to look at.
     *
     * @param suspicion {@link EjectionReason#SILENT} if it has to be asked whether it works, or else its errors are compared with
     *     those of the other endpoints
     */
    public record Case(Upstream upstream, Endpoint endpoint, EjectionReason suspicion) {}

    /** An attempt has ended without a response. */
    public void failed(Upstream upstream, Endpoint endpoint, Outcome outcome, long nowNanos) {
        EndpointHealth health = endpoint.state().health();
        if (health.isHeld()) {
            return;
        }
        if (outcome == Outcome.RESET) {
            if (hasOthers(upstream) && health.stall().reset(nowNanos)) {
                examine(new Case(upstream, endpoint, EjectionReason.SILENT));
            }
        } else if (outcome != Outcome.TIMEOUT && health.ejection().ended(outcome, nowNanos)) {
            eject(upstream, endpoint);
        }
    }

    /** A request has been waiting for a response since its end was sent. */
    void waiting(Upstream upstream, Endpoint endpoint, long waitedNanos, long nowNanos) {
        EndpointState state = endpoint.state();
        if (hasOthers(upstream)
                && state.health()
                        .stall()
                        .waiting(waitedNanos, state.responseTime().nanos(nowNanos), nowNanos)) {
            examine(new Case(upstream, endpoint, EjectionReason.SILENT));
        }
    }

    /**
     * A response has begun.
     *
     * @param client the client's address
     */
    void responded(@Nullable Upstream upstream, Endpoint endpoint, int status, InetAddress client, long nowNanos) {

        EndpointHealth health = endpoint.state().health();
        if (health.stall().isStalled()) {
            health.stall().answered();
        }
        health.ejection().answered(nowNanos);
        if (status >= SERVER_ERROR && upstream != null && hasOthers(upstream)) {

            if (status == UNAVAILABLE) {
                // It may have restarted between two checks.
                health.doubt(nowNanos);
            }
            long responses = endpoint.state().counters().responses();
            if (health.errors().add(client, responses, nowNanos)) {
                examine(new Case(upstream, endpoint, EjectionReason.ERRORS));
            }
        }
    }

    private void examine(Case one) {
        open.add(one);
        added.run();
    }

    /** @param listener runs on any thread when there is an endpoint to look at; must not block */
    public void onCase(Runnable listener) {
        added = listener;
    }

    /** Whether there is no endpoint to look at. */
    public boolean isEmpty() {
        return open.isEmpty() && ejected.isEmpty();
    }

    /** A single endpoint gets all requests, whatever its answers are. */
    private static boolean hasOthers(Upstream upstream) {
        return upstream.endpoints().size() > 1;
    }

    /** Adds an endpoint that was put aside. */
    public void eject(Upstream upstream, Endpoint endpoint) {
        ejected.put(endpoint.state(), new Case(upstream, endpoint, EjectionReason.UNREACHABLE));
        added.run();
        if (!endpoint.version().isEmpty()) {
            versionEjected.run();
        }
    }

    /** @param listener runs on an event loop when an endpoint with a version is put aside */
    public void onVersionEjected(Runnable listener) {
        versionEjected = listener;
    }

    /** A request has begun to wait for an endpoint of the upstream. */
    void wanted(Upstream upstream) {
        for (Endpoint endpoint : upstream.endpoints()) {
            if (endpoint.state().health().askToWake()) {
                sleeperWanted.accept(endpoint);
            }
        }
    }

    /** @param listener runs on an event loop when a request waits for an endpoint that sleeps; must not block */
    public void onSleeperWanted(Consumer<Endpoint> listener) {
        sleeperWanted = listener;
    }

    /** Takes the endpoints that have to be asked or judged. */
    public void takeOpen(Consumer<Case> action) {
        for (Case next = open.poll(); next != null; next = open.poll()) {
            action.accept(next);
        }
    }

    /** Calls {@code action} for every endpoint that is still aside, and forgets the others. */
    public void forEachEjected(BiConsumer<Upstream, Endpoint> action) {
        if (ejected.isEmpty()) {
            return;
        }
        ejected.forEach((state, one) -> {
            if (!state.retired() && state.health().ejection().isEjected()) {
                action.accept(one.upstream(), one.endpoint());
                return;
            }
            ejected.remove(state);
            if (!state.retired() && state.health().ejection().isEjected()) {
                // An event loop has put it aside again meanwhile. Without trials it would never come back.
                ejected.put(state, one);
            }
        });
    }
}
