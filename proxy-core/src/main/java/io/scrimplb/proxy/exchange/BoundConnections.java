package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.transport.loop.Footprint;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Holds the endpoint connections that are reserved for one client connection. They are never pooled, and are closed
 * when the client disconnects.
 *
 * <p>This is needed for schemes such as NTLM, which {@linkplain io.scrimplb.proxy.http.RequestHead#connectionLogin
 * authenticate a whole connection}. Sharing such a connection would give the login to another client.
 */
public final class BoundConnections {
    /**
     * How many endpoint connections one client connection may reserve. A client needs a reserved connection for each
     * application that uses NTLM or a similar login. At the limit, the oldest is closed.
     */
    static final int MAX = 4;

    private final ArrayDeque<Login> idle = new ArrayDeque<>(MAX);

    /** @param forwardedClient the client on whose behalf a trusted proxy has logged in, or null */
    private record Login(Connection connection, @Nullable InetAddress forwardedClient) {}

    /** A connection that waits for the client's next request. */
    public interface Connection {
        EndpointState endpoint();

        /** See {@link io.scrimplb.proxy.upstream.ConnectionPools.Connection#isClean}. */
        boolean isClean();

        void close();
    }

    /** Keeps a connection whose response is complete. */
    public void add(Connection connection, @Nullable InetAddress forwardedClient) {
        if (idle.size() == MAX) {
            idle.removeFirst().connection().close();
        }
        idle.addLast(new Login(connection, forwardedClient));
    }

    /**
     * Removes and returns this client's idle connection to the endpoint, or null if none is usable. An unusable
     * connection is closed.
     */
    @Nullable
    Connection take(EndpointState endpoint, @Nullable InetAddress forwardedClient) {
        for (Login login : idle) {
            Connection connection = login.connection();
            if (connection.endpoint() == endpoint && Objects.equals(login.forwardedClient(), forwardedClient)) {
                idle.remove(login);
                if (!endpoint.health().isExcluded() && connection.isClean()) {
                    return connection;
                }
                connection.close();
                return null;
            }
        }
        return null;
    }

    /** Closes the connections to endpoints that are paused, asleep or no longer configured. */
    public void closeRetired() {
        idle.removeIf(login -> {
            Connection connection = login.connection();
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
        idle.forEach(login -> login.connection().close());
        idle.clear();
    }
}
