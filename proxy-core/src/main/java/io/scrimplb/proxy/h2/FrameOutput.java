package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.scrimplb.proxy.transport.loop.SendBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Batches a connection's outgoing frames into one write at the end of the event loop iteration, or earlier if the
 * buffer fills up. The buffer is held only while frames are pending.
 */
final class FrameOutput {
    /** Receives events of the output. */
    interface Watcher {
        /**
         * Called for the first frame written since the last {@link #flush}. The watcher must flush before the event
         * loop iteration ends.
         */
        void markDirty();

        void dataWritten(int streamId, int bytes);

        void sent(int bytes);
    }

    /** Initial buffer size, enough for several response heads with short bodies. */
    private static final int FIRST_BYTES = 4 * 1024;

    /** Buffer size at which frames are sent without waiting for the end of the loop iteration. */
    static final int FULL_BYTES = 64 * 1024;

    private final Channel channel;
    private final SendBuffer sending;
    private final Watcher watcher;
    private @Nullable ByteBuf frames;
    private boolean closed;

    FrameOutput(Channel channel, SendBuffer sending, Watcher watcher) {
        this.channel = channel;
        this.sending = sending;
        this.watcher = watcher;
    }

    /**
     * Returns the buffer for the next frame.
     *
     * @param count size of the frame in bytes
     */
    ByteBuf reserve(int count) {
        ByteBuf present = frames;
        if (present != null && present.readableBytes() >= FULL_BYTES) {
            flush();
            present = frames;
        }
        if (present == null) {
            present = sending.borrowBatch(channel, Math.max(FIRST_BYTES, count));
            frames = present;
            watcher.markDirty();
        }
        return present;
    }

    void dataWritten(int streamId, int bytes) {
        watcher.dataWritten(streamId, bytes);
    }

    /** Sends the collected frames. */
    void flush() {
        ByteBuf present = frames;
        frames = null;
        if (present == null) {
            return;
        }
        if (closed) {
            present.release();
            return;
        }
        watcher.sent(present.readableBytes());
        sending.sendNow(channel, present);
    }

    /** Drops the collected frames. Nothing is sent afterwards. */
    void close() {
        closed = true;
        ByteBuf present = frames;
        frames = null;
        if (present != null) {
            present.release();
        }
    }
}
