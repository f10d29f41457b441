package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.transport.Footprint;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Holds endpoint connections that are reserved for one client connection because the client may have authenticated on
 * them (see {@link io.scrimplb.proxy.http.RequestHead#connectionLogin}). They are never pooled, and are closed together
 * with the client connection.
 */
public final class BoundConnections {
    /**
     * Maximum number of bound connections per client connection. A client needs one per application that it is logged
     * in to. Beyond the limit, the oldest is closed, so that one client connection cannot tie up many endpoint
     * connections.
     */
    static final int MAX = 4;

    private final ArrayDeque<Connection> idle = new ArrayDeque<>(MAX);

    /** A connection that waits for the client's next request. */
    public interface Connection {
        EndpointState endpoint();

        /** See {@link io.scrimplb.proxy.upstream.ConnectionPools.Connection#isClean}. */
        boolean isClean();

        void close();
    }

    /** Keeps a connection whose response is complete. */
    public void add(Connection connection) {
        if (idle.size() == MAX) {
            idle.removeFirst().close();
        }
        idle.addLast(connection);
    }

    /** Removes and returns the connection to an endpoint, or returns null if there is no usable connection. */
    @Nullable
    Connection take(EndpointState endpoint) {
        for (Connection connection : idle) {
            if (connection.endpoint() == endpoint) {
                idle.remove(connection);
                if (!endpoint.health().isExcluded() && connection.isClean()) {
                    return connection;
                }
                connection.close();
                return null;
            }
        }
        return null;
    }

    /** Closes connections to endpoints that have been suspended by their member or removed from the spec. */
    public void closeRetired() {
        idle.removeIf(connection -> {
            boolean retired = connection.endpoint().retired()
                    || connection.endpoint().health().isHeld();
            if (retired) {
                connection.close();
            }
            return retired;
        });
    }

    /** Returns an upper bound on the heap used by the connections. */
    public int heapBytes() {
        return idle.size() * (Footprint.SOCKET + Footprint.TLS);
    }

    public void closeAll() {
        idle.forEach(Connection::close);
        idle.clear();
    }
}
