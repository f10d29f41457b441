package io.scrimplb.proxy.h1;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;

/** Received bytes that have not been processed. Holds no buffer while it is empty. */
final class InputBuffer {
    private ByteBuf bytes = Unpooled.EMPTY_BUFFER;

    ByteBuf bytes() {
        return bytes;
    }

    boolean isEmpty() {
        return !bytes.isReadable();
    }

    int size() {
        return bytes.readableBytes();
    }

    /** Returns the memory allocated for the buffer, in bytes. */
    int capacity() {
        return bytes.capacity();
    }

    /** Appends bytes, taking ownership of their buffer. */
    void append(ByteBuf more, ByteBufAllocator allocator) {
        if (isEmpty()) {
            drop();
            bytes = more;
            return;
        }
        if (bytes.refCnt() > 1 || bytes.isReadOnly() || bytes.writableBytes() < more.readableBytes()) {
            int needed = bytes.readableBytes() + more.readableBytes();
            ByteBuf joined =
                    allocator.directBuffer(Math.max(needed + needed / 4, 1024)).writeBytes(bytes);
            drop();
            bytes = joined;
        }
        bytes.writeBytes(more);
        more.release();
    }

    /** Removes and returns the buffered bytes, which the caller must release. */
    ByteBuf take() {
        ByteBuf taken = bytes;
        bytes = Unpooled.EMPTY_BUFFER;
        return taken;
    }

    void drop() {
        take().release();
    }

    /**
     * Moves any unprocessed bytes out of the event loop's shared read buffer into a private one, so that they can be
     * kept until later. Call this after processing input.
     */
    void settle(ByteBufAllocator allocator) {
        if (isEmpty()) {
            drop();
        } else if (bytes.refCnt() > 1) {
            ByteBuf own = allocator.directBuffer(bytes.readableBytes()).writeBytes(bytes);
            drop();
            bytes = own;
        }
    }
}
