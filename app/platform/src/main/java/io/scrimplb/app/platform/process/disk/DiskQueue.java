package io.scrimplb.app.platform.process.disk;

import io.netty.channel.Channel;
import io.netty.util.ReferenceCountUtil;
import io.scrimplb.io.FailureLog;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs blocking file system calls on behalf of event loops. Queues share no threads, so a disk that hangs affects only
 * the queues that use it. Threads start on demand and end when idle, so a queue does not need to be closed.
 *
 * <p>Waiting tasks are grouped by the HTTP client that caused them, and a free thread picks from these groups in
 * round-robin order.
 *
 * <p>There is more than one thread, so any two tasks may overlap. To run them in sequence, submit the second from the
 * callback of the first. Thread-safe; the lock is never held while a task runs.
 */
public final class DiskQueue implements Executor {
    /** How long a request waits for one task. This is enough for a sleeping hard disk to spin up. */
    public static final Duration TIMEOUT = Duration.ofSeconds(10);

    /**
     * Maximum number of threads per queue. A second thread keeps one slow task from delaying all others. Further
     * threads would only add to the number that get stuck when a disk hangs.
     */
    static final int MAX_THREADS = 2;

    /**
     * Maximum number of waiting tasks. The limit can be generous, because the proxy separately limits the memory used
     * by the requests that wait for these tasks.
     */
    static final int MAX_WAITING = 4096;

    /**
     * Maximum number of task results that are waiting for an event loop to pick them up. The limit is needed because
     * these results hold buffers and open files that do not count toward any budget yet.
     */
    static final int MAX_UNDELIVERED = 64;

    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** The client key for tasks that belong to no request. */
    private static final long NO_CLIENT = -1;

    /** Reports that a task was not run, because the queue is full or the disk is not responding. */
    public static final class UnavailableException extends IOException {
        private static final long serialVersionUID = 1;

        // Declared here, so that a backend whose queues refuse nothing loads none of the HTTP classes.
        private static final LocalReply BUSY =
                new LocalReply(503, ErrorCause.OVERLOADED, "too many requests are waiting for the disk", 5);
        private static final LocalReply STALLED =
                new LocalReply(503, ErrorCause.UPSTREAM_TIMEOUT, "the disk that stores this site is not responding", 5);

        private final transient LocalReply reply;

        private UnavailableException(LocalReply reply) {
            super(reply.message());
            this.reply = reply;
        }

        /** Returns the response for the client. */
        public LocalReply reply() {
            return reply;
        }
    }

    /** A task that has been submitted. */
    public interface Ticket {
        /**
         * If the task is still waiting, removes it from the queue and reports it as failed. A task that has started is
         * not affected.
         */
        void cancel();
    }

    private final String name;
    private final long timeoutNanos;
    private final int maxThreads;
    private final FailureLog bugs = new FailureLog("files");

    /** The waiting tasks of each client. The client whose turn is next comes first. */
    private final Map<Long, Queue<Runnable>> waiting = new LinkedHashMap<>();

    /** The time at which each busy thread started its task. */
    private final Map<Thread, Long> busySinceNanos = new HashMap<>();

    private final Semaphore resultSlots = new Semaphore(MAX_UNDELIVERED);

    private int waitingCount;
    private int threads;

    /** @param name identifies the queue in the names of its threads */
    public DiskQueue(String name) {
        this(name, TIMEOUT);
    }

    public DiskQueue(String name, Duration timeout) {
        this(name, timeout, MAX_THREADS);
    }

    public DiskQueue(String name, Duration timeout, int maxThreads) {
        this.name = name;
        this.timeoutNanos = timeout.toNanos();
        this.maxThreads = maxThreads;
    }

    /**
     * Returns a queue for tasks on unrelated disks. It starts another thread whenever all are busy, so a task that
     * hangs delays no other task. The caller must limit the number of unfinished tasks.
     */
    public static DiskQueue forSeveralDisks(String name) {
        return new DiskQueue(name, TIMEOUT, Integer.MAX_VALUE);
    }

