package io.scrimplb.app.acme.order;

import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.TimeLimit;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The threads of the ACME service. Thread-safe.
 *
 * <p>A single <em>event thread</em> owns all state, and must not block. Events submitted after {@link #close} are
 * dropped. Each slow task, such as a certificate order, gets a thread of its own, so callers must limit how many they
 * start.
 */
final class AcmeWorkers {

    /** The timeout for {@link #call}. It should never expire, because the event thread does not block. */
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

    /**
     * How long to wait for running certificate orders at shutdown. The wait avoids losing a certificate that was just
     * issued.
     */
    private static final Duration HANDOVER = Duration.ofMillis(500);

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);

    private final Function<String, Worker> factory;
    private final Duration callTimeout;
    private final Worker events;
    private final Set<Worker> blocking = ConcurrentHashMap.newKeySet();

    /** @param factory creates named workers, like {@link Worker#named} */
    AcmeWorkers(Function<String, Worker> factory) {
        this(factory, CALL_TIMEOUT);
    }

    AcmeWorkers(Function<String, Worker> factory, Duration callTimeout) {
        this.factory = factory;
        this.callTimeout = callTimeout;
        this.events = factory.apply("acme");
    }

    /** Returns the worker that runs the event thread. */
    Worker events() {
        return events;
    }

    /**
     * Starts a cancellable blocking task on its own worker.
     *
     * @param work the code to run. Its argument is the same task object that this method returns
     */
    BlockingTask start(Instant now, Consumer<BlockingTask> work) {
        BlockingTask task = new BlockingTask(now);
        blocking.add(task.worker);
        task.worker.execute(() -> task.run(work));
        return task;
    }

    /**
     * Runs a task on the event thread and waits for its result. Must not be called on the event thread.
     *
     * @throws InterruptedException if interrupted, or if called after {@link #close}
     */
    <T> T call(Callable<T> task) throws InterruptedException {
        try {
            return TimeLimit.await(events.submit(task), callTimeout);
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
     * Stops the blocking tasks and the event thread within a few seconds. Idempotent.
     *
     * @param stop runs on the event thread to stop the blocking tasks
     * @param last runs on the event thread after those tasks have ended and delivered their results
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

        /** Set by {@code run} or {@code stop}, whichever is called first. If {@code stop} wins, the task never runs. */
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
         * Interrupts the task and marks its result as obsolete.
         *
         * @return true if the task had not started, in which case it will never report completion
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

        Instant since() {
            return since;
        }

        boolean stopped() {
            return stopped;
        }

        /** Returns whether the task was created more than {@code longest} ago. */
        boolean exceeds(Duration longest, Instant now) {
            return now.isAfter(since.plus(longest));
        }
    }
}
