package io.scrimplb.app.monitoring.accesslog;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A lock-free queue of log lines with one producer thread, which calls {@link #add}, and one consumer thread, which
 * calls {@link #writeTo}. Lines are stored contiguously in linked chunks, so that many can be written at once. The
 * design resembles JCTools' {@code SpscLinkedArrayQueue}, but stores bytes.
 */
final class LineQueue {
    /** The size of a chunk, which holds about 150 lines. */
    static final int CHUNK_BYTES = 64 * 1024;

    private static final class Chunk {
        final byte[] bytes;
        /** The offset just past the last complete line. */
        final AtomicInteger end = new AtomicInteger();
        /** The next chunk, set when this chunk is full. After that, {@link #end} no longer changes. */
        volatile @Nullable Chunk next;

        Chunk(int size) {
            bytes = new byte[size];
        }
    }

    /** Total size in bytes of the full chunks in all of the log's queues. */
    private final AtomicLong waiting;

    private final long maxWaiting;
    private final Runnable whenFull;

    private Chunk last = new Chunk(CHUNK_BYTES);
    private Chunk first = last;
    /** Number of bytes of the first chunk that have already been passed to the log writer. */
    private int written;

    /** An empty chunk kept for reuse. */
    private volatile @Nullable Chunk spare;

    /**
     * @param waiting the total bytes queued for this log; shared with the log's other queues
     * @param maxWaiting the limit on {@code waiting}. Each queue may exceed the limit by one chunk
     * @param whenFull wakes the writer when a chunk is full
     */
    LineQueue(AtomicLong waiting, long maxWaiting, Runnable whenFull) {
        this.waiting = waiting;
        this.maxWaiting = maxWaiting;
        this.whenFull = whenFull;
    }

    /** Appends a line, or returns false if the queue is full. */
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
     * Writes at most one chunk, so that other queues are not starved.
     *
     * @return whether more lines may be pending
     */
    boolean writeTo(LineWriter writer) {
        Chunk chunk = first;
        // Read 'next' before 'end'. The producer keeps advancing 'end' until it sets 'next', so the opposite order
        // could skip the chunk's last lines.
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
