package io.scrimplb.proxy.h1;

import io.netty.channel.DefaultFileRegion;
import java.nio.channels.FileChannel;
import java.util.function.LongSupplier;

/**
 * A part of a file that has just been loaded into the page cache, for sendfile(2). It ends early if the client is slow,
 * because the kernel may drop the pages meanwhile, and the event loop would then wait for the disk.
 */
final class CachedRegion extends DefaultFileRegion {
    /** How long the pages are assumed to stay in memory: one second. */
    static final long LIFETIME_NANOS = 1_000_000_000;

    private final LongSupplier clock;
    private final long loadedNanos;

    /** @param clock a time source such as {@link System#nanoTime()} */
    CachedRegion(FileChannel file, long position, int length, LongSupplier clock) {
        super(file, position, length);
        this.clock = clock;
        this.loadedNanos = clock.getAsLong();
    }

    /** Netty asks before each write, and completes the region once it has transferred this many bytes. */
    @Override
    public long count() {
        return clock.getAsLong() - loadedNanos < LIFETIME_NANOS ? super.count() : transferred();
    }

    /** Leaves the file open, because it belongs to the responder. */
    @Override
    protected void deallocate() {}
}
