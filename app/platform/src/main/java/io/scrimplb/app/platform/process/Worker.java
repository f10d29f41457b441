package io.scrimplb.app.platform.process;

import io.scrimplb.io.FailureLog;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Runs background tasks one at a time, in order. Each feature has its own workers, so a blocking task cannot stall
 * other features. Exceptions and errors never terminate a worker or a periodic task, and each kind of failure is logged
 * once. Thread-safe.
 */
public interface Worker extends Executor, AutoCloseable {
    /** A handle for cancelling a scheduled task. */
    @FunctionalInterface
    interface Scheduled {
        /** A placeholder for when no task is scheduled. */
        Scheduled NONE = () -> {};

        /** Cancels future runs without interrupting a run in progress. */
        void cancel();
    }

    /**
     * Creates a worker with a daemon thread named {@code scrimp-NAME}. The thread starts on demand and terminates when
     * no tasks are scheduled.
     */
    static Worker named(String name) {
        return named(name, Duration.ofSeconds(10));
    }

    /** @param idle how long the thread stays alive when no task is scheduled */
    static Worker named(String name, Duration idle) {
        return new ThreadWorker(name, idle);
    }

    /** Runs a possibly long-blocking task on its own thread. Cancelling the returned future interrupts the task. */
    static <T> CompletableFuture<T> callOnce(String name, Callable<T> task) {
        Worker worker = named(name);
        CompletableFuture<T> result = worker.submit(task);
        var unused = result.whenComplete((value, failure) -> worker.close());
        return result;
    }

    /**
     * Like {@link #callOnce}, for a task without a result. If the task fails, the failure is logged and the future
     * completes normally.
     */
    static CompletableFuture<?> runOnce(String name, Runnable task) {
        return callOnce(name, () -> new FailureLog(name).run(task));
    }

    /**
     * Queues a task. After {@link #close}, the task is silently dropped. A caller that waits for the task should use
     * {@link #submit} instead, to avoid waiting forever.
     */
    @Override
    default void execute(Runnable task) {
        after(Duration.ZERO, task);
    }

    /**
     * Queues a task, which is skipped if the returned future is cancelled first.
     *
     * @return a future that fails with the task's exception, or with {@link RejectedExecutionException} if the worker
     *     closes before the task is done
     */
    <T> CompletableFuture<T> submit(Callable<T> task);

    /**
     * Returns the current time on this worker's monotonic clock. The value has the same meaning as {@link
     * System#nanoTime}.
     */
    long nanoTime();

    /** Returns {@link #nanoTime} in milliseconds. */
    default long millis() {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime());
    }

    /** Runs a task once after a delay. With a zero or negative delay, it runs as soon as possible. */
    Scheduled after(Duration delay, Runnable task);

    /** Like {@link #after}, for a task that gives up waiting. A pause of this process does not count; see {@link TimeLimit}. */
    default Scheduled afterTimeout(Duration timeout, Runnable task) {
        return ScheduledTimeout.start(this, timeout, task);
    }

    /**
     * Runs a task periodically.
     *
     * @param first the delay before the first run
     * @param pause the delay between the end of one run and the start of the next; must be positive
     */
    Scheduled repeat(Duration first, Duration pause, Runnable task);

    /** Like {@link #repeat(Duration, Duration, Runnable)}, using {@code pause} as the initial delay too. */
    default Scheduled repeat(Duration pause, Runnable task) {
        return repeat(pause, pause, task);
    }

    /**
     * Runs a task repeatedly with variable delays until the worker closes.
     *
     * @param pause supplies the next delay after each run, even a failed run; must not throw
     */
    default void repeat(Duration first, Supplier<Duration> pause, Runnable task) {
        after(first, () -> {
            try {
                task.run();
            } finally {
                repeat(pause.get(), pause, task);
            }
        });
    }

    /**
     * Closes the worker. Waits up to {@code limit} for tasks that are running or already due, and then interrupts them.
     * All other tasks are dropped. Idempotent.
     *
     * <p>If a task closes its own worker, the call neither waits nor interrupts.
     *
     * @return whether all tasks have finished
     */
    boolean close(Duration limit);

    /** Closes without waiting. */
    @Override
    default void close() {
        close(Duration.ZERO);
    }
}
