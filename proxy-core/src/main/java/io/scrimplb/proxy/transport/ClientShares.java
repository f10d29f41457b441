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
 * Limits how much kernel memory one client's stalled transfers may use, over all protocols. The soft limit is {@link
 * MemoryBudget#CLIENT_SHARE_BYTES}. A client that also exceeds {@link MemoryBudget#CLIENT_CEILING_BYTES} loses
 * connections immediately and is blocked for a while. Clients are identified by {@link ClientAddresses#clientKey}.
 *
 * <p>Each event loop runs its own instance. A client may have connections on several loops, so the instances share
 * their per-client totals.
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
         * Returns the number of buffered bytes that are known to be stalled. When a client uses too much memory, the
         * connection with the most stalled bytes is closed first. Connections without stalled bytes stay open.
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

    /** The number of response bytes that each client left unread when it disconnected. Reset at every sweep. */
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

    /** Returns whether periodic sweeps can stop, because no client is being paced or refused. */
    boolean isAtRest() {
        return pacers.isEmpty() && loop.memory().budget().refused().isEmpty();
    }

    /**
     * Records that a client has disconnected and left part of a response unread. The unread bytes are summed until the
     * next periodic sweep. If the sum exceeds the per-client hard memory limit, the client is refused for a while.
     */
    void abandon(long client, long bytes) {
        if (abandoned.size() < PenalizedClients.MAX_CLIENTS
                && abandoned.merge(client, bytes, Long::sum) > MemoryBudget.CLIENT_CEILING_BYTES) {
            loop.memory().budget().refused().add(client, loop.now());
        }
    }

    /**
     * Measures the kernel memory of this loop's connections, and enforces the per-client limit by closing connections.
     * A client's connections with the most stalled data are closed first.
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
            // Check whether any event loop has recently seen this client exceed the hard memory limit. Our own
            // measurement can miss this, because another loop may already have closed some of the client's connections.
            boolean overCeiling = budget.refused().contains(client);
            claims.sort(Comparator.comparingLong(claim -> claim.usage().blockedBytes(overCeiling)));
            long bytes = here.countedBytes(overCeiling);
            // Split the client's memory limit among the event loops, in proportion to the client's usage on each loop.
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
