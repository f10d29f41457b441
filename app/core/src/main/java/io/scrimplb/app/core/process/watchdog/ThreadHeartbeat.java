package io.scrimplb.app.core.process.watchdog;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Checks regularly whether a thread can still serve: whether it runs a new task, and whether it has the memory for a
 * request. Used by one thread.
 */
final class ThreadHeartbeat implements Runnable {
    /** Default limit of a request head. */
    static final int REQUEST_BYTES = 32 * 1024;

    /** With this much free memory nothing is allocated, so that an idle process does not fill its heap. */
    private static final int PLENTY_BYTES = 32 * REQUEST_BYTES;

    private static final byte[] NOTHING = {};

    private enum State {
        ASKED,
        ANSWERED,
        /** There was no memory for the task. */
        STARVED
    }

    private final String name;
    private final Executor thread;
    private volatile State state = State.ANSWERED;
    /** The thread; null before its first answer. */
    private volatile @Nullable Thread runner;
    /** A field, so that the compiler cannot remove the allocation. */
    private volatile byte[] memory = NOTHING;

    private int missed;

    ThreadHeartbeat(String name, Executor thread) {
        this.name = name;
        this.thread = thread;
    }

    /**
     * Reads the last answer and asks again.
     *
     * @param counts whether a missing answer counts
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
            if (Runtime.getRuntime().freeMemory() < PLENTY_BYTES) {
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

    /** Checks without an answer since the last one. */
    int missed() {
        return missed;
    }

    /** Whether the thread has run the last task. */
    boolean answered() {
        return state == State.ANSWERED;
    }

    /** Whether the thread had no memory for a request. */
    boolean starved() {
        return state == State.STARVED;
    }

    /** Stack of the thread; empty if it has never answered. */
    StackTraceElement[] stack() {
        Thread known = runner;
        return known == null ? new StackTraceElement[0] : known.getStackTrace();
    }

    /** Resets {@link #missed}. */
    void forgive() {
        missed = 0;
    }
}
