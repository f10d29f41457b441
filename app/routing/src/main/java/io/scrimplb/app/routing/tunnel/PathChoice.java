package io.scrimplb.app.routing.tunnel;

import io.scrimplb.seed.io.Backoff;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Chooses between the tunnel and the direct way for each endpoint of one backend. An endpoint begins in the tunnel, and goes direct when it
 * has accepted a direct connection. It returns to the tunnel when it answers only there. Other endpoints never move it, because it would
 * get another address and lose its state.
 *
 * <p>An application sees each probe that succeeds. So an endpoint that has answered is probed again only while its requests fail. Not
 * thread-safe.
 *
 * @param <E> names an endpoint
 */
final class PathChoice<E> {
    /** Further endpoints keep to the tunnel: each would have to be probed. */
    static final int MAX_PROBED = 32;

    /** Between two probes of an endpoint that has not answered directly. While requests fail, it stays at the first pause. */
    private static final Backoff PAUSE = Backoff.ofMillis(2_000, 30_000);

    /** How an endpoint has answered a probe. */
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

    /** Whether any endpoint is reached directly. */
    boolean isAnyDirect() {
        return ways.values().stream().anyMatch(way -> way.direct);
    }

    /** Sets the endpoints that may be reached directly. A new one has to be probed. */
    void endpoints(Set<E> next) {
        ways.keySet().retainAll(next);
        for (E endpoint : next) {
            if (ways.size() < MAX_PROBED) {
                ways.computeIfAbsent(endpoint, unknown -> new Way());
            }
        }
    }

    /** Forgets the answers, because the backend has another address. */
    void reset() {
        ways.replaceAll((endpoint, before) -> new Way());
    }

    /**
     * The endpoints to probe now. Their next pause begins.
     *
     * @param failing whether requests to an endpoint fail on the direct way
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

    /** Returns whether the way of the endpoint has changed. */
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
