package io.scrimplb.proxy.transport;

import io.scrimplb.proxy.transport.MemoryBudget.Area;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;

/**
 * Chooses the connections of an event loop that are closed when memory is short. The client that holds most loses one, again and again
 * ("longest queue drop", Suter et al. 1998). Times are {@link System#nanoTime()}; not thread-safe.
 *
 * <p>An attacker with many addresses holds little with each. So unless one client dominates, connections without a request and stale ones
 * go first, except those of clients that hold far less than the mean. Among a client's connections the stale ones go first, then those with
 * the largest product of bytes and time without progress.
 */
final class EvictionOrder {
    /** A client dominates if it has more than this part of what is held. */
    private static final int DOMINANT_PART = 4;

    /** After this time without progress, a connection without a request is stale. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The same for the buffers of a request. A steady download shows no progress while the kernel sends what it has. */
    private static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final Comparator<Entry> CONNECTIONS = Comparator.<Entry, Boolean>comparing(entry -> entry.stale)
            .thenComparingDouble(entry -> entry.byteMillis)
            .reversed();

    private Map<Sweepable, Entry> entries = new IdentityHashMap<>();

    /** Notes whether a holder has made progress. Only observed holders can be chosen. */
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

    /** Forgets all holders, and frees the memory of their entries. */
    void clear() {
        if (!entries.isEmpty()) {
            entries = new IdentityHashMap<>();
        }
    }

    /** Returns holders that together hold at least so many bytes, or all that hold any. */
    List<Sweepable> choose(Area area, long bytes, long nowNanos) {
        Map<Long, Client> clients = new HashMap<>();
        long all = 0;
        for (Entry entry : entries.values()) {
            entry.weigh(area, nowNanos);
            if (entry.bytes > 0) {
                Client client = clients.computeIfAbsent(entry.client, key -> new Client());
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

    private static final class Client {
        final PriorityQueue<Entry> connections = new PriorityQueue<>(1, CONNECTIONS);
        long bytes;
    }

    /** A holder, its progress, and its weight in the current choice. */
    private static final class Entry {
        final Sweepable holder;
        final long client;
        long mark;
        long progressNanos;

        /** When it last held no buffers. A connection that was quiet for an hour has not stalled for an hour. */
        long emptyNanos;

        long bytes;
        double byteMillis;
        boolean busy;
        boolean stale;

        Entry(Sweepable holder, long nowNanos) {
            this.holder = holder;
            this.client = ClientAddresses.clientKey(holder.clientChannel());
            this.progressNanos = nowNanos;
            this.emptyNanos = nowNanos;
        }

        void observe(long nowNanos) {
            long seen = holder.progressMark();
            if (seen > mark) {
                progressNanos = nowNanos;
            }
            mark = seen;
            if (holder.heldBytes() == 0 && holder.kernelBytes() == 0) {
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
                bytes = area == Area.BUFFERS ? holder.heldBytes() : holder.kernelBytes();
                stillNanos = Math.min(stillNanos, nowNanos - emptyNanos);
            }
            busy = holder.isBusy();
            stale = busy ? area != Area.HEAP && stillNanos >= STALLED_NANOS : stillNanos >= IDLE_NANOS;
            byteMillis = (double) bytes * (TimeUnit.NANOSECONDS.toMillis(stillNanos) + 1);
        }
    }
}
