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

    private static final class Way {
        private boolean direct;
        private int rounds;
        private long probedNanos;
    }

    private final Map<E, Way> ways = new LinkedHashMap<>();

    boolean isDirect(E endpoint) {
        Way way = ways.get(endpoint);
        return way != null && way.direct;
    }

    boolean isAnyDirect() {
        return ways.values().stream().anyMatch(way -> way.direct);
    }

    /**
     * Sets the endpoints that might be reachable directly. A new endpoint uses the tunnel until a direct test
     * connection succeeds.
     */
    void endpoints(Set<E> next) {
        ways.keySet().retainAll(next);
        for (E endpoint : next) {
            if (ways.size() < MAX_PROBED) {
                ways.computeIfAbsent(endpoint, unknown -> new Way());
            }
        }
    }

    /** Discards all probe results, so that every endpoint uses the tunnel again. */
    void reset() {
        ways.replaceAll((endpoint, before) -> new Way());
    }

    /**
     * Returns the endpoints to probe now, and starts their next backoff interval.
     *
     * @param failing tests whether direct requests to an endpoint are failing
     */
    List<E> due(Predicate<E> failing, long nowNanos) {
        List<E> due = new ArrayList<>();
        ways.forEach((endpoint, way) -> {
            boolean paused = way.rounds > 0
                    && nowNanos - way.probedNanos < PAUSE.after(way.rounds).toNanos();
            if (!paused && (!way.direct || failing.test(endpoint))) {
                way.rounds = way.direct ? 1 : way.rounds + 1;
                way.probedNanos = nowNanos;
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
        Way way = ways.get(endpoint);
        if (way == null || answer == Answer.NONE || way.direct == (answer == Answer.DIRECTLY)) {
            return false;
        }
        way.direct = !way.direct;
        way.rounds = 1;
        return true;
    }
}
