package io.scrimplb.proxy.udp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.stream.ByteAllowance;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** Queues the datagrams of a flow until the link to its endpoint is open. Not thread-safe. */
final class Backlog {
    /** Maximum number of queued datagrams per flow. This is enough for a few seconds of a voice call. */
    static final int MAX_DATAGRAMS = 256;

    /**
     * A flow's first queued datagram is exempt from the port's memory limit, up to this size. New clients can thus get
     * through during a flood. These bytes are included in {@link Footprint#FLOW}.
     */
    static final int FREE_BYTES = 1_500;

    /** The per-datagram cost of the array header and the queue slot. */
    private static final int OVERHEAD_BYTES = 32;

    private final ArrayDeque<byte[]> datagrams = new ArrayDeque<>(1);
    private final ByteAllowance allowance;
    private int takenBytes;

    Backlog(ByteAllowance ofPort) {
        allowance = ofPort.part();
    }

    /** Queues a copy of the datagram. Returns false if there is no room. */
    boolean add(ByteBuf datagram) {
        int bytes = datagram.readableBytes();
        int cost = datagrams.isEmpty() && bytes <= FREE_BYTES ? 0 : bytes + OVERHEAD_BYTES;
        if (datagrams.size() >= MAX_DATAGRAMS || (cost > 0 && !allowance.take(cost))) {
            return false;
        }
        takenBytes += cost;
        datagrams.add(ByteBufUtil.getBytes(datagram));
        return true;
    }

    /** Puts the datagram last returned by {@link #poll} back at the head of the queue. */
    void putBack(byte[] datagram) {
        datagrams.addFirst(datagram);
    }

    /**
     * Removes and returns the oldest datagram. If the queue is empty, releases the reserved memory and returns null.
     */
    byte @Nullable [] poll() {
        byte[] next = datagrams.poll();
        if (next == null) {
            clear();
        }
        return next;
    }

    boolean isEmpty() {
        return datagrams.isEmpty();
    }

    int takenBytes() {
        return takenBytes;
    }

    void clear() {
        datagrams.clear();
        if (takenBytes > 0) {
            allowance.release(takenBytes);
            takenBytes = 0;
        }
    }
}
