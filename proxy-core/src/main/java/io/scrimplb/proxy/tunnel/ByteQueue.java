package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.scrimplb.proxy.transport.TightAllocator;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Bytes of a stream that wait for their reader. They take little more memory than their number, however they arrive: the window of a stream
 * counts bytes, and a hostile side could send them one by one. Not thread-safe.
 */
final class ByteQueue {
    /** A buffer that is shorter grows to take the next bytes. */
    private static final int SHORT_BYTES = 4096;

    private final ArrayDeque<ByteBuf> buffers = new ArrayDeque<>(2);

    /** Adds a copy of the next bytes. They may be a small part of a large buffer, which must not be kept. */
    void copy(ByteBuf bytes, int length) {
        if (!append(bytes, length)) {
            buffers.add(TightAllocator.INSTANCE.directBuffer(length).writeBytes(bytes, length));
        }
    }

    /** Takes all bytes of others. */
    void take(ByteQueue others) {
        // Removed only afterwards, so that each buffer has an owner if there is no memory to append it.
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
            // Not pooled: a pool would keep what stalled streams once took, and lack it for everything else.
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

    /** The oldest buffer, which the caller has to release; null if there is none. */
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
