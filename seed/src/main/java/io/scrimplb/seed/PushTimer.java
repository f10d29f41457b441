package io.scrimplb.seed;

import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Runs delayed tasks sequentially on one thread. Tests substitute a timer with a virtual clock. */
interface PushTimer extends AutoCloseable {
    /** Runs the task after the delay, unless the timer is closed by then. */
    void schedule(Duration delay, Runnable task);

    /** Drops all scheduled tasks and interrupts a running one. */
    @Override
    void close();

    /** Creates a timer with its own daemon thread. */
    static PushTimer onOwnThread(String threadName) {
        ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor(task -> {
            Thread thread = new Thread(task, threadName);
            thread.setDaemon(true);
            return thread;
        });
        return new PushTimer() {
            @Override
            @SuppressWarnings("FutureReturnValueIgnored") // Tasks handle their own errors.
            public void schedule(Duration delay, Runnable task) {
                try {
                    executor.schedule(task, delay.toMillis(), TimeUnit.MILLISECONDS);
                } catch (RejectedExecutionException e) {
                    // Drop the task, because the timer is closed.
                }
            }

            @Override
            public void close() {
                executor.shutdownNow();
            }
        };
    }
}
