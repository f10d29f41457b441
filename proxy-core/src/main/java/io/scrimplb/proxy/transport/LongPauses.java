package io.scrimplb.proxy.transport;

import java.util.HashMap;
import java.util.Map;

/**
 * Limits the downloads that have been paused for longer than the clients' idle timeout. They may use only spare
 * resources, so all of them end well before memory, connections or file descriptors run out.
 *
 * <p>A paused download must be admitted again at every sweep, and therefore has nothing to release when it ends. Each
 * event loop has its own instance, and sees the counts of the other loops as of their last sweep.
 */
final class LongPauses {
    /** The limit for all clients together. It is a quarter of the connections that a small backend accepts. */
    static final int MAX_PAUSES = 512;

    /** The limit for one IPv4 address or IPv6 /48. */
    static final int MAX_PAUSES_PER_CLIENT = 16;

    /** A download holds up to four descriptors, and long pauses may hold an eighth of all descriptors. */
    private static final int OPEN_FILES_PER_PAUSE = 4 * 8;

    /** The utilization of the memory budget above which long pauses end. HTTP/3 connections are refused there too. */
    private static final double MAX_UTILIZATION = 0.5;

    private static final class Counts {
        final Map<Long, Integer> byClient = new HashMap<>();
        int total;
    }

    private final MemoryBudget budget;
    private final long maxPauses;
    private Counts current = new Counts();

    /** The counts of the last sweep. Other loops read them, so they are not modified after publication. */
    private volatile Counts published = new Counts();

    LongPauses(MemoryBudget budget) {
        this.budget = budget;
        // The budget cannot measure the applications' send buffers, so bound them through the number of downloads.
        long affordable = budget.limit(MemoryBudget.Area.KERNEL) / KernelBacklog.APPLICATION_BYTES;
        this.maxPauses = Math.min(MAX_PAUSES, Math.min(affordable, FileLimit.OPEN_FILES / OPEN_FILES_PER_PAUSE));
    }

    /** Returns whether a download may stay paused until the next sweep, and counts it if so. */
    boolean admit(long client, long nowNanos) {
        if (budget.utilization() > MAX_UTILIZATION || budget.lacksConnections(nowNanos)) {
            return false;
        }
        int total = current.total;
        int ofClient = current.byClient.getOrDefault(client, 0);
        for (MemoryLedger ledger : budget.ledgers()) {
            LongPauses other = ledger.longPauses();
            if (other != null && other != this) {
                Counts counts = other.published;
                total += counts.total;
                ofClient += counts.byClient.getOrDefault(client, 0);
            }
        }
        // A client's share shrinks with the free room, so that the last places go to different clients.
        if (ofClient >= Math.min(MAX_PAUSES_PER_CLIENT, maxPauses - total)) {
            return false;
        }
        current.total++;
        current.byClient.merge(client, 1, Integer::sum);
        return true;
    }

    /** Publishes the counts at the end of a sweep, and returns whether any download is still paused. */
    boolean endSweep() {
        published = current;
        current = new Counts();
        return published.total > 0;
    }
}
