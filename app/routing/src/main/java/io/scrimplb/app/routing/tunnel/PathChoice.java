package io.scrimplb.app.routing.tunnel;

import io.scrimplb.io.Backoff;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Decides whether to reach each endpoint of a backend directly or through the tunnel. Not thread-safe.
 *
 * <p>Direct connections are preferred, but must pass a test first. The tunnel is used until then, and remains available
 * as a fallback. Switching changes the endpoint's address, so the proxy sees a new endpoint.
 *
 * @param <E> the type that identifies an endpoint
 */
final class PathChoice<E> {
    /** Maximum number of endpoints to probe. Further endpoints always use the tunnel. */
    static final int MAX_PROBED = 32;

    /**
     * The delay between attempts to reach an endpoint directly. It grows from 2 to 30 seconds while the endpoint stays
     * on the tunnel.
     */
    private static final Backoff PAUSE = Backoff.ofMillis(2_000, 30_000);

    /** The result of probing an endpoint. */
    enum Answer {
        DIRECTLY,
        ONLY_THROUGH_TUNNEL,
        NONE
    }

    private static final class ProbeState {
        private boolean direct;
        private int rounds;
        private long probedNanos;
    }

    private final Map<E, ProbeState> states = new LinkedHashMap<>();

    boolean isDirect(E endpoint) {
        ProbeState state = states.get(endpoint);
        return state != null && state.direct;
    }

    boolean isAnyDirect() {
        return isAnyDirect(endpoint -> true);
    }

    boolean isAnyDirect(Predicate<E> among) {
        return states.entrySet().stream().anyMatch(entry -> entry.getValue().direct && among.test(entry.getKey()));
    }

    /**
     * Sets the endpoints that might be reachable directly. A new endpoint uses the tunnel until a direct test
     * connection succeeds.
     */
    void setEndpoints(Set<E> next) {
        states.keySet().retainAll(next);
        for (E endpoint : next) {
            if (states.size() < MAX_PROBED) {
                states.computeIfAbsent(endpoint, unknown -> new ProbeState());
            }
        }
    }

    /** Discards all probe results, so that every endpoint uses the tunnel again. */
    void reset() {
        states.replaceAll((endpoint, before) -> new ProbeState());
    }

    /**
     * Returns the endpoints to probe now, and starts their next backoff interval.
     *
     * @param failing tests whether direct requests to an endpoint are failing
     */
    List<E> takeDue(Predicate<E> failing, long nowNanos) {
        List<E> due = new ArrayList<>();
        states.forEach((endpoint, state) -> {
            boolean paused = state.rounds > 0
                    && nowNanos - state.probedNanos < PAUSE.after(state.rounds).toNanos();
            if (!paused && (!state.direct || failing.test(endpoint))) {
                state.rounds = state.direct ? 1 : state.rounds + 1;
                state.probedNanos = nowNanos;
                due.add(endpoint);
            }
        });
        return due;
    }

    /**
     * Records the result of a test connection.
     *
     * @return whether the endpoint has now switched between tunneled and direct connections
     */
    boolean answered(E endpoint, Answer answer) {
        ProbeState state = states.get(endpoint);
        if (state == null || answer == Answer.NONE || state.direct == (answer == Answer.DIRECTLY)) {
            return false;
        }
        state.direct = !state.direct;
        state.rounds = 1;
        return true;
    }
}
