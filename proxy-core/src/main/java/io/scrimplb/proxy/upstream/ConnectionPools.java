package io.scrimplb.proxy.upstream;

import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.health.BlockedWorkerDetector;
import io.scrimplb.proxy.transport.Loop;
import io.scrimplb.proxy.transport.Sweepable;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Idle connections of one event loop, by endpoint. Only used on that loop.
 *
 * <p>The connection that came last is used first. It is the least likely to be closed by the endpoint, and the others can time out.
 */
public final class ConnectionPools<C extends ConnectionPools.Connection> implements Sweepable {
    /**
     * Idle connections for each endpoint. A thousand clients that get their responses in the same turn of the loop return as many
     * connections before one of them sends its next request.
     */
    private static final int MAX_IDLE = 1024;

    /**
     * Pool size from which a request that can use none of the idle connections closes one before it opens its own. Many
     * servers have only 150 to 200 workers, and each connection occupies one.
     */
    private static final int MAX_PASSED_OVER = 32;

    /**
     * Idle time after which a connection is closed to make room for a new one. A busy client would have reused it
     * sooner.
     */
    private static final long REPLACEABLE_NANOS = 1_000_000_000L;

    /** Idle connections for all endpoints together. Each needs a file descriptor here and at the endpoint. */
    private static final int MAX_IDLE_PER_LOOP = 4096;

    /**
     * Idle connections with a {@linkplain Connection#isWide wide} receive buffer. A slow client with many requests would fill all that it finds,
     * and exceed its share of the kernel's memory.
     */
    private static final int MAX_WIDE_PER_LOOP = 8;

    /** Application servers close idle connections after 60 s or more, some after 30 s. This is safely less. */
    public static final long MAX_IDLE_NANOS = 25_000_000_000L;

    /** Connections to close for a {@link BlockedWorkerDetector} between two sweeps, 100 a second. Bounds the cost of a wrong guess. */
    private static final int MAX_UNWANTED = 25;

    private final Loop loop;
    private final Map<EndpointState, List<C>> pools = new IdentityHashMap<>();
    private int idleCount;
    private int wideCount;
    private int unwanted;
    private int sweepIndex = NOT_SWEPT;

    /** A connection that can wait in a pool. */
    public interface Connection {
        /** Whether it is open and nothing has arrived since its last response. Asks the kernel, so call it just before the reuse. */
        boolean isClean();

        /**
         * Returns the only client that may use this connection, to be compared with {@code equals}, or null if any
         * client may. A connection belongs to the first client that sends a body on it. The proxy cannot tell whether
         * the endpoint has read the whole body, and any unread rest would become the beginning of the next request.
         */
        @Nullable
        Object owner();

        /** Whether it has had more than one request. */
        boolean reused();

        /** Whether its receive buffer in the kernel has grown. Must not change while it is idle. */
        boolean isWide();

        /** Tries to shrink its receive buffer. Returns false if a new connection would serve the next request better. */
        boolean narrow();

        void close();

        /** Bytes of heap that it takes. */
        int heapBytes();

        /** Since when it has been idle, as {@link System#nanoTime()}. Stored for the pool. */
        long idleSinceNanos();

        void idleSinceNanos(long nanos);
    }

    public ConnectionPools(Loop loop) {
        this.loop = loop;
    }

