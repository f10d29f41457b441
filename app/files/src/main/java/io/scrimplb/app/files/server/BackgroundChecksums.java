package io.scrimplb.app.files.server;

import io.scrimplb.app.core.config.ContainedFile;
import io.scrimplb.app.files.server.DocumentRoot.Entry;
import io.scrimplb.app.files.server.FileVersions.Checksum;
import io.scrimplb.app.files.server.FileVersions.Stamp;
import io.scrimplb.proxy.transport.ClientAddresses;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.channels.FileChannel;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Computes the complete checksums of a site's large files, in short steps. Clients take turns after each step, so one
 * client's huge file does not hold up the files of others. No file stays open between steps.
 *
 * <p>Thread-safe; the lock is never held during disk I/O.
 */
final class BackgroundChecksums {
    /** Maximum number of files waiting for a checksum. Further files are skipped until they are requested again. */
    static final int MAX_PENDING = 64;

    /** Maximum number of files that one client (an IPv4 address or IPv6 network) may add to the queue. */
    static final int MAX_PENDING_PER_CLIENT = MAX_PENDING / 8;

    /**
     * The maximum size of a file that is read in full to compute its checksum. A sparse file can be enormous without
     * using disk space, and reading it could take days.
     */
    static final long MAX_FILE_BYTES = 64L << 30;

    private static final int STEP_BYTES = 512 * 1024;

    /** @param position the number of bytes that {@code checksum} covers */
    private record Job(Entry entry, Stamp stamp, long size, Checksum checksum, long position) {}

    private final Executor disk;

    private final Set<Stamp> pending = new HashSet<>();

    /**
     * The files waiting for a checksum, grouped by the client that requested them. Clients take turns, and we always
     * work on the first client's first file.
     */
    private final Map<Long, Deque<Job>> jobsByClient = new LinkedHashMap<>();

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
    synchronized @Nullable Long request(Entry entry, Stamp stamp, long size, InetAddress client) {
        Long checksum = finished.get(stamp);
        if (checksum == null && size <= MAX_FILE_BYTES && pending.size() < MAX_PENDING && !pending.contains(stamp)) {
            Deque<Job> jobs =
                    jobsByClient.computeIfAbsent(ClientAddresses.clientKey(client), key -> new ArrayDeque<>());
            if (jobs.size() < MAX_PENDING_PER_CLIENT) {
                jobs.add(new Job(entry, stamp, size, new Checksum(), 0));
                pending.add(stamp);
                if (pending.size() == 1) {
                    startNext();
                }
            }
        }
        return checksum;
    }

    void close() {
        closed = true;
    }

    private void startNext() {
        Job job = jobsByClient.values().iterator().next().getFirst();
        disk.execute(() -> step(job));
    }

    private void step(Job job) {
        if (closed) {
            return;
        }
        long end = Math.min(job.position() + STEP_BYTES, job.size());
        boolean valid;
        try (FileChannel file =
                ContainedFile.openFile(job.entry().base(), job.entry().real())) {
            job.checksum().add(file, job.position(), end);
            valid = Stamp.of(job.entry()).equals(job.stamp());
        } catch (IOException unreadable) {
            // Give up silently. The next request for this file will either report the error or restart the checksum.
            valid = false;
        }
        endTurn(valid, end);
    }

    /** Records the result of a step, and moves its client to the end of the queue. */
    private synchronized void endTurn(boolean valid, long position) {
        long client = jobsByClient.keySet().iterator().next();
        Deque<Job> jobs = Objects.requireNonNull(jobsByClient.remove(client));
        Job job = jobs.removeFirst();
        if (valid && position < job.size()) {
            jobs.addFirst(new Job(job.entry(), job.stamp(), job.size(), job.checksum(), position));
        } else {
            pending.remove(job.stamp());
            if (valid) {
                FileVersions.remember(finished, job.stamp(), job.checksum().value());
            }
        }
        if (!jobs.isEmpty()) {
            jobsByClient.put(client, jobs);
        }
        if (!pending.isEmpty()) {
            startNext();
        }
    }
}
