package io.scrimplb.proxy.transport.loop;

import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;

/**
 * Selects the connections to close when an event loop is short of memory. Clients are chosen in this order:
 *
 * <ol>
 * <li>Any client that holds over a quarter of the used memory.
 * <li>Clients that hold significant memory and have idle or stalled connections.
 * <li>The remaining clients, starting with the one that holds the most memory.
 * </ol>
 *
 * <p>A client's active connections are closed last. Based on "longest queue drop" (Suter et al. 1998).
 *
 * <p>Times are {@link System#nanoTime()} values. Not thread-safe.
 */
final class EvictionOrder {
    /**
     * If one client accounts for more than a quarter of the used memory, that client's connections are closed first.
     */
    private static final int DOMINANT_PART = 4;

    /**
     * Time without activity after which a connection counts as idle. Idle connections are among the first to be closed
     * when memory is short.
     */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * After ten seconds without progress, a request is among the first to be aborted when memory is short. The time is
     * generous because kernel buffering can hide a slow client's progress.
     */
    private static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final Comparator<Entry> CONNECTIONS = Comparator.<Entry, Boolean>comparing(entry -> entry.stale)
            .thenComparingDouble(entry -> entry.byteMillis)
            .reversed();

    private Map<Sweepable, Entry> entries = new IdentityHashMap<>();

    /**
     * Records whether a connection has made progress. Only connections that were passed to this method can be selected
     * for closing.
     */
    void observe(Sweepable holder, long nowNanos) {
        Entry entry = entries.get(holder);
        if (entry == null) {
            entry = new Entry(holder, nowNanos);
            entries.put(holder, entry);
        }
        entry.observe(nowNanos);
    }

    void forget(Sweepable holder) {
        if (!entries.isEmpty()) {
            entries.remove(holder);
        }
    }

    /** Forgets all connections, and frees the memory of their entries. */
    void clear() {
        if (!entries.isEmpty()) {
            entries = new IdentityHashMap<>();
        }
    }

    /**
     * Selects enough connections to free at least {@code bytes} in the given memory area. If that is not possible,
     * selects every connection that uses memory in that area.
     */
    List<Sweepable> choose(Area area, long bytes, long nowNanos) {
        Map<Object, Client> clients = new HashMap<>();
        long all = 0;
        for (Entry entry : entries.values()) {
            entry.weigh(area, nowNanos);
            if (entry.bytes > 0) {
                Client client = clients.computeIfAbsent(entry.holder.memoryOwner(), key -> new Client());
                client.connections.add(entry);
                client.bytes += entry.bytes;
                all += entry.bytes;
            }
        }
        long dominantBytes = all / DOMINANT_PART;
        long modestBytes = all / Math.max(1, clients.size()) / 2;
        PriorityQueue<Client> next =
                new PriorityQueue<>(Comparator.<Client, Boolean>comparing(client -> client.bytes > dominantBytes)
                        .thenComparing(client -> client.bytes >= modestBytes
                                && client.connections.element().isExpendable())
                        .thenComparingLong(client -> client.bytes)
                        .reversed());
        next.addAll(clients.values());
        List<Sweepable> victims = new ArrayList<>();
        for (long left = bytes; left > 0 && !next.isEmpty(); ) {
            Client client = next.remove();
            Entry entry = client.connections.remove();
            victims.add(entry.holder);
            left -= entry.bytes;
            client.bytes -= entry.bytes;
            if (!client.connections.isEmpty()) {
                next.add(client);
            }
        }
        return victims;
    }

    /**
     * Returns the connection to blame in the low-memory warning: the largest busy one from the same source as {@code
     * victim}. We prefer a busy connection because, behind a proxy, only a request reveals the real client's address.
     */
    Sweepable largestOfSameOwner(Sweepable victim) {
        Object owner = victim.memoryOwner();
        Sweepable largest = victim;
        long largestBytes = 0;
        for (Entry entry : entries.values()) {
            if (entry.bytes > largestBytes && entry.holder.memoryOwner().equals(owner) && entry.holder.isBusy()) {
                largest = entry.holder;
                largestBytes = entry.bytes;
            }
        }
        return largest;
    }

    private static final class Client {
        final PriorityQueue<Entry> connections = new PriorityQueue<>(1, CONNECTIONS);
        long bytes;
    }

    /** One connection's statistics, used to decide which connections to close first. */
    private static final class Entry {
        final Sweepable holder;
        long mark;
        long progressNanos;

        /** When the connection's buffers were last seen empty. This keeps idle time from being counted as a stall. */
        long emptyNanos;

        long bytes;
        double byteMillis;
        boolean busy;
        boolean stale;

        Entry(Sweepable holder, long nowNanos) {
            this.holder = holder;
            this.progressNanos = nowNanos;
            this.emptyNanos = nowNanos;
        }

        void observe(long nowNanos) {
            long seen = holder.progressMark();
            if (seen > mark) {
                progressNanos = nowNanos;
            }
            mark = seen;
            if (holder.heldBytes() == 0 && holder.stalledBytes() == 0) {
                emptyNanos = nowNanos;
            }
        }

        boolean isExpendable() {
            return stale || !busy;
        }

        void weigh(Area area, long nowNanos) {
            long stillNanos = nowNanos - progressNanos;
            if (area == Area.HEAP) {
                bytes = holder.heapBytes();
            } else {
                bytes = area == Area.BUFFERS ? holder.heldBytes() : holder.stalledBytes();
                stillNanos = Math.min(stillNanos, nowNanos - emptyNanos);
            }
            busy = holder.isBusy();
            stale = busy ? area != Area.HEAP && stillNanos >= STALLED_NANOS : stillNanos >= IDLE_NANOS;
            byteMillis = (double) bytes * (TimeUnit.NANOSECONDS.toMillis(stillNanos) + 1);
        }
    }
}
