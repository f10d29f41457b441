package io.scrimplb.proxy.cache;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.scrimplb.proxy.transport.loop.Loop;
import org.jspecify.annotations.Nullable;

/** One reader's position in a body, which may still be growing on another thread. Confined to the reader's event loop. */
public final class BodyCursor {
    /** A piece of a body. Only the last block grows. A block is freed once all cursors have passed it. */
    static final class Block {
        final byte[] bytes;
        volatile int length;
        volatile @Nullable Block next;

        Block(byte[] bytes, int length) {
            this.bytes = bytes;
            this.length = length;
        }
    }

    private Block block;
    private int offset;
    private volatile long position;

    BodyCursor(Block first) {
        block = first;
    }

    /** Creates a cursor for a range of a complete body. */
    public BodyCursor(byte[] body, int first, int length) {
        block = new Block(body, first + length);
        offset = first;
    }

    /** Returns the number of bytes that have been read. May be called from any thread. */
    public long position() {
        return position;
    }

    /** Returns whether more bytes have arrived. */
    public boolean hasNext() {
        Block next = block.next;
        if (next != null && offset == block.length) {
            block = next;
            offset = 0;
        }
        return offset < block.length;
    }

    /** Returns the next bytes, which the caller releases. Call this only if {@link #hasNext} is true. */
    public ByteBuf next(Loop loop) {
        int available = block.length - offset;
        // A client's queue must not keep a large array alive, so larger bodies are copied, as if they were read from a
        // socket.
        ByteBuf piece;
        if (block.bytes.length <= ObjectStore.SMALL_BYTES) {
            piece = Unpooled.wrappedBuffer(block.bytes, offset, available);
        } else {
            piece = loop.sharedReadBuffer();
            piece.writeBytes(block.bytes, offset, Math.min(available, piece.writableBytes()));
        }
        offset += piece.readableBytes();
        position = position() + piece.readableBytes();
        return piece;
    }
}
