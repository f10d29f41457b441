package io.scrimplb.proxy.upstream;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the pending connections of one exchange or TCP session. There is usually only one. If it is slow, connections
 * to other endpoints are started in parallel, and the first to succeed is used. This is safe for any request, because
 * no data is sent before the winner is known. Confined to one event loop.
 */
public final class ConnectRace {
    private final List<Entrant> entrants = new ArrayList<>(2);

    /** One of the connection attempts that run in parallel for a request. */
    public static final class Entrant {
        private final Endpoint endpoint;
        private final long begunNanos;
        private @Nullable PendingConnection connecting;

        private Entrant(Endpoint endpoint, long begunNanos) {
            this.endpoint = endpoint;
            this.begunNanos = begunNanos;
        }

        public Endpoint endpoint() {
            return endpoint;
        }

        /** Returns the {@link System#nanoTime()} at which the connection attempt began. */
        public long begunNanos() {
            return begunNanos;
        }

        /**
         * Stores the handle with which this connection attempt can be cancelled. It is harmless to call this after the
         * attempt has finished.
         */
        public void setPending(PendingConnection begun) {
            connecting = begun;
        }
    }

    /**
     * Adds a connection to the race. Call this before connecting, because the connection attempt may fail immediately.
     */
    public Entrant enter(Endpoint endpoint, long nowNanos) {
        Entrant entrant = new Entrant(endpoint, nowNanos);
        entrants.add(entrant);
        return entrant;
    }

    /**
     * Removes and returns the entry for an endpoint whose connection has succeeded or failed. Returns null if there is
     * no such entry.
     */
    public @Nullable Entrant end(EndpointState endpoint) {
        for (int i = 0; i < entrants.size(); i++) {
            if (entrants.get(i).endpoint.state() == endpoint) {
                return entrants.remove(i);
            }
        }
        return null;
    }

    public int size() {
        return entrants.size();
    }

    public boolean isEmpty() {
        return entrants.isEmpty();
    }

    /** Returns the most recently started connection, or null if there is none. */
    public @Nullable Entrant last() {
        return entrants.isEmpty() ? null : entrants.get(entrants.size() - 1);
    }

    /**
     * Stops waiting for the pending connection attempts.
     *
     * @param keep false to cancel the attempts. If true, they continue in the background, so that we still learn
     *     whether the endpoints are reachable; see {@link PendingConnection#leave}
     */
    public void stop(boolean keep) {
        while (!entrants.isEmpty()) {
            PendingConnection connecting = entrants.remove(entrants.size() - 1).connecting;
            if (connecting != null && keep) {
                connecting.leave();
            } else if (connecting != null) {
                connecting.abandon();
            }
        }
    }
}