    /**
     * Runs a request's {@code work} on a disk thread. Call this on the request's event loop. If the work times out, the
     * request gets a 503.
     *
     * <p>Afterwards, exactly one of {@code done} and {@code failed} runs on the event loop, even if the request has
     * ended. The callback never overlaps the work, so it can safely free resources. After event loop shutdown, the
     * queue frees the result instead.
     *
     * @param failed receives an {@link UnavailableException} if the work was never started
     */
    public <T> Ticket submit(LoopCall call, Callable<T> work, Consumer<T> done, Consumer<IOException> failed) {
        return new Task<>(call, work, done, failed).enqueue(true);
    }

    /**
     * Submits the next step of a transfer in progress. Unlike {@code submit}, this method accepts work even if the
     * queue is full, so that a flood of new requests cannot abort the transfer. The caller must limit the number of
     * such transfers.
     */
    public <T> Ticket resume(LoopCall call, Callable<T> work, Consumer<T> done, Consumer<IOException> failed) {
        return new Task<>(call, work, done, failed).enqueue(false);
    }

    /** Runs a task that is never refused, such as closing a file. The caller must limit the number of such tasks. */
    @Override
    public void execute(Runnable cleanup) {
        add(NO_CLIENT, cleanup);
    }

    /** Returns whether a task has been running for longer than the timeout. */
    public boolean isStalled() {
        return stalledThreads() > 0;
    }

    private synchronized int stalledThreads() {
        int stalled = 0;
        for (long since : busySinceNanos.values()) {
            if (System.nanoTime() - since >= timeoutNanos) {
                stalled++;
            }
        }
        return stalled;
    }

    /** Queues a task and returns null, or returns the reason for refusing it. */
    private synchronized @Nullable LocalReply offer(long client, Runnable task, boolean limited) {
        if (stalledThreads() == maxThreads) {
            return UnavailableException.STALLED;
        }
        if (limited && waitingCount >= MAX_WAITING && !makeRoomFor(client)) {
            return UnavailableException.BUSY;
        }
        add(client, task);
        return null;
    }

    /** Refuses a new request of the client with the most waiting tasks, if that client has more than this one would. */
    private synchronized boolean makeRoomFor(long client) {
        Queue<Runnable> own = waiting.get(client);
        Queue<Runnable> longest = Collections.max(waiting.values(), Comparator.comparingInt(Queue::size));
        if (longest.size() <= 1 + (own == null ? 0 : own.size())) {
            return false;
        }
        for (Runnable candidate : longest) {
            if (candidate instanceof Task<?> task && task.limited) {
                remove(task.client, task);
                task.fail(new UnavailableException(UnavailableException.BUSY));
                return true;
            }
        }
        return false;
    }

    private synchronized void add(long client, Runnable task) {
        waiting.computeIfAbsent(client, key -> new ArrayDeque<>(2)).add(task);
        waitingCount++;
        notify();
        if (threads < maxThreads && waitingCount > threads - busySinceNanos.size()) {
            Thread thread = new Thread(this::runTasks, "disk-" + name);
            thread.setDaemon(true);
            try {
                thread.start();
                threads++;
            } catch (OutOfMemoryError noMoreThreads) {
                // The system cannot start another thread. The task is not lost: it stays in the queue until some other
                // thread runs it or it times out.
                bugs.add(new IllegalStateException("cannot start a thread for the disk", noMoreThreads));
            }
        }
    }

    private synchronized boolean remove(long client, Runnable task) {
        Queue<Runnable> own = waiting.get(client);
        if (own == null || !own.remove(task)) {
            return false;
        }
        waitingCount--;
        if (own.isEmpty()) {
            waiting.remove(client);
        }
        return true;
    }

