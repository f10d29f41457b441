package io.scrimplb.proxy.transport.stream;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * A queue for a stream's unread bytes. Not thread-safe.
 *
 * <p>Small pieces are merged into larger buffers. Flow control limits bytes but not buffers, so a hostile peer could
 * otherwise waste memory by sending one byte at a time.
 */
public final class ByteQueue {
    /** Small writes are merged into the queue's last buffer until that buffer reaches this size. */
    private static final int SHORT_BYTES = 4096;

    private final ArrayDeque<ByteBuf> buffers = new ArrayDeque<>(2);
    private int size;

    /** This many buffers at the end of the queue may be slices of larger buffers. */
    private int sharedBuffers;

    /** Appends the next {@code length} bytes. Copies the bytes, to avoid holding on to a large source buffer. */
    public void copy(ByteBuf bytes, int length) {
        if (!append(bytes, length)) {
            buffers.add(TightAllocator.INSTANCE.directBuffer(length).writeBytes(bytes, length));
        }
        size += length;
    }

    /**
     * Like {@link #copy}, but a large piece keeps sharing the memory of its source. Call {@link #unshare} on the queue
     * that ends up holding the bytes, unless they are read at once.
     */
    public void share(ByteBuf bytes, int length) {
        if (length < SHORT_BYTES) {
            copy(bytes, length);
        } else {
            buffers.add(bytes.readRetainedSlice(length));
            size += length;
        }
        sharedBuffers = buffers.size();
    }

    /** Replaces shared buffers with copies, so that {@link #capacity} is the memory that this queue keeps alive. */
    public void unshare() {
        ByteQueue shared = new ByteQueue();
        for (; sharedBuffers > 0 && !buffers.isEmpty(); sharedBuffers--) {
            size -= buffers.getLast().readableBytes();
            shared.buffers.addFirst(buffers.removeLast());
        }
        sharedBuffers = 0;
        try {
            shared.buffers.forEach(piece -> copy(piece, piece.readableBytes()));
        } finally {
            shared.release();
        }
    }

    /** Moves all bytes from another queue to this queue. */
    public void take(ByteQueue others) {
        // Remove each buffer only after appending it, so that it is not leaked if allocation fails.
        for (ByteBuf next = others.buffers.peek(); next != null; next = others.buffers.peek()) {
            int length = next.readableBytes();
            if (append(next, length)) {
                next.release();
            } else {
                buffers.add(next);
                sharedBuffers += others.sharedBuffers > 0 ? 1 : 0;
            }
            others.buffers.remove();
            others.size -= length;
            size += length;
        }
    }

    private boolean append(ByteBuf bytes, int length) {
        ByteBuf last = buffers.peekLast();
        if (last == null || last.readableBytes() >= SHORT_BYTES) {
            return false;
        }
        if (last.writableBytes() < length) {
            // Allocate the larger buffer outside the pool. Stalled streams can queue a lot of data, and the pool would
            // hold on to that memory after the streams end.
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
    public @Nullable ByteBuf poll() {
        ByteBuf first = buffers.poll();
        size -= first == null ? 0 : first.readableBytes();
        return first;
    }

    /** Returns a view of the oldest buffer, which is valid until the queue changes. The queue must not be empty. */
    public ByteBuf peek() {
        return buffers.element().slice();
    }

    /** Discards bytes from the start of the oldest buffer. */
    public void skip(int bytes) {
        size -= bytes;
        if (!buffers.element().skipBytes(bytes).isReadable()) {
            buffers.remove().release();
        }
    }

    public int bytes() {
        return size;
    }

    /** Returns the allocated memory. Only the first and the last buffer can have unused space. */
    public int capacity() {
        return isEmpty()
                ? 0
                : size + buffers.getFirst().readerIndex() + buffers.getLast().writableBytes();
    }

    public boolean isEmpty() {
        return buffers.isEmpty();
    }

    public void release() {
        buffers.forEach(ByteBuf::release);
        buffers.clear();
        size = 0;
    }
}
