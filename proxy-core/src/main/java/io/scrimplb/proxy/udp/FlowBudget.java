package io.scrimplb.proxy.udp;

import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import io.scrimplb.proxy.transport.socket.FileLimit;
import io.scrimplb.proxy.transport.stream.ByteAllowance;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits the number of flows on all UDP ports of a proxy, so that enough memory and file descriptors remain for TCP.
 * Thread-safe.
 */
public final class FlowBudget {
    /**
     * Maximum number of flows across all ports. Each flow needs an ephemeral UDP port. Linux has 28,232 of them by
     * default, and some must remain for other programs.
     */
    static final int MAX_FLOWS = 16_384;

    /** Flows may use {@code 1/PART} of the heap budget and of the file descriptors. */
    private static final int PART = 4;

    /** Datagrams queued for an endpoint may use {@code 1/WAITING_PART} of the heap budget. */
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
     * Returns the current flow limit for one UDP port. A port gets 80% of the available capacity, so that a flood
     * cannot starve other ports. The capacity shrinks when TCP connections need the memory.
     *
     * @param own the port's current number of flows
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

    /** Returns a memory allowance for the queued datagrams of one port. */
    ByteAllowance waiting() {
        return waiting.part();
    }
}
