package io.scrimplb.app.monitoring.accesslog;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Lines on their way from one thread to the writer, without locks: {@link #add} is for one thread, and {@link #writeTo} for one other. The
 * lines lie one after the other in chunks, so that many are written at once. A linked list of arrays with one producer and one consumer,
 * like that of JCTools' {@code SpscLinkedArrayQueue}, but of bytes.
 */
final class LineQueue {
    /** About 150 lines. */
    static final int CHUNK_BYTES = 64 * 1024;

    private static final class Chunk {
        final byte[] bytes;
        /** Where the complete lines end. */
        final AtomicInteger end = new AtomicInteger();
        /** Set when the chunk is full, after the last change of {@link #end}. */
        volatile @Nullable Chunk next;

        Chunk(int size) {
            bytes = new byte[size];
        }
    }

    /** Size of the full chunks of all queues of a log. */
    private final AtomicLong waiting;

    private final long maxWaiting;
    private final Runnable whenFull;

    private Chunk last = new Chunk(CHUNK_BYTES);
    private Chunk first = last;
    /** Bytes of the first chunk that were written. */
    private int written;

    /** An empty chunk to use again. */
    private volatile @Nullable Chunk spare;

    /**
     * @param waiting shared by all queues of a log
     * @param maxWaiting limit for it, in bytes. Each queue may have one more chunk
     * @param whenFull called when a chunk is full, to wake the writer
     */
    LineQueue(AtomicLong waiting, long maxWaiting, Runnable whenFull) {
        this.waiting = waiting;
        this.maxWaiting = maxWaiting;
        this.whenFull = whenFull;
    }

    /** Returns whether there was room for the line. */
    boolean add(byte[] line, int length) {
        Chunk chunk = last;
        int end = chunk.end.getPlain();
        if (length <= chunk.bytes.length - end) {
            System.arraycopy(line, 0, chunk.bytes, end, length);
            chunk.end.setRelease(end + length);
            return true;
        }
        if (waiting.get() + chunk.bytes.length > maxWaiting) {
            return false;
        }
        Chunk empty = empty(length);
        System.arraycopy(line, 0, empty.bytes, 0, length);
        empty.end.setRelease(length);
        waiting.addAndGet(chunk.bytes.length);
        last = empty;
        chunk.next = empty;
        whenFull.run();
        return true;
    }

    private Chunk empty(int length) {
        Chunk used = spare;
        if (used == null || length > CHUNK_BYTES) {
            return new Chunk(Math.max(CHUNK_BYTES, length));
        }
        spare = null;
        return used;
    }

    /**
     * Writes the lines of one chunk, so that other queues have their turn.
     *
     * @return whether more lines may wait
     */
    boolean writeTo(LineWriter writer) {
        Chunk chunk = first;
        // Read before the end, which does not change after this is set.
        Chunk next = chunk.next;
        int end = chunk.end.getAcquire();
        if (end > written) {
            writer.write(chunk.bytes, written, end - written);
            written = end;
        }
        if (next == null) {
            return false;
        }
        waiting.addAndGet(-chunk.bytes.length);
        first = next;
        written = 0;
        if (chunk.bytes.length == CHUNK_BYTES) {
            chunk.next = null;
            chunk.end.setPlain(0);
            spare = chunk;
        }
        return true;
    }
}
