package io.scrimplb.app.files.server;

import io.scrimplb.app.core.config.ContainedFile;
import io.scrimplb.app.files.server.DocumentRoot.Entry;
import io.scrimplb.app.files.server.FileVersions.Checksum;
import io.scrimplb.app.files.server.FileVersions.Stamp;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Computes the complete checksums of a site's large files, one file at a time and in short steps. No file stays open
 * between steps. Thread-safe; the lock is never held during disk I/O.
 */
final class BackgroundChecksums {
    /** Maximum number of files waiting for a checksum. Further files are skipped until they are requested again. */
    static final int MAX_PENDING = 64;

    /**
     * The size of the largest file that gets a complete checksum. Without a limit, a huge sparse file could occupy a
     * thread for days.
     */
    static final long MAX_FILE_BYTES = 64L << 30;

    private static final int STEP_BYTES = 512 * 1024;

    private record Job(Entry entry, Stamp stamp, long size) {}

    private final Executor disk;

    /** The unfinished checksum jobs. The first job is in progress. */
    private final Map<Stamp, Job> pending = new LinkedHashMap<>();

    /**
     * The finished checksums of large files. They are expensive to compute, so they have their own cache, where small
     * files cannot evict them.
     */
    private final Map<Stamp, Long> finished = new LinkedHashMap<>(16, 0.75f, true);

    private volatile boolean closed;

    BackgroundChecksums(Executor disk) {
        this.disk = disk;
    }

    /** Returns the checksum of a file if it is known. Otherwise, schedules its computation and returns null. */
    synchronized @Nullable Long request(Entry entry, Stamp stamp, long size) {
        Long checksum = finished.get(stamp);
        if (checksum == null && size <= MAX_FILE_BYTES && pending.size() < MAX_PENDING) {
            boolean idle = pending.isEmpty();
            pending.putIfAbsent(stamp, new Job(entry, stamp, size));
            if (idle) {
                startNext();
            }
        }
        return checksum;
    }

    void close() {
        closed = true;
    }

    private void startNext() {
        Job job = pending.values().iterator().next();
        disk.execute(() -> step(job, new Checksum(), 0));
    }

    private void step(Job job, Checksum checksum, long position) {
        if (closed) {
            return;
        }
        long end = Math.min(position + STEP_BYTES, job.size());
        boolean valid;
        try (FileChannel file =
                ContainedFile.openFile(job.entry().base(), job.entry().real())) {
            checksum.add(file, position, end);
            valid = Stamp.of(job.entry()).equals(job.stamp());
        } catch (IOException unreadable) {
            // The next request for the file either reports the error or schedules another attempt.
            valid = false;
        }
        if (valid && end < job.size()) {
            disk.execute(() -> step(job, checksum, end));
        } else {
            finish(job, valid ? checksum : null);
        }
    }

    private synchronized void finish(Job job, @Nullable Checksum checksum) {
        if (checksum != null) {
            FileVersions.remember(finished, job.stamp(), checksum.value());
        }
        pending.remove(job.stamp());
        if (!pending.isEmpty()) {
            startNext();
        }
    }
}
