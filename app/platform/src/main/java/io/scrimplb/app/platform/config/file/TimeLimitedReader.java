package io.scrimplb.app.platform.config.file;

import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.TimeLimit;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;

/**
 * Runs file reads and name lookups with a timeout. Each operation has a thread to itself, which is abandoned on timeout.
 *
 * <p>File reads need a timeout because a path may turn out to be a named pipe, and opening one can block forever.
 * Checking the file type first would not be enough, because the file could be swapped for a pipe after the check.
 */
public final class TimeLimitedReader {
    /**
     * The shared instance for reading files. Its time limit is generous: even on a network file system, a small file
     * takes only milliseconds.
     */
    public static final TimeLimitedReader FILES = new TimeLimitedReader(Duration.ofSeconds(5), 16);

    /** How long a thread waits for another read. The files of a directory are read in quick succession. */
    private static final Duration IDLE = Duration.ofMillis(200);

    private final Duration limit;
    private final Semaphore threads;

    /** The workers whose reads have ended, most recent first. */
    private final Deque<Worker> idle = new ConcurrentLinkedDeque<>();

    /**
     * Creates a reader.
     *
     * @param limit the timeout for one read
     * @param threads the maximum number of concurrent reads, including stuck reads
     */
    public TimeLimitedReader(Duration limit, int threads) {
        this.limit = limit;
        this.threads = new Semaphore(threads);
    }

    /**
     * Runs the task on another thread and returns the result.
     *
     * @throws IOException if the task throws it or times out
     */
    public <T> T read(Callable<T> reading) throws IOException {
        if (!threads.tryAcquire()) {
            throw new IOException(
                    "too many other file reads are blocked; look for configured files that are pipes or on an"
                            + " unreachable network drive, remove them, and restart Scrimp LB");
        }
        Worker worker = Objects.requireNonNullElseGet(idle.poll(), () -> Worker.named("blocking-read", IDLE));
        Future<T> task;
        try {
            task = worker.submit(() -> {
                try {
                    return reading.call();
                } finally {
                    idle.push(worker);
                    threads.release();
                }
            });
        } catch (OutOfMemoryError noThread) {
            threads.release();
            throw noThread;
        }
        try {
            return TimeLimit.await(task, limit);
        } catch (TimeoutException stuck) {
            throw new IOException("could not be read within " + limit.toSeconds()
                    + " s; is it a pipe, or on an unreachable network?");
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof IOException cause) {
                throw cause;
            }
            if (failed.getCause() instanceof RuntimeException cause) {
                throw cause;
            }
            throw new IllegalStateException(failed.getCause());
        }
    }
}
