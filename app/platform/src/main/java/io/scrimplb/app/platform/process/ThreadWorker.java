package io.scrimplb.app.platform.process;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.scrimplb.io.FailureLog;
import io.scrimplb.io.TimeLimit;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import org.jspecify.annotations.Nullable;

/** A {@link Worker} backed by a real thread and the system clock. */
final class ThreadWorker implements Worker {
    private final String name;
    private final FailureLog failures;
    private final ScheduledThreadPoolExecutor executor;
    private final Set<CompletableFuture<?>> unfinished = ConcurrentHashMap.newKeySet();
    private volatile @Nullable Thread thread;

    ThreadWorker(String name, Duration idle) {
        this.name = name;
        this.failures = new FailureLog(name);
        this.executor = new ScheduledThreadPoolExecutor(1, this::newThread, new ThreadPoolExecutor.DiscardPolicy());
        // Cap the pool at one thread, so that tasks never overlap. With only the core size set, a race can start two
        // threads when an idle thread exits.
        executor.setMaximumPoolSize(1);
        executor.setKeepAliveTime(idle.toNanos(), NANOSECONDS);
        executor.allowCoreThreadTimeOut(true);
        executor.setRemoveOnCancelPolicy(true);
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    private Thread newThread(Runnable loop) {
        Thread created = new Thread(loop, "scrimp-" + name);
        created.setDaemon(true);
        thread = created;
        return created;
    }

    @Override
    public <T> CompletableFuture<T> submit(Callable<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        unfinished.add(result);
        var unused = result.whenComplete((value, failure) -> unfinished.remove(result));
        if (executor.isShutdown()) {
            reject(result);
        }
        execute(() -> {
            try {
                if (!result.isDone()) {
                    result.complete(task.call());
                }
            } catch (Exception | Error e) {
                result.completeExceptionally(e);
            }
        });
        return result;
    }

    private void reject(CompletableFuture<?> result) {
        result.completeExceptionally(new RejectedExecutionException(name + " has stopped"));
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public Scheduled after(Duration delay, Runnable task) {
        Future<?> planned = executor.schedule(() -> failures.run(task), NANOSECONDS.convert(delay), NANOSECONDS);
        return () -> planned.cancel(false);
    }

    @Override
    public Scheduled repeat(Duration first, Duration pause, Runnable task) {
        Future<?> planned = executor.scheduleWithFixedDelay(
                () -> failures.run(task), first.toNanos(), pause.toNanos(), NANOSECONDS);
        return () -> planned.cancel(false);
    }

    @Override
    public boolean close(Duration limit) {
        executor.shutdown();
        if (Thread.currentThread() == thread) {
            executor.getQueue().clear();
        } else {
            try {
                TimeLimit waiting = new TimeLimit(limit);
                while (!executor.isTerminated() && !waiting.isOver()) {
                    var unused = executor.awaitTermination(waiting.nextWait().toNanos(), NANOSECONDS);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        boolean ended = executor.isTerminated();
        unfinished.forEach(this::reject);
        if (Thread.currentThread() != thread) {
            executor.shutdownNow();
        }
        return ended;
    }
}
