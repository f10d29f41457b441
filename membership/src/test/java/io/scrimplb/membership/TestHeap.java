package io.scrimplb.membership;

/** The memory that members have in tests. */
public final class TestHeap {
    /** Enough for the announcements of thousands of applications. */
    public static final long APPLICATION_BYTES = 128L << 20;

    private TestHeap() {}
}
