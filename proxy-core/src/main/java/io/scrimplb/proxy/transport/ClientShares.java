package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Keeps each {@linkplain ClientAddresses#clientKey client} within {@link MemoryBudget#CLIENT_SHARE_BYTES}. Each event loop has one instance,
 * which runs on that loop and publishes what its clients hold, because the connections of a client are spread over all loops.
 */
final class ClientShares {
    private record Claim(Sweepable holder, long bytes) {}

    /** Bytes by client, for those that hold any. A map is not changed after it was published. */
    private volatile Map<Long, Long> published = Map.of();

    /** What a client held on this loop after the last sweep. Any thread. */
    long bytesOf(long client) {
        return published.getOrDefault(client, 0L);
    }

    /** Measures the loop's connections, and passes the largest ones of each client that exceeds its share to {@code evict}. */
    void enforce(Loop loop, long nowNanos, Consumer<Sweepable> evict) {
        Map<Long, List<Claim>> claims = new HashMap<>();
        loop.forEachSweepable(holder -> {
            KernelBacklog backlog = KernelBacklog.measure(holder, nowNanos);
            Channel client = holder.clientChannel();
            if (backlog != null && backlog.shareBytes() > 0 && client != null && !ClientAddresses.isShared(client)) {
                claims.computeIfAbsent(ClientAddresses.clientKey(client), key -> new ArrayList<>())
                        .add(new Claim(holder, backlog.shareBytes()));
            }
        });
        Map<Long, Long> remaining = new HashMap<>();
        claims.forEach((client, ofClient) -> {
            long elsewhere = loop.memory().budget().shareBytesElsewhere(client, loop.memory());
            remaining.put(client, trim(ofClient, elsewhere, evict));
        });
        published = remaining;
    }

    /** Each loop gives up the same fraction of what the client holds there. Returns the bytes that remain. */
    private static long trim(List<Claim> claims, long elsewhereBytes, Consumer<Sweepable> evict) {
        long bytes = claims.stream().mapToLong(Claim::bytes).sum();
        double allowed = (double) MemoryBudget.CLIENT_SHARE_BYTES * bytes / (bytes + elsewhereBytes);
        claims.sort(Comparator.comparingLong(Claim::bytes).reversed());
        for (int i = 0; bytes > allowed; i++) {
            evict.accept(claims.get(i).holder());
            bytes -= claims.get(i).bytes();
        }
        return bytes;
    }
}
