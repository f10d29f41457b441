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
 * all protocols. There is a normal limit, {@link MemoryBudget#CLIENT_SHARE_BYTES}, and a hard limit, {@link
 * MemoryBudget#CLIENT_CEILING_BYTES}.
 *
 * <p>Each event loop has one instance, which runs on that loop. A client's connections are spread over all loops, so
 * each instance publishes its per-client totals for the other loops to read.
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
         * Returns the bytes that count against the client's memory limit. Normally, only data that has been stuck for a
         * while counts. A client that has exceeded its hard limit is treated more strictly, and all its buffered
         * responses count.
         *
         * @param overCeiling whether the client has exceeded its hard limit
         */
        long countedBytes(boolean overCeiling) {
            return overCeiling ? waitingBytes : shareBytes;
        }

        /**
         * Returns the number of buffered bytes that are known to be stalled. When a client uses too much memory, its
         * connection with the highest value is closed first. A connection with a value of 0 is spared.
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

    /** For each client, how many response bytes it has left unread by disconnecting since the last sweep. */
    private final Map<Long, Long> abandoned = new HashMap<>();

    private final LongObjectMap<RequestPacer> pacers = new LongObjectHashMap<>();
    private final Loop loop;

    ClientShares(Loop loop) {
        this.loop = loop;
    }

    /**
     * Returns the pacer for a client's HTTP/1.1 requests and TCP sessions. Call this again for each request, because
     * idle pacers are discarded. Do not use the pacer for a connection that {@linkplain ClientAddresses#mayBeShared may
     * carry many clients}.
     */
    public RequestPacer pacer(long client) {
        RequestPacer pacer = pacers.get(client);
        if (pacer == null) {
            pacer = new RequestPacer(loop, client, false);
            pacers.put(client, pacer);
        }
        return pacer;
    }

    /** Returns whether nothing is left to expire, so that this object needs no further periodic checks. */
    boolean isAtRest() {
        return pacers.isEmpty() && loop.memory().budget().refused().isEmpty();
    }

    /**
     * Records that a client has disconnected and left {@code bytes} of a response unread. If these amounts add up to
     * more than its hard memory limit between two sweeps, the client's new requests are refused for a while.
     */
    void abandon(long client, long bytes) {
        if (abandoned.size() < PenalizedClients.MAX_CLIENTS
                && abandoned.merge(client, bytes, Long::sum) > MemoryBudget.CLIENT_CEILING_BYTES) {
            loop.memory().budget().refused().add(client, loop.now());
        }
    }

    /**
     * Measures the kernel memory of this loop's connections. If a client is over its limit, closes the connections on
     * which it has the most stalled data.
     */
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
            // Check whether any event loop has recently found this client over its hard limit. The current total could
            // hide that, because another loop may already have closed some of the client's connections.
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
