package io.scrimplb.seed.provider;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Serializes the writers of a file by locking a separate lock file next to it. The lock file is never deleted, because
 * two writers could then lock different files with the same name.
 */
final class SeedFileLock implements AutoCloseable {
    /**
     * How long to wait for the lock. A write takes milliseconds, so a process that holds the lock for this long is
     * stuck.
     */
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    private static final Duration PAUSE = Duration.ofMillis(5);
    private final FileChannel channel;

    private SeedFileLock(FileChannel channel) {
        this.channel = channel;
    }

    static SeedFileLock take(Path file, Duration timeout) throws IOException {
        Path lockFile = file.resolveSibling("." + file.getFileName() + ".lock");
        FileChannel channel = FileChannel.open(lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        boolean done = false;
        try {
            long giveUp = System.nanoTime() + timeout.toNanos();
            while (!tryLock(channel)) {
                if (System.nanoTime() - giveUp > 0 || Thread.currentThread().isInterrupted()) {
                    throw new IOException("another process holds the lock " + lockFile);
                }
                LockSupport.parkNanos(PAUSE.toNanos());
            }
            done = true;
            return new SeedFileLock(channel);
        } finally {
            if (!done) {
                channel.close();
            }
        }
    }

    private static boolean tryLock(FileChannel channel) throws IOException {
        try {
            @Nullable FileLock lock = channel.tryLock();
            return lock != null;
        } catch (OverlappingFileLockException e) {
            // Another writer in this JVM has the lock.
            return false;
        } catch (java.nio.channels.ClosedChannelException e) {
            throw e;
        } catch (IOException e) {
            // Proceed without a lock, because the file system does not support locking. The writer still detects most
            // conflicts, by checking that the file is unchanged before replacing it.
            return true;
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
