package io.scrimplb.app.platform.process;

import io.scrimplb.io.TimeLimit;
import java.time.Duration;

/** Implements {@link Worker#afterTimeout}. Thread-safe. */
final class ScheduledTimeout implements Worker.Scheduled {
    private final Worker worker;
    private final TimeLimit limit;
    private final Runnable task;
    private Worker.Scheduled next = Worker.Scheduled.NONE;
    private boolean cancelled;

    private ScheduledTimeout(Worker worker, Duration time, Runnable task) {
        this.worker = worker;
        this.limit = new TimeLimit(time, worker::nanoTime);
        this.task = task;
    }

    static ScheduledTimeout start(Worker worker, Duration time, Runnable task) {
        ScheduledTimeout timeout = new ScheduledTimeout(worker, time, task);
        timeout.scheduleCheck();
        return timeout;
    }

    private synchronized void scheduleCheck() {
        if (!cancelled) {
            next = worker.after(limit.nextWait(), this::check);
        }
    }

    private void check() {
        if (isDue()) {
            task.run();
        } else {
            scheduleCheck();
        }
    }

    private synchronized boolean isDue() {
        return !cancelled && limit.isOver();
    }

    @Override
    public synchronized void cancel() {
        cancelled = true;
        next.cancel();
    }
}
