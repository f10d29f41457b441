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
 * Records whether requests to endpoints succeed, and queues the endpoints that appear to be failing. Any event loop can
 * add to the queue. A single event loop examines the queued endpoints in the background. Thread-safe.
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
     * An endpoint that seems to be failing and needs a closer look before we eject it.
     *
     * @param suspicion what seems to be wrong, such as missing responses or too many errors
     */
    public record Case(Upstream upstream, Endpoint endpoint, EjectionReason suspicion) {}

    /** Records an attempt that ended without a response. */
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

    /** Records how long a fully sent request has been waiting for its response. */
    void recordWait(Upstream upstream, Endpoint endpoint, long waitedNanos, long nowNanos) {
        EndpointState state = endpoint.state();
        if (hasOthers(upstream)
                && state.health()
                        .stall()
                        .waiting(waitedNanos, state.responseTime().nanos(nowNanos), nowNanos)) {
            examine(new Case(upstream, endpoint, EjectionReason.SILENT));
        }
    }

    /**
     * Records the start of a response.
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
                // A 503 may mean that the application has restarted since its last health check and is not ready yet,
                // so check it now.
                health.suspect(nowNanos);
            }
            long responses = endpoint.state().counters().responses();
            if (health.errors().add(client, responses, nowNanos)) {
                examine(new Case(upstream, endpoint, EjectionReason.ERRORS));
            }
        }
    }

    private void examine(Case trialCase) {
        open.add(trialCase);
        added.run();
    }

    /** @param listener called on any thread when an endpoint needs to be examined; must not block */
    public void onCase(Runnable listener) {
        added = listener;
    }

    /** Returns whether there are no suspected or ejected endpoints. */
    public boolean isEmpty() {
        return open.isEmpty() && ejected.isEmpty();
    }

    /**
     * Returns whether the upstream has more than one endpoint. If not, there is no point in tracking stalls and errors,
     * because requests have nowhere else to go.
     */
    private static boolean hasOthers(Upstream upstream) {
        return upstream.endpoints().size() > 1;
    }

    /** Registers an ejected endpoint for background probing. */
    public void eject(Upstream upstream, Endpoint endpoint) {
        ejected.put(endpoint.state(), new Case(upstream, endpoint, EjectionReason.UNREACHABLE));
        added.run();
        if (!endpoint.version().isEmpty()) {
            versionEjected.run();
        }
    }

    /** @param listener called on an event loop when a versioned endpoint is ejected */
    public void onVersionEjected(Runnable listener) {
        versionEjected = listener;
    }

    /** Asks for the upstream's sleeping endpoints to be woken, because a request has started waiting for them. */
    void wake(Upstream upstream) {
        for (Endpoint endpoint : upstream.endpoints()) {
            if (endpoint.state().health().askToWake()) {
                sleeperWanted.accept(endpoint);
            }
        }
    }

    /** @param listener called on an event loop when a request waits for a sleeping endpoint; must not block */
    public void onSleeperWanted(Consumer<Endpoint> listener) {
        sleeperWanted = listener;
    }

    /**
     * Calls {@code action} for each newly suspected endpoint. The action should check whether the endpoint has really
     * failed.
     */
    public void takeOpen(Consumer<Case> action) {
        for (Case next = open.poll(); next != null; next = open.poll()) {
            action.accept(next);
        }
    }

    /** Calls {@code action} for every endpoint that is still ejected, and stops tracking the others. */
    public void forEachEjected(BiConsumer<Upstream, Endpoint> action) {
        if (ejected.isEmpty()) {
            return;
        }
        ejected.forEach((state, trialCase) -> {
            if (!state.retired() && state.health().ejection().isEjected()) {
                action.accept(trialCase.upstream(), trialCase.endpoint());
                return;
            }
            ejected.remove(state);
            if (!state.retired() && state.health().ejection().isEjected()) {
                // Another thread ejected the endpoint again between the first check and the removal. Put it back,
                // because an ejected endpoint that is missing from this map would never be probed for recovery.
                ejected.put(state, trialCase);
            }
        });
    }
}
