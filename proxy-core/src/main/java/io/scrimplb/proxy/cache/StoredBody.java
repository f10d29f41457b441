package io.scrimplb.proxy.cache;

import io.scrimplb.proxy.compress.CompressedCopies;
import io.scrimplb.proxy.transport.loop.Loop;
import java.util.concurrent.atomic.AtomicInteger;

/** A complete body in an {@link ObjectStore}, with its compressed copies. Thread-safe. */
public final class StoredBody {
    /** What a body needs from its store. */
    interface Home {
        boolean holds(StoredBody body);

        /** Reports that a body has got its first reader, or lost its last one if {@code bytes} is negative. */
        void addPinned(long bytes);
    }

    private final CompressedCopies copies;
    private final Home home;
    private final AtomicInteger readers = new AtomicInteger();
    private volatile boolean isNew = true;

    StoredBody(CompressedCopies copies, Home home) {
        this.copies = copies;
        this.home = home;
    }

    public CompressedCopies copies() {
        return copies;
    }

    /** Returns the body, which must not be changed. */
    public byte[] content() {
        return copies.original();
    }

    public int length() {
        return content().length;
    }

    /** Returns the heap used by the body and its copies. */
    public long bytes() {
        return length() + copies.bytes();
    }

    /** Adds a reader, which has to report {@link #readerBytes} as its own memory until it calls {@link #unpin}. */
    public void pin(Loop loop) {
        if (isLarge() && readers.getAndIncrement() == 0) {
            home.addPinned(length());
        }
        if (isLarge() && isNew) {
            // New bodies push out old ones, whose readers then have to be charged soon.
            isNew = false;
            loop.memory().passedToLibrary(length());
        }
    }

    public void unpin() {
        if (isLarge() && readers.decrementAndGet() == 0) {
            home.addPinned(-length());
        }
    }

    /** Returns a reader's share of a body that only its readers keep alive. A body in the store costs them nothing. */
    public long readerBytes() {
        return isLarge() && !home.holds(this) ? bytes() / Math.max(1, readers.get()) : 0;
    }

    private boolean isLarge() {
        return length() > ObjectStore.SMALL_BYTES;
    }
}
