package io.scrimplb.proxy.transport;

import java.util.HashMap;
import java.util.Map;

/**
 * Lets a limited number of downloads, such as paused videos, outlast the client idle timeout. They are aborted when
 * resources become scarce.
 *
 * <p>A download must ask for permission again at every timeout check, so there is nothing to release when it ends. Each
 * event loop has its own instance, but the limit is shared.
 */
final class LongPauses {
    /**
     * Maximum number of paused downloads across all clients. Each can tie up a connection to a backend, so the value is
     * only a quarter of a small backend's connection limit.
     */
    static final int MAX_PAUSES = 512;

    /** Maximum number of paused downloads per IPv4 address or IPv6 /48 network. */
    static final int MAX_PAUSES_PER_CLIENT = 16;

    /**
     * The file descriptor limit is divided by this value to limit the number of paused downloads. Each download holds
     * up to 4 descriptors, and together they may use 1/8 of all descriptors.
     */
    private static final int OPEN_FILES_PER_PAUSE = 4 * 8;

    /**
     * Paused downloads are aborted when more than this fraction of the memory budget is in use. New HTTP/3 connections
     * are refused at the same threshold.
     */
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
        // A paused download ties up kernel memory in the application's socket send buffer, which the proxy cannot
        // measure. Assume a fixed amount per download, and allow only as many as fit in the kernel memory budget.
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
        // Lower the per-client limit as the total nears its maximum, so that one client cannot take all remaining
        // slots.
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