    private void runTasks() {
        for (Runnable task = take(); task != null; task = take()) {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                // Do not let the exception end the thread. Its entry in busySinceNanos would never be removed, and the
                // disk would appear to be stalled forever.
                bugs.add(e);
            }
        }
    }

    /** Waits for the next task. Returns null if the current thread should end. */
    private synchronized @Nullable Runnable take() {
        busySinceNanos.remove(Thread.currentThread());
        // If there are too many threads, exit without waiting for more work. Otherwise, periodic tasks could keep every
        // thread from ever reaching its idle timeout.
        boolean surplus = threads - busySinceNanos.size() > MAX_THREADS;
        long deadline = System.nanoTime() + (surplus ? 0 : IDLE_NANOS);
        try {
            while (waitingCount == 0 && deadline - System.nanoTime() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
            }
        } catch (InterruptedException ignored) {
            // Let the thread end if there is no work. Do not restore the interrupt flag, because Java closes a file
            // channel when an interrupted thread reads from it.
        }
        if (waitingCount == 0) {
            threads--;
            return null;
        }
        // Run cleanup tasks first. If they had to take turns with the clients, files could be opened faster than they
        // are closed.
        long client = waiting.containsKey(NO_CLIENT)
                ? NO_CLIENT
                : waiting.keySet().iterator().next();
        Queue<Runnable> own = Objects.requireNonNull(waiting.remove(client));
        Runnable task = own.remove();
        waitingCount--;
        if (!own.isEmpty()) {
            waiting.put(client, own);
        }
        busySinceNanos.put(Thread.currentThread(), System.nanoTime());
        return task;
    }

    private final class Task<T> implements Runnable, Ticket {
        private final LoopCall call;
        private final long client;
        private final Callable<T> work;
        private final Consumer<T> done;
        private final Consumer<IOException> failed;
        private final Future<?> timer;
        private boolean limited;
        private boolean holdsSlot;

        Task(LoopCall call, Callable<T> work, Consumer<T> done, Consumer<IOException> failed) {
            this.call = call;
            this.client = ClientAddresses.clientKey(call.request().client());
            this.work = work;
            this.done = done;
            this.failed = failed;
            this.timer = call.eventLoop().schedule(this::timeOut, timeoutNanos, TimeUnit.NANOSECONDS);
        }

        Ticket enqueue(boolean limited) {
            this.limited = limited;
            LocalReply refusal = offer(client, this, limited);
            if (refusal != null) {
                fail(new UnavailableException(refusal));
            }
            return this;
        }

        private void timeOut() {
            call.execute(() -> call.reply(UnavailableException.STALLED));
            cancel();
        }

        @Override
        public void cancel() {
            if (remove(client, this)) {
                fail(new UnavailableException(UnavailableException.STALLED));
            }
        }

        @Override
        public void run() {
            resultSlots.acquireUninterruptibly();
            holdsSlot = true;
            try {
                T result = work.call();
                if (!finish(() -> done.accept(result))) {
                    discard(result);
                }
            } catch (IOException e) {
                fail(e);
            } catch (Exception | Error e) {
                bugs.add(e);
                fail(new IOException(e));
            }
        }

        private void fail(IOException cause) {
            finish(() -> failed.accept(cause));
        }

        private static void discard(@Nullable Object result) throws IOException {
            if (result instanceof Closeable resource) {
                resource.close();
            } else if (result instanceof Channel unregistered) {
                unregistered.unsafe().closeForcibly();
            } else {
                ReferenceCountUtil.release(result);
            }
        }

        /** Passes a callback to the event loop. Returns false if the loop has shut down. */
        private boolean finish(Runnable callback) {
            try {
                call.execute(() -> {
                    releaseSlot();
                    timer.cancel(false);
                    callback.run();
                });
                return true;
            } catch (RejectedExecutionException shutDown) {
                releaseSlot();
                return false;
            }
        }

        private void releaseSlot() {
            if (holdsSlot) {
                holdsSlot = false;
                resultSlots.release();
            }
        }
    }
}
