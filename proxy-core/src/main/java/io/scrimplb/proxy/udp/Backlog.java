package io.scrimplb.proxy.udp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.scrimplb.proxy.transport.ByteAllowance;
import io.scrimplb.proxy.transport.Footprint;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** The datagrams of a flow that wait for its endpoint. Not thread-safe. */
final class Backlog {
    /** Some seconds of a call. */
    static final int MAX_DATAGRAMS = 256;

    /** One datagram of this size belongs to the {@link Footprint#FLOW}, so that a flood cannot take its room. */
    static final int FREE_BYTES = 1_500;

    /** For the header of an array, and its place in the queue. */
    private static final int OVERHEAD_BYTES = 32;

    private final ArrayDeque<byte[]> datagrams = new ArrayDeque<>(1);
    private final ByteAllowance allowance;
    private int takenBytes;

    Backlog(ByteAllowance ofPort) {
        allowance = ofPort.part();
    }

    /** Keeps a copy. Returns false if there is no room. */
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

    /** Takes back the last datagram that {@link #poll} has returned. */
    void putBack(byte[] datagram) {
        datagrams.addFirst(datagram);
    }

    /** The oldest datagram; null if there is none. That gives the room back. */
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
