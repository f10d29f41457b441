package io.scrimplb.proxy.transport.loop;

import io.netty.channel.Channel;
import io.netty.util.Attribute;
import io.netty.util.AttributeKey;
import io.scrimplb.proxy.transport.socket.KernelSocket;
import java.util.concurrent.Semaphore;

/**
 * Gives a few sockets that carry bulk data a large receive buffer, so that a busy processor moves more data in each
 * turn. A buffer cannot shrink, so a socket keeps it until it closes. Thread-safe.
 */
public final class BulkBuffers {
    /** A socket carries bulk data once it has received this much in large reads. */
    static final int BULK_BYTES = 4 * 1024 * 1024;

    /** All large buffers together take at most the budget for sockets divided by this number. */
    private static final int BUDGET_PART = 16;

    private static final AttributeKey<Integer> RECEIVED = AttributeKey.valueOf(BulkBuffers.class, "received");

    private final Semaphore free;

    /** @param socketBytes the budget for all sockets, or 0 if it has nothing to spare */
    BulkBuffers(long socketBytes) {
        long count = socketBytes / BUDGET_PART / KernelSocket.LARGE_RECEIVE_BUFFER_BYTES;
        this.free = new Semaphore((int) Math.min(Integer.MAX_VALUE, count));
    }

    /** Counts a large read. Must be called on the socket's event loop. */
    public void received(Channel socket, int bytes) {
        Attribute<Integer> total = socket.attr(RECEIVED);
        int before = total.get() == null ? 0 : total.get();
        if (before >= BULK_BYTES) {
            return;
        }
        total.set(before + bytes);
        if (before + bytes >= BULK_BYTES && free.tryAcquire()) {
            if (KernelSocket.enlargeReceiveBuffer(socket)) {
                socket.closeFuture().addListener(closed -> free.release());
            } else {
                free.release();
            }
        }
    }
}
