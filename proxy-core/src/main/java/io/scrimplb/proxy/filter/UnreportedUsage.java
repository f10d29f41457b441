package io.scrimplb.proxy.filter;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A fixed-size table of per-client request counts that have not yet been reported to other load balancers. When it is
 * full, it keeps the clients that are closest to their limit. Any thread may add entries without locking, but only one
 * thread may remove them.
 */
final class UnreportedUsage {
    private static final int WAYS = 4;

    /**
     * A request count that marks an entry as removed from the table. The value stays negative when incremented, so a
     * thread still using the entry knows to create a new one.
     */
    private static final int TAKEN = Integer.MIN_VALUE;

    private static final class Entry {
        final long limit;
        final long client;
        final AtomicInteger requests = new AtomicInteger(1);

        /** The fraction of the client's token bucket that is used up, from 0 to 1. */
        volatile float used;

        Entry(long limit, long client, float used) {
            this.limit = limit;
            this.client = client;
            this.used = used;
        }
    }

    /** A snapshot of an entry, for sorting. */
    private record Candidate(int slot, Entry entry, float used) {}

    private final AtomicReferenceArray<@Nullable Entry> slots;
    private volatile boolean empty = true;

    /** @param clients the capacity, which must be a power of two */
    UnreportedUsage(int clients) {
        slots = new AtomicReferenceArray<>(clients);
    }

    /**
     * Counts one request for the next report to the other load balancers. The table takes no locks, so a request may go
     * uncounted if two threads write the same entry at once.
     */
    void add(long limit, long client, float used) {
        int first = (int) (client & slots.length() / WAYS - 1) * WAYS;
        int weakest = -1;
        float least = used;
        for (int slot = first; slot < first + WAYS; slot++) {
            Entry occupant = slots.get(slot);
            if (occupant != null && occupant.client == client && occupant.requests.getAndIncrement() > 0) {
                occupant.used = used;
                return;
            }
            float occupantUse = occupant == null ? -1 : occupant.used;
            if (occupantUse < least) {
                least = occupantUse;
                weakest = slot;
            }
        }
        if (weakest >= 0) {
            slots.set(weakest, new Entry(limit, client, used));
            empty = false;
        }
    }

    /** Removes and returns up to {@code most} entries, preferring the clients that are closest to their limit. */
    List<ClientRates.Usage> take(int most) {
        if (empty) {
            return List.of();
        }
        empty = true;
        List<Candidate> all = new ArrayList<>();
        for (int slot = 0; slot < slots.length(); slot++) {
            Entry entry = slots.get(slot);
            if (entry != null) {
                all.add(new Candidate(slot, entry, entry.used));
            }
        }
        if (all.size() > most) {
            empty = false;
            all.sort(Comparator.comparingDouble(Candidate::used).reversed());
        }
        List<ClientRates.Usage> taken = new ArrayList<>();
        for (Candidate candidate : all.subList(0, Math.min(most, all.size()))) {
            Entry entry = candidate.entry();
            slots.compareAndSet(candidate.slot(), entry, null);
            taken.add(new ClientRates.Usage(entry.limit, entry.client, entry.requests.getAndSet(TAKEN)));
        }
        return taken;
    }
}
