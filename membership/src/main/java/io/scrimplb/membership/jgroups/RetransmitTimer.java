package io.scrimplb.membership.jgroups;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jgroups.util.TimeScheduler;

/** Runs the acknowledgements and retransmissions of a protocol only after it had messages. JGroups would run them all the time. Thread-safe. */
final class RetransmitTimer {
    /** Between two runs of JGroups' own timer, ms. It ends unused connections, and repairs what no message points to. */
    static final long IDLE_MILLIS = 30_000;

    private final long intervalMillis;
    private final int runs;
    private final BooleanSupplier task;
    private final AtomicBoolean planned = new AtomicBoolean();
    private final AtomicInteger runsLeft = new AtomicInteger();

    /**
     * @param runs after the last message
     * @param task returns whether a message is still missing or unacknowledged; must not block
     */
    RetransmitTimer(long intervalMillis, int runs, BooleanSupplier task) {
        this.intervalMillis = intervalMillis;
        this.runs = runs;
        this.task = task;
    }

    /** A message has passed. */
    void wake(TimeScheduler timer) {
        runsLeft.set(runs);
        plan(timer);
    }

    private void plan(TimeScheduler timer) {
        if (planned.compareAndSet(false, true)) {
            try {
                var unused = timer.schedule(() -> run(timer), intervalMillis, TimeUnit.MILLISECONDS, false);
            } catch (OutOfMemoryError e) {
                // The next message tries again.
                planned.set(false);
            }
        }
    }

    private void run(TimeScheduler timer) {
        // First, so that a message that comes during the task gets a run of its own.
        planned.set(false);
        if (task.getAsBoolean()) {
            wake(timer);
        } else if (runsLeft.decrementAndGet() > 0) {
            plan(timer);
        }
    }
}
