package io.scrimplb.app.platform.process;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** A worker without a thread. Its tasks run when a test advances its time. A task that fails fails the test. */
public final class ManualWorker implements Worker {
    private record Task(long dueNanos, long number, Runnable body) implements Comparable<Task> {
        @Override
        public int compareTo(Task other) {
            return dueNanos == other.dueNanos
                    ? Long.compare(number, other.number)
                    : Long.compare(dueNanos, other.dueNanos);
        }
    }

    private final Queue<Task> tasks = new PriorityBlockingQueue<>();
    private final AtomicLong numbers = new AtomicLong();
    private volatile long nanos;
    private volatile boolean closed;

    /** Its time, which begins at 0. */
    @Override
    public long nanoTime() {
        return nanos;
    }

    /** Runs what is due within a time, on the calling thread. */
    public void advance(Duration time) {
        long end = nanos + time.toNanos();
        while (!tasks.isEmpty() && tasks.element().dueNanos() <= end) {
            Task task = tasks.remove();
            nanos = task.dueNanos();
            task.body().run();
        }
        nanos = end;
    }

    /** Advances the time, and says whether no task is planned then. */
    public boolean isIdleAfter(Duration time) {
        advance(time);
        return tasks.isEmpty();
    }

    /** Runs what is due now. */
    public void runDue() {
        advance(Duration.ZERO);
    }

    @Override
    public <T> CompletableFuture<T> submit(Callable<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        execute(() -> {
            try {
                result.complete(task.call());
            } catch (Exception e) {
                result.completeExceptionally(e);
            }
        });
        return closed ? CompletableFuture.failedFuture(new RejectedExecutionException()) : result;
    }

    @Override
    public Scheduled after(Duration delay, Runnable body) {
        Task task = new Task(nanos + Math.max(0, delay.toNanos()), numbers.incrementAndGet(), body);
        if (!closed) {
            tasks.add(task);
        }
        return () -> tasks.remove(task);
    }

    @Override
    public Scheduled repeat(Duration first, Duration pause, Runnable task) {
        AtomicBoolean cancelled = new AtomicBoolean();
        repeat(first, pause, task, cancelled);
        return () -> cancelled.set(true);
    }

    private void repeat(Duration delay, Duration pause, Runnable task, AtomicBoolean cancelled) {
        after(delay, () -> {
            if (!cancelled.get()) {
                try {
                    task.run();
                } finally {
                    repeat(pause, pause, task, cancelled);
                }
            }
        });
    }

    @Override
    public boolean close(Duration limit) {
        closed = true;
        if (!limit.isZero()) {
            runDue();
        }
        tasks.clear();
        return true;
    }
}
