package io.scrimplb.proxy.cache;

import io.netty.buffer.ByteBuf;
import io.scrimplb.proxy.cache.policy.CacheRequest;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A response that one event loop fetches, and that requests on any event loop read as it arrives. Thread-safe.
 *
 * <p>The body is fetched as fast as the application sends it, so a slow reader delays nobody. A body of unknown length may
 * outgrow the cache. It then {@linkplain #isOverflowing overflows}: it takes no new readers, and advances at the pace of
 * those that it has.
 */
public final class Fill {
    /** An overflowing body pauses while a reader is this far behind. */
    public static final int WINDOW_BYTES = 128 * 1024;

    /** How long requests wait for the head of a response before they try something else. */
    public static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final int BLOCK_BYTES = 16 * 1024;
    private static final byte[] EMPTY = {};

    /** A request that waits for the response, or reads it. */
    public final class Reader {
        private final BodyCursor cursor;
        private final Runnable wake;
        private volatile boolean dropped;

        private Reader(BodyCursor cursor, Runnable wake) {
            this.cursor = cursor;
            this.wake = wake;
        }

        public Fill fill() {
            return Fill.this;
        }

        public BodyCursor cursor() {
            return cursor;
        }

        /** Returns whether the response, or the rest of its body, will never arrive. */
        public boolean isCut() {
            return dropped || failed;
        }

        /** Returns whether this reader was cut off for being too slow. */
        public boolean isDropped() {
            return dropped;
        }

        /** Lets an overflowing body go on, if it has paused for this reader. */
        public void reportProgress() {
            Runnable paused = resume;
            if (paused != null) {
                paused.run();
            }
        }

        public void leave() {
            synchronized (Fill.this) {
                readers.remove(this);
                releaseIfUnused();
            }
            reportProgress();
        }
    }

    private final ObjectStore store;
    private final CacheRequest request;
    private final long beganNanos;
    private final long wantedNanos;
    private final long overdueNanos;

    /** Identifies the object among the fills for its URL. Null if other requests cannot share this fill. */
    private final @Nullable String object;

    private volatile @Nullable StoredResponse response;
    private volatile @Nullable StoredBody storedBody;
    private volatile boolean complete;
    private volatile boolean failed;
    private volatile @Nullable Runnable resume;

    // Guarded by this.
    private final Set<Reader> readers = new LinkedHashSet<>();
    private BodyCursor.Block last = new BodyCursor.Block(EMPTY, 0);
    private long length;
    private long reservedBytes;

    /** Null once the body overflows. */
    private BodyCursor.@Nullable Block first = last;

    /** @param overdue the fills for the same object that are still running, although they take no more readers */
    Fill(ObjectStore store, CacheRequest request, @Nullable String object, long beganNanos, List<Fill> overdue) {
        // Each further fetch is given more time, so that a slow application gets only a few.
        this.overdueNanos = beganNanos + PATIENCE_NANOS * (1 + overdue.size());
        this.wantedNanos = beganNanos
                - overdue.stream()
                        .mapToLong(fill -> beganNanos - fill.beganNanos)
                        .max()
                        .orElse(0);
        this.store = store;
        this.request = request;
        this.object = object;
        this.beganNanos = beganNanos;
    }

    /** Returns the request that fetches the response. Only its event loop may read more than its URL. */
    CacheRequest request() {
        return request;
    }

    @SuppressWarnings("ReferenceEquality")
    public boolean isFetchedBy(CacheRequest candidate) {
        return request == candidate;
    }

    public long beganNanos() {
        return beganNanos;
    }

    /** Returns when the oldest fetch for this object began that was still unanswered when this one began. */
    public long wantedNanos() {
        return wantedNanos;
    }

    /** Returns whether the head has taken so long that the request may be a long poll, or lost. */
    public boolean isOverdue(long nowNanos) {
        return response == null && nowNanos - overdueNanos >= 0;
    }

    boolean fetches(String wanted) {
        return wanted.equals(object);
    }

    /** A body of unknown length may be an endless stream, so it takes new readers only while it is fresh. */
    boolean takesReaders(long nowNanos) {
        StoredResponse known = response;
        return known == null
                ? !isOverdue(nowNanos)
                : known.length() >= 0 || known.lifetime().isFresh(nowNanos);
    }

    /** Returns how much of the body has arrived. */
    public synchronized long length() {
        return length;
    }

    /**
     * Adds a reader, or returns null if the beginning of the body is gone.
     *
     * @param wake called on any thread when there is news. It must not block
     */
    public synchronized @Nullable Reader join(Runnable wake) {
        if (first == null) {
            return null;
        }
        Reader reader = new Reader(new BodyCursor(first), wake);
        readers.add(reader);
        return reader;
    }

    /** Returns the response, or null while its head has not arrived. */
    public @Nullable StoredResponse response() {
        return response;
    }

    public boolean isComplete() {
        return complete;
    }

    // ---- For the fetching event loop

    public synchronized boolean hasReaders() {
        return !readers.isEmpty();
    }

    /** Publishes the head. Returns false, and changes nothing, if there is no memory for a body of the stated length. */
    public synchronized boolean begin(StoredResponse head) {
        if (!head.isComplete() && head.length() > 0) {
            if (head.length() > store.maxBodyBytes() || !store.reserve(head.length(), head.length())) {
                return false;
            }
            reservedBytes = head.length();
            addBlock((int) head.length());
        }
        response = head;
        return true;
    }

    /** Copies the next part of the body. */
    public synchronized void append(ByteBuf part) {
        while (part.isReadable()) {
            if (last.length == last.bytes.length) {
                reserveBlock();
                addBlock(BLOCK_BYTES);
            }
            int count = Math.min(part.readableBytes(), last.bytes.length - last.length);
            part.readBytes(last.bytes, last.length, count);
            int filled = last.length + count;
            last.length = filled;
            length += count;
        }
    }

    /** Copies the last part of a body of known length, and returns the whole body. Readers get it with {@link #complete}. */
    public synchronized byte[] appendLast(ByteBuf part) {
        part.readBytes(last.bytes, last.length, part.readableBytes());
        return last.bytes;
    }

    private void reserveBlock() {
        if (first != null && length < store.maxBodyBytes() && store.reserve(BLOCK_BYTES, length)) {
            reservedBytes += BLOCK_BYTES;
        } else {
            first = null;
            shrinkReservation(backlog());
        }
    }

    private void addBlock(int bytes) {
        BodyCursor.Block added = new BodyCursor.Block(new byte[bytes], 0);
        last.next = added;
        last = added;
    }

    public synchronized boolean isOverflowing() {
        return first == null;
    }

    /** Returns how far the slowest reader is behind. */
    private long backlog() {
        return length
                - readers.stream()
                        .mapToLong(reader -> reader.cursor.position())
                        .min()
                        .orElse(length);
    }

    /**
     * Returns whether the fetch has to wait for a reader.
     *
     * @param onProgress called on any thread when it is worth asking again
     */
    public synchronized boolean mustPause(Runnable onProgress) {
        if (first != null) {
            return false;
        }
        resume = onProgress;
        return backlog() > WINDOW_BYTES;
    }

    /** Cuts off the readers for which the fetch has paused, if they keep another reader waiting. */
    public synchronized void dropLaggards() {
        if (readers.stream().anyMatch(reader -> reader.cursor.position() == length)) {
            for (Reader reader : readers) {
                reader.dropped = length - reader.cursor.position() > WINDOW_BYTES;
            }
            wakeReaders();
        }
    }

    /** Returns a copy of the body so far. Not available once it {@linkplain #isOverflowing overflows}. */
    public synchronized byte[] content() {

        ByteBuffer all = ByteBuffer.allocate((int) length);
        for (BodyCursor.Block block = first; block != null; block = block.next) {
            all.put(block.bytes, 0, block.length);
        }
        return all.array();
    }

    /** Returns the stored body once the fill is complete, unless it has overflowed. Readers should then leave, and read that. */
    public @Nullable StoredBody storedBody() {
        return storedBody;
    }

    /**
     * Ends the fill with a complete body.
     *
     * @param stored the body as it was stored, or null if it has overflowed
     */
    public synchronized void complete(@Nullable StoredBody stored) {
        storedBody = stored;
        complete = true;
        releaseIfUnused();
        wakeReaders();
    }

    /** Ends the fill without a response that can be shared, or in the middle of the body. Has no effect once it is complete. */
    public synchronized void fail() {
        failed = !complete;
        releaseIfUnused();
        wakeReaders();
    }

    public synchronized void wakeReaders() {
        readers.forEach(reader -> reader.wake.run());
    }

    private void releaseIfUnused() {
        if (readers.isEmpty() && (complete || failed)) {
            first = null;
            shrinkReservation(0);
        }
    }

    private void shrinkReservation(long neededBytes) {
        if (reservedBytes > neededBytes) {
            store.release(reservedBytes - neededBytes);
            reservedBytes = neededBytes;
        }
    }
}
