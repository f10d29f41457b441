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
 * Keeps each {@linkplain ClientAddresses#clientKey client} within {@link MemoryBudget#CLIENT_SHARE_BYTES} and {@link
 * MemoryBudget#CLIENT_CEILING_BYTES}, whatever its protocols are. Each event loop has one instance, which runs on that loop and publishes what
 * its clients hold, because the connections of a client are spread over all loops.
 */
public final class ClientShares {
    /** The figures of a {@link KernelBacklog}, for one connection or summed over several. */
    private record Usage(long shareBytes, long ceilingBytes, long waitingBytes) {
        static final Usage NONE = new Usage(0, 0, 0);

        Usage plus(Usage other) {
            return new Usage(
                    shareBytes + other.shareBytes,
                    ceilingBytes + other.ceilingBytes,
                    waitingBytes + other.waitingBytes);
        }

        /**
         * Returns the bytes that must fit into the share. If the client exceeds the ceiling, all waiting responses count, because the newest
         * ones have not had time to stall.
         */
        long countedBytes(boolean overCeiling) {
            return overCeiling ? waitingBytes : shareBytes;
        }

        /** Returns the part of {@link #countedBytes} that is known not to move. A connection without any is never closed. */
        long blockedBytes(boolean overCeiling) {
            return overCeiling ? ceilingBytes : shareBytes;
        }
    }

    private record Claim(Sweepable holder, Usage usage) {}

    /** What each client held on this loop after the last sweep. Other loops read it, so a map is not changed after it was published. */
    private volatile Map<Long, Usage> published = Map.of();

    /** What the responses held that each client has abandoned since the last sweep. */
    private final Map<Long, Long> abandoned = new HashMap<>();

    private final LongObjectMap<RequestPacer> pacers = new LongObjectHashMap<>();
    private final Loop loop;

    ClientShares(Loop loop) {
        this.loop = loop;
    }

    /**
     * Returns the pacer for the HTTP/1.1 requests and TCP sessions of a client. Use it for one request only, because an idle pacer is dropped.
     * Connections that {@linkplain ClientAddresses#mayBeShared may bring many clients} are not paced.
     */
    public RequestPacer pacer(long client) {
        RequestPacer pacer = pacers.get(client);
        if (pacer == null) {
            pacer = new RequestPacer(loop, client, false);
            pacers.put(client, pacer);
        }
        return pacer;
    }

    /** Whether no later sweep has anything to undo. */
    boolean isAtRest() {
        return pacers.isEmpty() && loop.memory().budget().refused().isEmpty();
    }

    /** Counts an abandoned response, and has the client refused if those since the last sweep exceed the ceiling. */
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
            // This is also true if another loop has found the excess, and has already closed its part of it.
            boolean overCeiling = budget.refused().contains(client);
            claims.sort(Comparator.comparingLong(claim -> claim.usage().blockedBytes(overCeiling)));
            long bytes = here.countedBytes(overCeiling);
            // Each loop gives up the same fraction of what the client holds there.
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
