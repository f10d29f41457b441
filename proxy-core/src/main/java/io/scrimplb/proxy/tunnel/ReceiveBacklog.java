package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.scrimplb.proxy.transport.Loop;
import io.scrimplb.proxy.transport.Sweepable;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the data that a tunnel stream has received but its handlers have not read. Confined to the stream's event
 * loop.
 *
 * <p>The data counts against the memory budget, so that stalled streams can be closed before they use up the memory
 * that the whole tunnel needs.
 */
final class ReceiveBacklog implements Sweepable {
    private final Loop loop;
    private final int weight;
    private final Runnable cut;
    private final ByteQueue unread = new ByteQueue();
    private long polled;
    private int sweepIndex = NOT_SWEPT;

    /**
     * @param weight the factor by which the buffered bytes are multiplied when they are charged to the memory budget
     * @param cut aborts the stream
     */
    ReceiveBacklog(Loop loop, int weight, Runnable cut) {
        this.loop = loop;
        this.weight = weight;
        this.cut = cut;
    }

    /** Moves all bytes from a queue into this backlog. */
    void take(ByteQueue others) {
        unread.take(others);
    }

    /**
     * Makes the data that is still unread count against the memory budget. Call this after the channel's handlers have
     * read as much as they want.
     */
    void keepRest() {
        if (!unread.isEmpty() && sweepIndex == NOT_SWEPT) {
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

    long bytes() {
        return unread.bytes();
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
        return (long) weight * unread.bytes();
    }

    @Override
    public long progressMark() {
        return polled;
    }

    @Override
    public boolean isBusy() {
        return true;
    }

    /** Does nothing. During a graceful shutdown, the stream is closed by the request or session that uses it. */
    @Override
    public void drain() {}

    @Override
    public void abort() {
        cut.run();
    }

    @Override
    public int sweepIndex() {
        return sweepIndex;
    }

    @Override
    public void sweepIndex(int index) {
        sweepIndex = index;
    }
}
