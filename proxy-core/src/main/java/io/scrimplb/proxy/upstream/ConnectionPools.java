package io.scrimplb.proxy.upstream;

import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.transport.loop.AbstractSweepable;
import io.scrimplb.proxy.transport.loop.Loop;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Pools the idle connections of one event loop by endpoint. Confined to that event loop.
 *
 * <p>Connections are reused in LIFO order. The most recently used connection is the least likely to be closed by the
 * endpoint, and surplus connections get a chance to time out.
 */
public final class ConnectionPools<C extends ConnectionPools.Connection> extends AbstractSweepable {
    /**
     * The maximum number of idle connections per endpoint. The limit is high because a thousand responses may complete
     * at once under load, and all their connections will be needed again a moment later.
     */
    private static final int MAX_IDLE = 1024;

    /**
     * Once a pool has 32 idle connections, opening another closes the oldest.
     *
     * <p>Idle connections can pile up when each is usable by only one client. Many servers tie up a worker per
     * connection and have only 150 to 200 workers.
     */
    private static final int MAX_PASSED_OVER = 32;

    /**
     * A pooled connection must be idle for one second before a new connection may replace it. A client that pauses
     * briefly between requests can thus reuse its connection.
     */
    private static final long REPLACEABLE_NANOS = 1_000_000_000L;

    /**
     * The same time for a connection that only one client may use. Each new visitor leaves such a connection behind, so
     * with a second, 10 visitors a second would occupy a server with 10 workers.
     */
    private static final long RESERVED_NANOS = 20_000_000L;

    /**
     * The maximum number of idle connections across all endpoints. Each needs a file descriptor in the proxy and at the
     * endpoint.
     */
    private static final int MAX_IDLE_PER_LOOP = 4096;

    /**
     * The idle timeout for pooled connections. It should be shorter than the endpoint's own timeout, which is typically
     * at least 30 seconds.
     */
    public static final long MAX_IDLE_NANOS = 25_000_000_000L;

    /**
     * How many evicted connections are closed in an orderly way each second. Each blocks its local port for a minute
     * (TIME_WAIT), so four event loops stay within the usual 28,000 ports.
     */
    private static final int MAX_ORDERLY_EVICTIONS = 100;

    private final Loop loop;
    private final Map<EndpointState, List<C>> pools = new IdentityHashMap<>();
    private int idleCount;
    private long evictionSecond;
    private int evictions;

    /** A connection that can be pooled. */
    public interface Connection {
        /**
         * Returns whether the connection is open and has received no data since its last response. This queries the
         * kernel, so call it just before reuse.
         */
        boolean isClean();

        /**
         * Returns the client that has reserved this connection, or null if any client may use it. Compare the result
         * with {@code equals}.
         */
        @Nullable
        Object owner();

        void close();

        /** Closes the connection in a way that frees its local port at once. */
        void reset();

        /** Returns the connection's heap usage in bytes. */
        int heapBytes();

        /** Returns the {@link System#nanoTime()} at which the connection became idle, as set by the pool. */
        long idleSinceNanos();

        void setIdleSinceNanos(long nanos);
    }

    /** A request that needs a connection. */
    public interface Borrower {
        /** Returns true if the request must not use a shared connection, and false if it prefers one. */
        boolean isPersonal();

        /** Returns the {@linkplain Connection#owner owner} whose connections the request may use, or null for none. */
        @Nullable
        Object owner();
    }

    public ConnectionPools(Loop loop) {
        this.loop = loop;
    }

    /**
     * Takes a connection from the pool.
     *
     * @param maxIdleNanos the longest acceptable idle time
     * @return a connection, or null if none is suitable
     */
    public @Nullable C take(EndpointState endpoint, Borrower borrower, long nowNanos, long maxIdleNanos) {
        List<C> pool = pools.get(endpoint);
        while (pool != null && !pool.isEmpty()) {
            int index = borrower.isPersonal() ? -1 : findNewest(pool, null, nowNanos, maxIdleNanos);
            Object client = index < 0 ? borrower.owner() : null;
            if (client != null) {
                index = findNewest(pool, client, nowNanos, maxIdleNanos);
            }
            if (index < 0) {
                makeRoom(pool, nowNanos);
                break;
            }
            C found = pool.remove(index);
            idleCount--;
            if (!endpoint.sendsSurplus(nowNanos)
                    && !endpoint.health().outdates(found.idleSinceNanos())
                    && found.isClean()) {
                return found;
            }
            found.close();
        }
        return null;
    }

