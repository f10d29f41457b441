package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Limits the kernel memory that each {@linkplain ClientAddresses#clientKey client} can tie up in stalled transfers, for
 * all protocols. The limits are {@link MemoryBudget#CLIENT_SHARE_BYTES} and {@link MemoryBudget#CLIENT_CEILING_BYTES}.
 * Each event loop has one instance, which runs on that loop. A client's connections are spread over all loops, so each
 * instance publishes its per-client totals for the other loops to read.
 */
public final class ClientShares {
    /** The byte counts measured by {@link KernelBacklog}, for one connection or summed over several. */
    private record Usage(long shareBytes, long ceilingBytes, long waitingBytes) {
        static final Usage NONE = new Usage(0, 0, 0);

        Usage plus(Usage other) {
            return new Usage(
                    shareBytes + other.shareBytes,
                    ceilingBytes + other.ceilingBytes,
                    waitingBytes + other.waitingBytes);
        }

        /**
         * Returns the bytes that count against the client's memory limit.
         *
         * <p>Normally, a transfer counts only after it has been stalled for a while. Once the client has exceeded a
         * second, higher limit (the ceiling), every response that is waiting for the client counts.
         *
         * @param overCeiling whether the client has exceeded the ceiling
         */
        long countedBytes(boolean overCeiling) {
            return overCeiling ? waitingBytes : shareBytes;
        }

        /**
         * Returns the portion of {@link #countedBytes} that is known to be stalled. Only connections with such bytes
         * may be closed to enforce the client's memory limit.
         */
        long blockedBytes(boolean overCeiling) {
            return overCeiling ? ceilingBytes : shareBytes;
        }
    }

    private record Claim(Sweepable holder, Usage usage) {}

    /**
     * Each client's usage on this loop as of the last sweep. Other loops read the map, so it is not modified after
     * publication.
     */
    private volatile Map<Long, Usage> published = Map.of();

    /** The buffered bytes of the responses that each client has abandoned since the last sweep. */
    private final Map<Long, Long> abandoned = new HashMap<>();

    private final LongObjectMap<RequestPacer> pacers = new LongObjectHashMap<>();
    private final Loop loop;

    ClientShares(Loop loop) {
        this.loop = loop;
    }

    /**
     * Returns the pacer for a client's HTTP/1.1 requests and TCP sessions. Call this again for each request, because
     * idle pacers are discarded. A connection is not paced if it {@linkplain ClientAddresses#mayBeShared may be shared
     * by many clients}.
     */
    public RequestPacer pacer(long client) {
        RequestPacer pacer = pacers.get(client);
        if (pacer == null) {
            pacer = new RequestPacer(loop, client, false);
            pacers.put(client, pacer);
        }
        return pacer;
    }

    /** Returns whether there is no state left for a later sweep to clean up. */
    boolean isAtRest() {
        return pacers.isEmpty() && loop.memory().budget().refused().isEmpty();
    }

    /**
     * Counts the buffered bytes of a response that the client abandoned. If the client's total since the last sweep
     * exceeds the per-client hard limit, its new requests are refused for a while.
     */
    void abandon(long client, long bytes) {
        if (abandoned.size() < PenalizedClients.MAX_CLIENTS
                && abandoned.merge(client, bytes, Long::sum) > MemoryBudget.CLIENT_CEILING_BYTES) {
            loop.memory().budget().refused().add(client, loop.now());
        }
    }

    /** Measures the loop's connections, and closes the largest ones of each client that exceeds a limit. */
    void enforce(long nowNanos) {
        MemoryBudget budget = loop.memory().budget();
        abandoned.clear();
        budget.refused().expire(nowNanos);
        Map<Long, Usage> remaining = new HashMap<>();
        measure(nowNanos).forEach((client, claims) -> {
            Usage here = sum(claims);
            Usage all = here.plus(elsewhere(budget, client));
            if (all.ceilingBytes() > MemoryBudget.CLIENT_CEILING_BYTES) {
                budget.refused().add(client, nowNanos);
            }
            // Consult the list of refused clients, which all event loops share, rather than the total above. The total
            // may be back under the ceiling only because another loop has started closing this client's connections.
            boolean overCeiling = budget.refused().contains(client);
            claims.sort(Comparator.comparingLong(claim -> claim.usage().blockedBytes(overCeiling)));
            long bytes = here.countedBytes(overCeiling);
            // Divide the client's limit among the event loops in proportion to their usage, so that every loop frees
            // the same fraction.
            double allowed =
                    (double) MemoryBudget.CLIENT_SHARE_BYTES * bytes / Math.max(1, all.countedBytes(overCeiling));
            while (bytes > allowed && claims.get(claims.size() - 1).usage().blockedBytes(overCeiling) > 0) {
                Claim largest = claims.remove(claims.size() - 1);
                loop.memory().evictBeyondShare(largest.holder(), nowNanos);
                bytes -= largest.usage().countedBytes(overCeiling);
            }
            remaining.put(client, sum(claims));
        });
        published = remaining;
        if (!pacers.isEmpty()) {
            pacers.values().forEach(pacer -> pacer.sweep(nowNanos));
            pacers.values().removeIf(pacer -> pacer.isIdle(nowNanos));
        }
    }

    private Map<Long, List<Claim>> measure(long nowNanos) {
        Map<Long, List<Claim>> claims = new HashMap<>();
        loop.forEachSweepable(holder -> {
            KernelBacklog backlog = KernelBacklog.measure(holder, nowNanos);
            Channel client = holder.clientChannel();
            if (backlog == null || client == null || ClientAddresses.isShared(client)) {
                return;
            }
            if (backlog.shareBytes() > 0 || backlog.waitingBytes() > 0) {
                claims.computeIfAbsent(ClientAddresses.clientKey(client), key -> new ArrayList<>())
                        .add(new Claim(
                                holder,
                                new Usage(backlog.shareBytes(), backlog.ceilingBytes(), backlog.waitingBytes())));
            }
        });
        return claims;
    }

    private Usage elsewhere(MemoryBudget budget, long client) {
        Usage usage = Usage.NONE;
        for (MemoryLedger ledger : budget.ledgers()) {
            if (ledger.shares() != this) {
                usage = usage.plus(ledger.shares().published.getOrDefault(client, Usage.NONE));
            }
        }
        return usage;
    }

    private static Usage sum(List<Claim> claims) {
        Usage usage = Usage.NONE;
        for (Claim claim : claims) {
            usage = usage.plus(claim.usage());
        }
        return usage;
    }
}
