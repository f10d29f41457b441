package io.scrimplb.proxy.udp;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decides which flows of a port have room. Nothing tells a forged sender from a real one, so the table protects who came first, and keeps
 * places for who comes later (a segmented LRU list).
 *
 * <p>An <em>established</em> flow keeps its place while it is in use. The first flows of a quiet port are established at once, others when
 * their client goes on sending. They fill two thirds of the room at most. The other flows are on <em>probation</em>: the one that was quiet
 * longest makes room for a new flow. Times are {@link System#nanoTime()}. Not thread-safe.
 *
 * @param <F> a flow, compared by identity
 */
final class FlowTable<F> {
    /** A flow is in use for so long after a datagram. WireGuard sends one every 25 s. */
    static final long IN_USE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** A flow on probation has this time to get its answer. It also bounds the sockets that a flood opens in a second. */
    static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Places for flows on probation that a port has, however little room there is. */
    static final int MIN_PROBATION = 16;

    private final ToLongFunction<F> lastUse;

    // The one that was quiet longest comes first.
    private final Map<F, F> established = new LinkedHashMap<>(16, 0.75f, true);
    private final Map<F, F> probation = new LinkedHashMap<>(16, 0.75f, true);

    /** @param lastUse when a flow had its last datagram */
    FlowTable(ToLongFunction<F> lastUse) {
        this.lastUse = lastUse;
    }

    int size() {
        return established.size() + probation.size();
    }

    /** Whether a flow has to end before another one is added. */
    boolean isFull(int room) {
        return size() >= room && probation.size() >= MIN_PROBATION;
    }

    /** The flow to end next; null if all have to stay for now. */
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

    /** A flow has had a datagram. Returns whether it is established. */
    boolean used(F flow) {
        return established.get(flow) != null || probation.get(flow) == null;
    }

    /** Establishes a flow on probation, if there is a place or one that is no longer in use. */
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

    /** A copy with all flows, from the one that would end first to the one that would end last. */
    List<F> inOrder() {
        List<F> all = new ArrayList<>(size());
        all.addAll(probation.keySet());
        all.addAll(established.keySet());
        return all;
    }
}
