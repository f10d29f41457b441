package io.scrimplb.membership.jgroups;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jgroups.util.TimeScheduler;

/**
 * Schedules the task that acknowledges and retransmits messages. JGroups' own timer runs all the time, whereas this
 * timer stops when there is no traffic. Thread-safe.
 */
final class RetransmitTimer {
    /**
     * We slow JGroups' built-in timer to one run per 30 seconds. That is enough for closing unused connections, and our
     * own timer handles retransmissions.
     */
    static final long IDLE_MILLIS = 30_000;

    private final long intervalMillis;
    private final int runs;
    private final BooleanSupplier task;
    private final AtomicBoolean planned = new AtomicBoolean();
    private final AtomicInteger runsLeft = new AtomicInteger();

    /**
     * @param runs how many more times the task runs after traffic stops
     * @param task the retransmission task, which must not block. It returns true if a message is still missing or
     *     unacknowledged
     */
    RetransmitTimer(long intervalMillis, int runs, BooleanSupplier task) {
        this.intervalMillis = intervalMillis;
        this.runs = runs;
        this.task = task;
    }

    /** Schedules the retransmission task. Call this whenever a message is sent or received. */
    void wake(TimeScheduler timer) {
        runsLeft.set(runs);
        plan(timer);
    }

    private void plan(TimeScheduler timer) {
        if (planned.compareAndSet(false, true)) {
            try {
                var unused = timer.schedule(() -> run(timer), intervalMillis, TimeUnit.MILLISECONDS, false);
            } catch (OutOfMemoryError e) {
                // Clear the flag, so that scheduling is retried when the next message is sent or received.
                planned.set(false);
            }
        }
    }

    private void run(TimeScheduler timer) {
        // Reset the flag first, so that a message arriving during the task schedules another run.
        planned.set(false);
        if (task.getAsBoolean()) {
            wake(timer);
        } else if (runsLeft.decrementAndGet() > 0) {
            plan(timer);
        }
    }
}
