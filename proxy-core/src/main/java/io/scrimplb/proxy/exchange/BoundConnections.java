package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.transport.Footprint;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Connections to endpoints that serve only one client's connection, because the client may be logged in on them (see {@link
 * io.scrimplb.proxy.http.RequestHead#connectionLogin}). They never return to a pool, and close with the client's connection.
 */
public final class BoundConnections {
    /**
     * Limit for one client's connection: one for each application that the client is logged in to. One more closes the oldest, so
     * that a client cannot hold many connections to applications with one of its own.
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

    /** Removes the connection to an endpoint; null if there is none that can be used. */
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

    /** Closes connections to endpoints that are held, or no longer in the spec. */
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

    /** Bytes of heap that the connections take at most. */
    public int heapBytes() {
        return idle.size() * (Footprint.SOCKET + Footprint.TLS);
    }

    public void closeAll() {
        idle.forEach(Connection::close);
        idle.clear();
    }
}
