package io.scrimplb.app.acme.order;

import io.scrimplb.app.core.process.Worker;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The event thread, which owns all state and never blocks, and a worker for each task that blocks. Callers limit the number of
 * such tasks. Events that come after {@link #close} are dropped. Thread-safe.
 */
final class AcmeWorkers {

    /**
     * How long {@link #call} waits. The event thread never blocks, so it only takes this long if something is broken.
     */
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

    /** At the end, orders get this long to hand over a certificate that is already signed. */
    private static final Duration HANDOVER = Duration.ofMillis(500);

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);

    private final Function<String, Worker> factory;
    private final Worker events;
    private final Set<Worker> blocking = ConcurrentHashMap.newKeySet();

    /** @param factory as {@link Worker#named} */
    AcmeWorkers(Function<String, Worker> factory) {
        this.factory = factory;
        this.events = factory.apply("acme");
    }

    /** The worker of the event thread. */
    Worker events() {
        return events;
    }

    /**
     * Runs work that blocks and can be stopped.
     *
     * @param work gets the task, to tell which one ended
     */
    BlockingTask start(Instant now, Consumer<BlockingTask> work) {
        BlockingTask task = new BlockingTask(now);
        blocking.add(task.worker);
        task.worker.execute(() -> task.run(work));
        return task;
    }

    /**
     * Runs a task on the event thread and waits for its result. Not to be called on the event thread.
     *
     * @throws InterruptedException also after {@link #close}
     */
    <T> T call(Callable<T> task) throws InterruptedException {

        try {
            return events.submit(task).get(CALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            throw new IllegalStateException("the ACME event thread is stuck", e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RejectedExecutionException) {
                throw new InterruptedException("the ACME service has stopped");
            }
            throw new IllegalStateException("a step of an order failed", e.getCause());
        }
    }

    /**
     * Stops both, within some seconds. Idempotent.
     *
     * @param stop stops the blocking work; runs on the event thread
     * @param last runs there after that work has ended and handed over its results
     */
    void close(Runnable stop, Runnable last) {
        events.execute(stop);
        long deadline = System.nanoTime() + HANDOVER.toNanos();
        blocking.forEach(worker -> worker.close(Duration.ofNanos(deadline - System.nanoTime())));
        events.execute(last);
        events.close(CLOSE_LIMIT);
    }

    /** A blocking task that the event thread can stop, even before it has started. Thread-safe. */
    final class BlockingTask {
        private final Worker worker = factory.apply("acme-order");
        private final Instant since;

        /** Set by whichever comes first, the start or the stop. */
        private final AtomicBoolean dequeued = new AtomicBoolean();

        private volatile boolean stopped;

        private BlockingTask(Instant now) {
            this.since = now;
        }

        private void run(Consumer<BlockingTask> work) {
            try {
                if (!dequeued.getAndSet(true)) {
                    work.accept(this);
                }
            } finally {
                blocking.remove(worker);
                worker.close();
            }
        }

        /**
         * Interrupts the work. Its result no longer counts.
         *
         * @return whether it had not started, and so will not report its end
         */
        boolean stop() {
            boolean neverStarted = !dequeued.getAndSet(true);
            boolean interrupt = !neverStarted && !stopped;
            stopped = true;
            if (interrupt) {
                worker.close();
            }
            return neverStarted;
        }

        boolean stopped() {
            return stopped;
        }

        /** Whether it was created longer ago than this. */
        boolean exceeds(Duration longest, Instant now) {
            return now.isAfter(since.plus(longest));
        }
    }
}
