package io.scrimplb.app.files.server;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Loads files into Linux's page cache, from which an event loop can send them without waiting. All methods block. */
final class PageCache {
    /** File systems that deliver a cached page without asking a server or a process, unlike NFS and FUSE. */
    private static final Set<String> LOCAL_TYPES =
            Set.of("ext2", "ext3", "ext4", "xfs", "btrfs", "f2fs", "tmpfs", "overlay");

    private static final Path NOWHERE = Path.of("/dev/null");

    private static final int STEP_BYTES = 1 << 20;

    /** No further step begins after this time, so that a slow disk is shared with other requests. */
    private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private PageCache() {}

    /** Returns whether {@link #load} is of use for a file. */
    static boolean covers(Path file) {
        try {
            return LOCAL_TYPES.contains(Files.getFileStore(file).type()) && Files.isWritable(NOWHERE);
        } catch (IOException unknown) {
            return false;
        }
    }

    /**
     * Loads up to {@code length} bytes by sending them to /dev/null, which copies nothing.
     *
     * @return the number of bytes loaded, which is 0 if the file ends before {@code position}
     */
    static int load(FileChannel file, long position, int length) throws IOException {
        long start = System.nanoTime();
        try (FileChannel nowhere = FileChannel.open(NOWHERE, StandardOpenOption.WRITE)) {
            int loaded = 0;
            int step;
            do {
                step = (int) file.transferTo(position + loaded, Math.min(STEP_BYTES, length - loaded), nowhere);
                loaded += step;
            } while (step > 0 && loaded < length && System.nanoTime() - start < TURN_NANOS);
            return loaded;
        }
    }
}
