package io.scrimplb.app.files.server;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Loads a site's files into Linux's page cache, from which an event loop can send them without waiting. Thread-safe; all
 * methods block.
 */
final class PageCache {
    /** File systems that deliver a cached page without asking a server or a process, unlike NFS and FUSE. */
    private static final Set<String> LOCAL_TYPES =
            Set.of("ext2", "ext3", "ext4", "xfs", "btrfs", "f2fs", "tmpfs", "overlay");

    private static final Path NOWHERE = Path.of("/dev/null");

    /** Each step loads as much as all before it, within these bounds. */
    private static final int MIN_STEP_BYTES = 1 << 20;

    private static final int MAX_STEP_BYTES = 8 << 20;

    /** No further step begins after this time, so that a slow disk is shared with other requests. */
    private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** Finding a file system's type means reading all mounts, of which a container host has hundreds. */
    private static final long TYPE_LIFETIME_NANOS = TimeUnit.SECONDS.toNanos(10);

    private record Device(Object number, boolean isCovered, long checkedNanos) {}

    private volatile @Nullable Device lastDevice;

    /** Returns whether {@link #load} is of use for a file. */
    boolean covers(Path file) {
        try {
            Object number = Files.getAttribute(file, "unix:dev");
            long now = System.nanoTime();
            Device device = lastDevice;
            if (device == null
                    || !device.number().equals(number)
                    || now - device.checkedNanos() > TYPE_LIFETIME_NANOS) {
                boolean isLocal = LOCAL_TYPES.contains(Files.getFileStore(file).type());
                device = new Device(number, isLocal, now);
                lastDevice = device;
            }
            return device.isCovered();
        } catch (IOException unknown) {
            return false;
        }
    }

    /**
     * Loads up to {@code length} bytes by sending them to /dev/null, which copies nothing.
     *
     * @return the number of bytes loaded, which is 0 if that is not possible or the file ends before {@code position}
     */
    static int load(FileChannel file, long position, int length) throws IOException {
        long start = System.nanoTime();
        FileChannel nowhere;
        try {
            nowhere = FileChannel.open(NOWHERE, StandardOpenOption.WRITE);
        } catch (IOException unavailable) {
            // A download that has begun must not fail for lack of a file descriptor.
            return 0;
        }
        try (nowhere) {
            int loaded = 0;
            int step;
            do {
                int wanted = Math.max(MIN_STEP_BYTES, Math.min(loaded, MAX_STEP_BYTES));
                step = (int) file.transferTo(position + loaded, Math.min(wanted, length - loaded), nowhere);
                loaded += step;
            } while (step > 0 && loaded < length && System.nanoTime() - start < TURN_NANOS);
            return loaded;
        }
    }
}
