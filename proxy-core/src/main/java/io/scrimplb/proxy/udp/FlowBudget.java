package io.scrimplb.proxy.udp;

import io.scrimplb.proxy.transport.ByteAllowance;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.FileLimit;
import io.scrimplb.proxy.transport.Footprint;
import io.scrimplb.proxy.transport.MemoryBudget;
import io.scrimplb.proxy.transport.MemoryBudget.Area;
import java.util.concurrent.atomic.AtomicInteger;

/** How many flows the UDP ports of a proxy may have, so that memory and file descriptors stay for TCP. Thread-safe. */
public final class FlowBudget {
    /** Each flow takes a local UDP port. Linux has 28,232 by default, and other programs need some. */
    static final int MAX_FLOWS = 16_384;

    /** Flows get this part of the heap's budget, and of the file descriptors. */
    private static final int PART = 4;

    /** Datagrams that wait for an endpoint get this part of the heap's budget. */
    private static final int WAITING_PART = 32;

    private final MemoryBudget memory;
    private final long maxSockets;
    private final ByteAllowance waiting;
    private final AtomicInteger flows = new AtomicInteger();

    public FlowBudget(EventLoops loops) {
        memory = loops.memory();
        maxSockets = Math.min(MAX_FLOWS, FileLimit.OPEN_FILES / PART);
        waiting = new ByteAllowance(memory.limit(Area.HEAP) / WAITING_PART);
    }

    /**
     * The flows that a port may have: four fifths of what the other ports leave. Flows take nothing of the last quarter of the budget, so they
     * give way before the budget closes a connection.
     *
     * @param own those that it has
     */
    int room(int own) {
        int all = flows.get();
        long limit = memory.limit(Area.HEAP);
        long connections = memory.used(Area.HEAP) - (long) all * Footprint.FLOW;
        long bytes = Math.min(limit / PART, limit - limit / PART - connections);
        return (int) Math.max(0, (Math.min(maxSockets, bytes / Footprint.FLOW) - (all - own)) * 4 / 5);
    }

    void count(int change) {
        flows.addAndGet(change);
    }

    /** For the waiting datagrams of one port. */
    ByteAllowance waiting() {
        return waiting.part();
    }
}
