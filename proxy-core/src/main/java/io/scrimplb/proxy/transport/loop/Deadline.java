package io.scrimplb.proxy.transport.loop;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs a task when a timeout has passed on a loop's clock, which Netty's own timers do not follow. Must be used on that
 * loop's thread.
 */
public final class Deadline {
    private final Loop loop;
    private final long dueNanos;
    private final Runnable expired;
    private @Nullable Future<?> timer;

    private Deadline(Loop loop, long dueNanos, Runnable expired) {
        this.loop = loop;
        this.dueNanos = dueNanos;
        this.expired = expired;
    }

    /** Starts the timeout. The task never runs before this method has returned. */
    public static Deadline start(Loop loop, Duration timeout, Runnable expired) {
        Deadline deadline = new Deadline(loop, loop.nanoTime() + timeout.toNanos(), expired);
        deadline.checkAfter(timeout.toNanos());
        return deadline;
    }

    public void cancel() {
        if (timer != null) {
            timer.cancel(false);
        }
    }

    private void checkAfter(long delayNanos) {
        timer = loop.executor().schedule(this::check, delayNanos, TimeUnit.NANOSECONDS);
    }

    private void check() {
        long leftNanos = dueNanos - loop.nanoTime();
        if (leftNanos > 0) {
            checkAfter(leftNanos);
        } else {
            expired.run();
        }
    }
}
