package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.scrimplb.proxy.transport.TightAllocator;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * A queue of a stream's unread bytes that merges small pieces into larger buffers. Flow control limits only the number
 * of bytes, so without merging, a hostile peer could send single bytes and make each occupy its own buffer. Not
 * thread-safe.
 */
final class ByteQueue {
    /**
     * While the last buffer in the queue holds fewer bytes than this, new bytes are merged into it instead of getting
     * their own buffer.
     */
    private static final int SHORT_BYTES = 4096;

    private final ArrayDeque<ByteBuf> buffers = new ArrayDeque<>(2);

    /** Appends a copy of the next {@code length} bytes, so that a large source buffer is not retained. */
    void copy(ByteBuf bytes, int length) {
        if (!append(bytes, length)) {
            buffers.add(TightAllocator.INSTANCE.directBuffer(length).writeBytes(bytes, length));
        }
    }

    /** Moves all bytes from another queue to this queue. */
    void take(ByteQueue others) {
        // Remove each buffer only after appending it, so that it is not leaked if allocation fails.
        for (ByteBuf next = others.buffers.peek(); next != null; next = others.buffers.peek()) {
            if (append(next, next.readableBytes())) {
                next.release();
            } else {
                buffers.add(next);
            }
            others.buffers.remove();
        }
    }

    private boolean append(ByteBuf bytes, int length) {
        ByteBuf last = buffers.peekLast();
        if (last == null || last.readableBytes() >= SHORT_BYTES) {
            return false;
        }
        if (last.writableBytes() < length) {
            // Grow into an unpooled buffer. Stalled streams can queue a lot of data, and a pool would keep that memory
            // even after they end.
            int capacity = Math.max(last.readableBytes() + length, Math.min(2 * last.readableBytes(), SHORT_BYTES));
            ByteBuf wider =
                    UnpooledByteBufAllocator.DEFAULT.directBuffer(capacity).writeBytes(last);
            buffers.removeLast().release();
            buffers.add(wider);
            last = wider;
        }
        last.writeBytes(bytes, length);
        return true;
    }

    /** Removes and returns the oldest buffer, which the caller must release, or returns null if the queue is empty. */
    @Nullable
    ByteBuf poll() {
        return buffers.poll();
    }

    int bytes() {
        int sum = 0;
        for (ByteBuf buffer : buffers) {
            sum += buffer.readableBytes();
        }
        return sum;
    }

    boolean isEmpty() {
        return buffers.isEmpty();
    }

    void release() {
        buffers.forEach(ByteBuf::release);
        buffers.clear();
    }
}