    /**
     * Closes the oldest idle connection, if necessary, before a new one is opened. Idle connections can pile up when
     * each is usable by only one client. Left open, they could occupy all of the endpoint's workers.
     */
    private void makeRoom(List<C> pool, long nowNanos) {
        for (int i = 0; i < pool.size() && nowNanos - pool.get(i).idleSinceNanos() > RESERVED_NANOS; i++) {
            if (pool.get(i).owner() != null || nowNanos - pool.get(i).idleSinceNanos() > REPLACEABLE_NANOS) {
                evict(pool, i, nowNanos);
                return;
            }
        }
        if (pool.size() >= MAX_PASSED_OVER) {
            evict(pool, 0, nowNanos);
        }
    }

    /** Some servers log every reset, so connections are reset only when orderly closes would use up the local ports. */
    private void evict(List<C> pool, int index, long nowNanos) {
        long second = TimeUnit.NANOSECONDS.toSeconds(nowNanos);
        evictions = second == evictionSecond ? evictions + 1 : 1;
        evictionSecond = second;
        idleCount--;
        C evicted = pool.remove(index);
        if (evictions <= MAX_ORDERLY_EVICTIONS) {
            evicted.close();
        } else {
            evicted.reset();
        }
    }

    /**
     * Returns the index of the most recently used connection that is reserved for the client {@code owner}. Pass null
     * to find an unreserved connection. Returns -1 if no such connection was used within {@code maxIdleNanos}.
     */
    private int findNewest(List<C> pool, @Nullable Object owner, long nowNanos, long maxIdleNanos) {
        for (int i = pool.size() - 1; i >= 0 && nowNanos - pool.get(i).idleSinceNanos() <= maxIdleNanos; i--) {
            if (Objects.equals(owner, pool.get(i).owner())) {
                return i;
            }
        }
        return -1;
    }

    /** Offers a connection to the pool. Returns false if it is rejected, in which case the caller must close it. */
    public boolean offer(EndpointState endpoint, C connection, long nowNanos) {
        List<C> pool = pools.get(endpoint);
        if (pool == null) {
            pool = new ArrayList<>();
            pools.put(endpoint, pool);
            if (sweepIndex() == NOT_SWEPT) {
                loop.addToSweep(this);
            }
        }
        if (pool.size() >= MAX_IDLE
                || idleCount >= MAX_IDLE_PER_LOOP
                || endpoint.health().isHeld()
                || endpoint.sendsSurplus(nowNanos)) {
            return false;
        }
        idleCount++;
        connection.setIdleSinceNanos(nowNanos);
        pool.add(connection);
        return true;
    }

    /** Removes a connection that was closed. Does nothing if it is not in the pool. */
    public void remove(EndpointState endpoint, C connection) {
        List<C> pool = pools.get(endpoint);
        if (pool != null && pool.removeIf(idle -> idle == connection)) {
            idleCount--;
        }
    }

    @Override
    public void sweep(long nowNanos) {
        pools.entrySet().removeIf(entry -> {
            boolean retired = entry.getKey().retired();
            if (retired || entry.getKey().health().isHeld()) {
                closeAll(entry.getValue());
            } else {
                closeOld(entry.getValue(), nowNanos);
                if (entry.getKey().inFlight() > 0) {
                    closeReserved(entry.getKey(), entry.getValue(), nowNanos);
                }
            }
            return retired;
        });
        if (idleCount == 0) {
            pools.clear();
            loop.removeFromSweep(this);
        }
    }

    @Override
    public long heapBytes() {
        long bytes = 0;
        for (List<C> pool : pools.values()) {
            if (!pool.isEmpty()) {
                bytes += (long) pool.size() * pool.get(0).heapBytes();
            }
        }
        return bytes;
    }

    /** Does nothing, because idle connections do not delay shutdown. */
    @Override
    public void drain() {}

    @Override
    public void abort() {
        pools.values().forEach(this::closeAll);
    }

    private void closeOld(List<C> pool, long nowNanos) {
        while (!pool.isEmpty() && nowNanos - pool.get(0).idleSinceNanos() > MAX_IDLE_NANOS) {
            closeOldest(pool);
        }
    }

    /** A connection that only one client may use must not occupy a worker for long while others have requests. */
    private void closeReserved(EndpointState endpoint, List<C> pool, long nowNanos) {
        for (C connection : List.copyOf(pool)) {
            if (connection.owner() != null && nowNanos - connection.idleSinceNanos() > RESERVED_NANOS) {
                remove(endpoint, connection);
                connection.close();
            }
        }
    }

    private void closeAll(List<C> pool) {
        while (!pool.isEmpty()) {
            closeOldest(pool);
        }
    }

    private void closeOldest(List<C> pool) {
        C oldest = pool.remove(0);
        idleCount--;
        oldest.close();
    }
}