    /**
     * Removes a connection from the pool. A request with a body prefers a connection that its sender owns, and other requests prefer one
     * without an owner, so that as many connections as possible can serve everybody.
     *
     * @param sender identifies the client, as in {@link Connection#owner}
     * @param maxIdleNanos longest time that it may have been idle
     * @return null if there is none
     */
    public @Nullable C take(EndpointState endpoint, Object sender, boolean hasBody, long nowNanos, long maxIdleNanos) {
        List<C> pool = pools.get(endpoint);
        while (pool != null && !pool.isEmpty()) {
            int index = findNewest(pool, hasBody ? sender : null, nowNanos, maxIdleNanos);
            if (index < 0) {
                index = findNewest(pool, hasBody ? null : sender, nowNanos, maxIdleNanos);
            }
            if (index < 0) {
                if (shouldMakeRoom(endpoint, pool, nowNanos)) {
                    closeOldest(pool);
                }
                return null;
            }
            C found = pool.remove(index);
            count(found, -1);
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
     * Whether a request that can use none of the idle connections should close the oldest before it opens its own. Otherwise each client
     * that sends a body would add a connection, and on many servers each connection occupies a worker.
     */
    private boolean shouldMakeRoom(EndpointState endpoint, List<C> pool, long nowNanos) {
        return pool.size() >= MAX_PASSED_OVER
                || nowNanos - pool.get(0).idleSinceNanos() > REPLACEABLE_NANOS
                || endpoint.blockedWorker().mayLackWorkers(nowNanos);
    }

    /** Returns the index of the newest connection with this owner, or -1 if there is none or it has been idle for too long. */
    private int findNewest(List<C> pool, @Nullable Object owner, long nowNanos, long maxIdleNanos) {
        for (int i = pool.size() - 1; i >= 0 && nowNanos - pool.get(i).idleSinceNanos() <= maxIdleNanos; i--) {
            if (Objects.equals(owner, pool.get(i).owner())) {
                return i;
            }
        }
        return -1;
    }

    /** Adds a connection. If it returns false, the caller closes the connection. */
    public boolean offer(EndpointState endpoint, C connection, long nowNanos) {
        List<C> pool = pools.get(endpoint);
        if (pool == null) {
            pool = new ArrayList<>();
            pools.put(endpoint, pool);
            if (sweepIndex == NOT_SWEPT) {
                loop.addToSweep(this);
            }
        }
        if (pool.size() >= MAX_IDLE
                || idleCount >= MAX_IDLE_PER_LOOP
                || (connection.isWide() && wideCount >= MAX_WIDE_PER_LOOP && !connection.narrow())
                || endpoint.health().isHeld()
                || endpoint.sendsSurplus(nowNanos)) {
            return false;
        }
        BlockedWorkerDetector worker = endpoint.blockedWorker();
        if (connection.reused()) {
            worker.servedAgain(connection.idleSinceNanos());
        } else {
            worker.servedNew(nowNanos);
        }
        if (!pool.isEmpty()) {
            worker.servesSeveral();
        } else if (unwanted < MAX_UNWANTED && worker.shouldCloseAfterResponse(endpoint.inFlight() == 0, nowNanos)) {
            unwanted++;
            return false;
        }
        count(connection, 1);
        connection.idleSinceNanos(nowNanos);
        pool.add(connection);
        return true;
    }

    /** Removes a connection that was closed. Does nothing if it is not in the pool. */
    public void remove(EndpointState endpoint, C connection) {
        List<C> pool = pools.get(endpoint);
        if (pool != null && pool.removeIf(idle -> idle == connection)) {
            count(connection, -1);
        }
    }

    private void count(C connection, int change) {
        idleCount += change;
        wideCount += connection.isWide() ? change : 0;
    }

    @Override
    public void sweep(long nowNanos) {
        unwanted = 0;
        pools.entrySet().removeIf(entry -> {
            boolean retired = entry.getKey().retired();
            if (retired || entry.getKey().health().isHeld()) {
                closeAll(entry.getValue());
            } else {
                closeOld(entry.getValue(), nowNanos);
                if (!entry.getValue().isEmpty()
                        && entry.getKey().blockedWorker().shouldCloseIdle(nowNanos)) {
                    closeOldest(entry.getValue());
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

    /** Does nothing: idle connections don't delay the end. */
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

    private void closeAll(List<C> pool) {
        while (!pool.isEmpty()) {
            closeOldest(pool);
        }
    }

    private void closeOldest(List<C> pool) {
        C oldest = pool.remove(0);
        count(oldest, -1);
        oldest.close();
    }

    @Override
    public int sweepIndex() {
        return sweepIndex;
    }

    @Override
    public void sweepIndex(int index) {
        sweepIndex = index;
    }
}
