package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Keeps each {@linkplain ClientAddresses#clientKey client} within {@link MemoryBudget#CLIENT_SHARE_BYTES} and {@link
 * MemoryBudget#CLIENT_CEILING_BYTES}, whatever its protocols are. Each event loop has one instance, which runs on that loop and publishes what
 * its clients hold, because the connections of a client are spread over all loops.
 */
final class ClientShares {
    /** What counts for each of the two limits. */
    private record Usage(long shareBytes, long ceilingBytes) {
        static final Usage NONE = new Usage(0, 0);

        Usage plus(Usage other) {
            return new Usage(shareBytes + other.shareBytes, ceilingBytes + other.ceilingBytes);
        }

        long bytes(boolean forCeiling) {
            return forCeiling ? ceilingBytes : shareBytes;
        }
    }

    private record Claim(Sweepable holder, Usage usage) {}

    /** What each client held on this loop after the last sweep. Other loops read it, so a map is not changed after it was published. */
    private volatile Map<Long, Usage> published = Map.of();

    /** What the responses held that each client has abandoned since the last sweep. */
    private final Map<Long, Long> abandoned = new HashMap<>();

    /** Counts an abandoned response, and returns whether those since the last sweep exceed the ceiling. */
    boolean abandon(long client, long bytes) {
        return abandoned.size() < MemoryBudget.MAX_REFUSED
                && abandoned.merge(client, bytes, Long::sum) > MemoryBudget.CLIENT_CEILING_BYTES;
    }

    /** Measures the loop's connections, and passes the largest ones of each client that exceeds a limit to {@code evict}. */
    void enforce(Loop loop, long nowNanos, Consumer<Sweepable> evict) {
        MemoryBudget budget = loop.memory().budget();
        abandoned.clear();
        budget.forgetOldRefusals(nowNanos);
        Map<Long, Usage> remaining = new HashMap<>();
        measure(loop, nowNanos).forEach((client, claims) -> {
            Usage here = sum(claims);
            Usage all = here.plus(elsewhere(budget, client));
            boolean exceeds = all.ceilingBytes() > MemoryBudget.CLIENT_CEILING_BYTES;
            if (exceeds) {
                budget.refuse(client, nowNanos);
            }
            // Also if another loop has found the excess, and has already closed its part of it.
            boolean overCeiling = exceeds || budget.isRefused(client, nowNanos);
            claims.sort(Comparator.comparingLong(claim -> claim.usage().bytes(overCeiling)));
            long bytes = here.bytes(overCeiling);
            // Each loop gives up the same fraction of what the client holds there.
            double allowed = (double) MemoryBudget.CLIENT_SHARE_BYTES * bytes / Math.max(1, all.bytes(overCeiling));
            while (bytes > allowed) {
                Claim largest = claims.remove(claims.size() - 1);
                evict.accept(largest.holder());
                bytes -= largest.usage().bytes(overCeiling);
            }
            remaining.put(client, sum(claims));
        });
        published = remaining;
    }

    private static Map<Long, List<Claim>> measure(Loop loop, long nowNanos) {
        Map<Long, List<Claim>> claims = new HashMap<>();
        loop.forEachSweepable(holder -> {
            KernelBacklog backlog = KernelBacklog.measure(holder, nowNanos);
            Channel client = holder.clientChannel();
            if (backlog == null || client == null || ClientAddresses.isShared(client)) {
                return;
            }
            if (backlog.shareBytes() > 0 || backlog.ceilingBytes() > 0) {
                claims.computeIfAbsent(ClientAddresses.clientKey(client), key -> new ArrayList<>())
                        .add(new Claim(holder, new Usage(backlog.shareBytes(), backlog.ceilingBytes())));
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
