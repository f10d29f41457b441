package io.scrimplb.proxy.cache;

import io.scrimplb.proxy.compress.CompressedCopies;

/** A complete body in an {@link ObjectStore}, with its compressed copies. Thread-safe. */
public final class StoredBody {
    private final CompressedCopies copies;

    /** The number of readers. Guarded by the store. */
    int pins;

    StoredBody(CompressedCopies copies) {
        this.copies = copies;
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
}
