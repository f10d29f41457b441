package io.scrimplb.app.monitoring.requests;

import io.scrimplb.io.IpLiteral;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;

/** Collects the requests that ended last. Not thread-safe. */
public final class Listing implements Collector {
    /** @param serial identifies the request among those of this load balancer */
    public record Listed(long serial, SampledRequest request) {}

    private static final Comparator<Listed> OLDEST_FIRST = Comparator.comparingLong(
                    (Listed listed) -> listed.request.endMillis())
            .thenComparingLong(Listed::serial);

    /** A list of all unrouted requests has only so many of one client, so that a scanner cannot hide a mistyped domain. */
    static final int UNROUTED_PER_CLIENT = 8;

    private final int limit;
    private final boolean isShared;
    private final PriorityQueue<Listed> newest = new PriorityQueue<>(OLDEST_FIRST);

    /** The requests of each client in {@link #newest}, if {@link #isShared}. */
    private final Map<Long, PriorityQueue<Listed>> byClient = new HashMap<>();

    Listing(LogQuery query) {
        this.limit = query.limit();
        this.isShared =
                query.scope() == LogQuery.Scope.UNROUTED && !query.values().containsKey(Field.CLIENT);
    }

    @Override
    public void add(Block block, Selection selection) {
        Map<String, Long> clients = new HashMap<>();
        while (block.next()) {
            if (block.endMillis() < cutoffMillis() || !block.kind().listed() || !selection.matches(block)) {
                continue;
            }
            if (isShared) {
                addWithinShare(block, clients.computeIfAbsent(block.text(Field.CLIENT), Listing::clientKey));
            } else {
                newest.add(new Listed(block.serial(), block.request()));
            }
            if (newest.size() > limit) {
                removeOldest();
            }
        }
    }

    private static long clientKey(String address) {
        return IpLiteral.parse(address).map(ClientAddresses::clientKey).orElse(0L);
    }

    private void addWithinShare(Block at, long client) {
        PriorityQueue<Listed> own = byClient.computeIfAbsent(client, first -> new PriorityQueue<>(OLDEST_FIRST));
        if (own.size() == UNROUTED_PER_CLIENT) {
            if (at.endMillis() < own.element().request.endMillis()) {
                return;
            }
            newest.remove(own.remove());
        }
        var listed = new Listed(at.serial(), at.request());
        own.add(listed);
        newest.add(listed);
    }

    private void removeOldest() {
        Listed oldest = newest.remove();
        if (isShared) {
            byClient.computeIfPresent(
                    clientKey(oldest.request.text(Field.CLIENT)),
                    (client, own) -> own.remove(oldest) && own.isEmpty() ? null : own);
        }
    }

    @Override
    public long cutoffMillis() {
        return newest.size() < limit ? 0 : newest.element().request.endMillis();
    }

    /** Returns the requests, newest first. */
    List<Listed> requests() {
        return newest.stream().sorted(OLDEST_FIRST.reversed()).toList();
    }
}
