package io.scrimplb.proxy.udp;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decides which flows a UDP port keeps when it is full. A flood of spoofed senders must not displace existing clients,
 * yet new clients must still get in. Flows are therefore split into two groups (a segmented LRU list).
 *
 * <p>An <em>established</em> flow keeps its slot while it is in use. A flow becomes established when its client
 * continues to send, or immediately on a lightly loaded port. These flows occupy at most two thirds of the capacity.
 *
 * <p>All other flows are on <em>probation</em>. The least recently used of them is evicted to make room for a new flow.
 *
 * <p>Times are {@link System#nanoTime()} values. Not thread-safe.
 *
 * @param <F> the type of flow, compared by identity
 */
final class FlowTable<F> {
    /**
     * How long a flow counts as in use after its last datagram. This is long enough to keep an idle WireGuard session,
     * which sends a keepalive every 25 s.
     */
    static final long IN_USE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /**
     * How long a flow must be idle before it can be evicted. The delay gives the endpoint time to reply, and limits how
     * many sockets a flood can open per second.
     */
    static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Reserves 16 slots for new UDP flows, so that established flows can never lock out new clients. */
    static final int MIN_PROBATION = 16;

    private final ToLongFunction<F> lastUse;

    // Both maps are ordered with the least recently used flow first.
    private final Map<F, F> established = new LinkedHashMap<>(16, 0.75f, true);
    private final Map<F, F> probation = new LinkedHashMap<>(16, 0.75f, true);

    /** @param lastUse returns the time of a flow's last datagram */
    FlowTable(ToLongFunction<F> lastUse) {
        this.lastUse = lastUse;
    }

    int size() {
        return established.size() + probation.size();
    }

    /** Returns whether a flow must be evicted before a new flow can be added. */
    boolean isFull(int room) {
        return size() >= room && probation.size() >= MIN_PROBATION;
    }

    /** Returns the next flow to evict, or null if no flow may be evicted yet. */
    @Nullable
    F victim(long nowNanos) {
        return quietFor(probation, GRACE_NANOS, nowNanos);
    }

    private @Nullable F quietFor(Map<F, F> flows, long nanos, long nowNanos) {
        F oldest = flows.isEmpty() ? null : flows.keySet().iterator().next();
        return oldest != null && nowNanos - lastUse.applyAsLong(oldest) >= nanos ? oldest : null;
    }

    void add(F flow, int room) {
        (established.size() < room / 4 ? established : probation).put(flow, flow);
    }

    /** Marks a flow as recently used. Returns true if the flow is established (protected from eviction). */
    boolean used(F flow) {
        return established.get(flow) != null || probation.get(flow) == null;
    }

    /**
     * Tries to mark a flow as established, which protects it from eviction.
     *
     * <p>Established flows may fill at most two thirds of the table. At that limit, an idle flow is demoted to make
     * room. If no flow is idle, this method does nothing.
     */
    void establish(F flow, int room, long nowNanos) {
        F unused = established.size() < room / 3 * 2 ? null : quietFor(established, IN_USE_NANOS, nowNanos);
        if (unused != null) {
            established.remove(unused);
            probation.put(unused, unused);
        }
        if (established.size() < room / 3 * 2 && probation.remove(flow) != null) {
            established.put(flow, flow);
        }
    }

    void remove(F flow) {
        established.remove(flow);
        probation.remove(flow);
    }

    int onProbation() {
        return probation.size();
    }

    /** Returns a new list of all flows in eviction order. */
    List<F> inOrder() {
        List<F> all = new ArrayList<>(size());
        all.addAll(probation.keySet());
        all.addAll(established.keySet());
        return all;
    }
}
