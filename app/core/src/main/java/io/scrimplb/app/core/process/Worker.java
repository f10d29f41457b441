package io.scrimplb.app.core.process;

import io.scrimplb.seed.io.FailureLog;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Runs background tasks one at a time, in order. Each feature has its own workers, so a task that blocks stops no other feature.
 * No exception or error ends a worker or a repeated task; each kind of failure is logged once. Thread-safe.
 */
public interface Worker extends Executor, AutoCloseable {
    /** A task that runs later. */
    @FunctionalInterface
    interface Scheduled {
        /** Stands for no task. */
        Scheduled NONE = () -> {};

        /** Prevents further runs. Does not interrupt the present one. */
        void cancel();
    }

    /** A worker with the daemon thread {@code scrimp-NAME}. The thread starts with the first task, and ends while none is planned. */
    static Worker named(String name) {
        return new ThreadWorker(name);
    }

    /** Runs one task, which may block for long, on a thread of its own. Cancelling the result interrupts the task. */
    static <T> CompletableFuture<T> callOnce(String name, Callable<T> task) {
        Worker worker = named(name);
        CompletableFuture<T> result = worker.submit(task);
        var unused = result.whenComplete((value, failure) -> worker.close());
        return result;
    }

    /** As {@link #callOnce}, for a task without a result. A failure is logged, and completes the future normally. */
    static CompletableFuture<?> runOnce(String name, Runnable task) {
        return callOnce(name, () -> new FailureLog(name).run(task));
    }

    /** Runs a task soon. Drops it after {@link #close}, so use {@link #submit} if somebody waits for it. */
    @Override
    default void execute(Runnable task) {
        after(Duration.ZERO, task);
    }

    /**
     * Runs a task soon, unless its result is cancelled before.
     *
     * @return fails with what the task throws, or with {@link RejectedExecutionException} if the worker closes before it is done
     */
    <T> CompletableFuture<T> submit(Callable<T> task);

    /** Returns the time of the monotonic clock that measures this worker's delays, as {@link System#nanoTime} does. */
    long nanoTime();

    /** Returns {@link #nanoTime} in milliseconds. */
    default long millis() {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime());
    }

    /** Runs a task once. A delay of zero or less means soon. */
    Scheduled after(Duration delay, Runnable task);

    /**
     * Runs a task again and again.
     *
     * @param first time until the first run
     * @param pause time from the end of one run to the next; positive
     */
    Scheduled every(Duration first, Duration pause, Runnable task);

    /** As {@link #every(Duration, Duration, Runnable)}, with a pause before the first run too. */
    default Scheduled every(Duration pause, Runnable task) {
        return every(pause, pause, task);
    }

    /**
     * Runs a task until the worker closes, with pauses that vary.
     *
     * @param pause asked after each run, also after a failed one; must not fail
     */
    default void every(Duration first, Supplier<Duration> pause, Runnable task) {
        after(first, () -> {
            try {
                task.run();
            } finally {
                every(pause.get(), pause, task);
            }
        });
    }

    /**
     * Drops new tasks and those that are not due. Waits for the others, and interrupts them after the limit. A task that calls this
     * neither waits nor is interrupted. Idempotent.
     *
     * @return whether all tasks have ended
     */
    boolean close(Duration limit);

    /** Closes without waiting. */
    @Override
    default void close() {
        close(Duration.ZERO);
    }
}
