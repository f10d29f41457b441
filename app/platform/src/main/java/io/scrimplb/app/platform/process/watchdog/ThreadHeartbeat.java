package io.scrimplb.app.platform.process.watchdog;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * A periodic check that a thread still runs new tasks and can allocate enough memory for a request. Not thread-safe.
 */
final class ThreadHeartbeat implements Runnable {
    /** Size of the test allocation, equal to the default limit for a request head. */
    static final int REQUEST_BYTES = 32 * 1024;

    /**
     * With this much free heap, the test allocation is unnecessary. Skipping it keeps an idle process from producing
     * garbage.
     */
    private static final int MIN_FREE_BYTES = 32 * REQUEST_BYTES;

    private static final byte[] NOTHING = {};

    private enum State {
        ASKED,
        ANSWERED,
        /** The test allocation failed. */
        STARVED
    }

    private final String name;
    private final Executor thread;
    private volatile State state = State.ANSWERED;
    /** The monitored thread, or null until it first responds. */
    private volatile @Nullable Thread runner;
    /**
     * Briefly holds the buffer that is allocated to test for free memory. Storing it in a volatile field stops the
     * compiler from optimizing the allocation away.
     */
    private volatile byte[] memory = NOTHING;

    private int missed;

    ThreadHeartbeat(String name, Executor thread) {
        this.name = name;
        this.thread = thread;
    }

    /**
     * Submits a new heartbeat task if the thread has run the previous task.
     *
     * @param counts whether to count a missed heartbeat. Pass false if the whole process may have been paused
     */
    void check(boolean counts) {
        State seen = state;
        if (seen == State.ANSWERED) {
            missed = 0;

        } else if (counts) {
            missed++;
        }
        if (seen == State.ANSWERED) {
            ask();
        }
    }

    private void ask() {
        state = State.ASKED;
        try {
            thread.execute(this);
        } catch (RejectedExecutionException ended) {
            // The thread has ended and will never answer.
            memory = NOTHING;
        }
    }

    @Override
    public void run() {
        runner = Thread.currentThread();
        try {
            if (Runtime.getRuntime().freeMemory() < MIN_FREE_BYTES) {
                memory = new byte[REQUEST_BYTES];
                memory = NOTHING;
            }
            state = State.ANSWERED;
        } catch (OutOfMemoryError e) {
            state = State.STARVED;
        }
    }

    String name() {
        return name;
    }

    /** Returns the number of checks that the thread has missed since its last response. */
    int missed() {
        return missed;
    }

    /** Returns whether the thread has responded to the latest heartbeat. */
    boolean answered() {
        return state == State.ANSWERED;
    }

    /** Returns whether the thread failed to allocate the memory for a request. */
    boolean starved() {
        return state == State.STARVED;
    }

    /** Returns the thread's stack trace, which is empty if the thread has never responded. */
    StackTraceElement[] stack() {
        Thread known = runner;
        return known == null ? new StackTraceElement[0] : known.getStackTrace();
    }

    /** Resets {@link #missed}. */
    void reset() {
        missed = 0;
    }
}
