package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.scrimplb.proxy.transport.loop.AbstractSweepable;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.stream.ByteQueue;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Buffers a tunnel stream's unread input. Confined to the stream's event loop.
 *
 * <p>The buffered data counts against the memory budget. When memory runs low, stalled streams are closed to protect
 * the rest of the tunnel.
 */
final class ReceiveBacklog extends AbstractSweepable {
    private final Loop loop;
    private final LongSupplier client;
    private final Runnable cut;
    private final ByteQueue unread = new ByteQueue();
    private long polled;

    /**
     * @param client returns the key of the client that the stream currently serves
     * @param cut aborts the stream
     */
    ReceiveBacklog(Loop loop, LongSupplier client, Runnable cut) {
        this.loop = loop;
        this.client = client;
        this.cut = cut;
    }

    /** Moves all bytes from a queue into this backlog. */
    void take(ByteQueue others) {
        unread.take(others);
    }

    /**
     * Call this when the stream's handlers stop reading. If data is left in this backlog, it counts against the memory
     * budget from now on.
     */
    void keepRest() {
        unread.unshare();
        if (!unread.isEmpty() && sweepIndex() == NOT_SWEPT) {
            loop.addToSweep(this);
        }
    }

    /** Removes and returns the oldest buffer, which the caller must release, or returns null if there is none. */
    @Nullable
    ByteBuf poll() {
        ByteBuf next = unread.poll();
        if (next != null) {
            polled++;
        }
        return next;
    }

    boolean isEmpty() {
        return unread.isEmpty();
    }

    void release() {
        unread.release();
        loop.removeFromSweep(this);
    }

    @Override
    public void sweep(long nowNanos) {
        if (unread.isEmpty()) {
            loop.removeFromSweep(this);
        }
    }

    @Override
    public long heldBytes() {
        return unread.capacity();
    }

    @Override
    public Object memoryOwner() {
        return client.getAsLong();
    }

    @Override
    public long progressMark() {
        return polled;
    }

    @Override
    public boolean isBusy() {
        return true;
    }

    /** Does nothing, because each request or session closes its own stream during a graceful shutdown. */
    @Override
    public void drain() {}

    @Override
    public void abort() {
        cut.run();
    }
}
