package io.scrimplb.io;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * A time limit that a pause of this process cannot use up. While a virtual machine is paused, the awaited thread or disk
 * stands still too, and an answer from elsewhere stays unread. A plain deadline would then report a failure of work
 * that is about to succeed.
 *
 * <p>The caller waits in {@value #PARTS} parts, and the time between two calls counts as one part at most. Not
 * thread-safe.
 */
public final class TimeLimit {
    private static final int PARTS = 10;

    private final LongSupplier nanoTime;
    private final long partNanos;
    private long leftNanos;
    private long countedUntilNanos;

    /** Starts a limit now. */
    public TimeLimit(Duration limit) {
        this(limit, System::nanoTime);
    }

    /** @param nanoTime a monotonic clock such as {@link System#nanoTime} */
    public TimeLimit(Duration limit, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.leftNanos = Math.max(0, limit.toNanos());
        this.partNanos = (leftNanos + PARTS - 1) / PARTS;
        this.countedUntilNanos = nanoTime.getAsLong();
    }

    /** Like {@link Future#get(long, TimeUnit)}. */
    public static <T> T await(Future<T> future, Duration time)
            throws InterruptedException, ExecutionException, TimeoutException {
        return new TimeLimit(time).await(future);
    }

    /** Waits for a result during the time that is left, so that several futures can share this limit. */
    public <T> T await(Future<T> future) throws InterruptedException, ExecutionException, TimeoutException {
        while (true) {
            try {
                return future.get(nextWait().toNanos(), TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                if (isOver()) {
                    throw e;
                }
            }
        }
    }

    /** Like {@link CompletableFuture#join}, but returns {@code late} after the time, or if the thread is interrupted. */
    public static <T> T awaitOrElse(CompletableFuture<T> future, Duration time, T late) {
        try {
            return await(future, time);
        } catch (ExecutionException e) {
            throw new CompletionException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return late;
        } catch (TimeoutException e) {
            return late;
        }
    }

    /** Returns the time that is left, which is zero once the limit is over. */
    public Duration left() {
        long now = nanoTime.getAsLong();
        leftNanos = Math.max(0, leftNanos - Math.min(now - countedUntilNanos, partNanos));
        countedUntilNanos = now;
        return Duration.ofNanos(leftNanos);
    }

    public boolean isOver() {
        return left().isZero();
    }

    /** Returns how long the caller may block before it must ask again. */
    public Duration nextWait() {
        return Duration.ofNanos(Math.min(left().toNanos(), partNanos));
    }

    /** Returns {@link #nextWait} rounded up, and never 0, which means "forever" to a selector. */
    public long nextWaitMillis() {
        return nextWait().toMillis() + 1;
    }
}
