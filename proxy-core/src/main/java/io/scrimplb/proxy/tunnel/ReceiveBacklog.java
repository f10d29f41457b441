package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.scrimplb.proxy.transport.Loop;
import io.scrimplb.proxy.transport.Sweepable;
import org.jspecify.annotations.Nullable;

/**
 * What a stream has received, and its handlers have not read. A socket would keep that in the kernel. Here it takes the memory that the
 * tunnel itself needs, so it counts as held, and the loop cuts off the streams that stall longest. Used on the event loop of the stream.
 */
final class ReceiveBacklog implements Sweepable {
    private final Loop loop;
    private final int weight;
    private final Runnable cut;
    private final ByteQueue unread = new ByteQueue();
    private long polled;
    private int sweepIndex = NOT_SWEPT;

    /**
     * @param weight a byte counts as so many
     * @param cut makes the stream fail
     */
    ReceiveBacklog(Loop loop, int weight, Runnable cut) {
        this.loop = loop;
        this.weight = weight;
        this.cut = cut;
    }

    /** Takes all bytes of others. */
    void take(ByteQueue others) {
        unread.take(others);
    }

    /** Call it when the handlers have read what they want. */
    void keepRest() {
        if (!unread.isEmpty() && sweepIndex == NOT_SWEPT) {
            loop.addToSweep(this);
        }
    }

    /** The oldest buffer, which the caller has to release; null if there is none. */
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

    /** The stream ends with the request or session that it belongs to. */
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
