package io.scrimplb.app.core.process.watchdog;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends a process that no longer serves anybody, with one line on stderr and exit code 1, so that it is started again. That happens if
 *
 * <ul>
 *   <li>memory has run out. The memory budget prevents that, so it is a fault, after which no state can be trusted, or
 *   <li>a thread that the role needs did not run a new task in {@value #STUCK_CHECKS} checks in a row, one a second.
 * </ul>
 *
 * <p>Ending a healthy process is worse than ending a broken one late. So time is counted in checks and not by the
 * clock: while the whole process stands still (SIGSTOP, a sleeping laptop, a paused virtual machine) there are none. A
 * late check means that the machine is slow or stood still, and does not count. A thread that a debugger may hold, or
 * that waits for the reader of the log, does not end the process.
 */
public final class Watchdog implements AutoCloseable {
    static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A check is late after twice the period. */
    static final long LATE_NANOS = 2 * PERIOD_NANOS;

    /**
     * Checks, about a second each. No task of these threads takes more than a few seconds, however much there is to
     * route.
     */
    static final int STUCK_CHECKS = 120;

    /** While all threads answer and memory is plentiful, only one of so many checks takes place. Each one wakes all threads. */
    private static final int CALM_CHECKS = 10;

    private static final String LOGGING = "org.slf4j.";

    private static final Logger log = LoggerFactory.getLogger(Watchdog.class);

    /** The process, as the watchdog uses it. */
    interface Machine {
        long nanoTime();

        boolean debugged();

        /** Ends the process with a last line. Does not return. Needs no memory. */
        void end(byte[] line);
    }

    private final Machine machine;
    private final List<ThreadHeartbeat> threads = new ArrayList<>();

    /** Created in advance, because there is no memory when it is needed. */
    private final byte[] outOfMemory = line("out of memory", "Raise limits.memory or -Xmx, and please report this");

    private long lastNanos;
    private volatile boolean closed;

    Watchdog(Map<String, Executor> watched, Machine machine) {
        this.machine = machine;
        this.lastNanos = machine.nanoTime();
        watched.forEach((name, thread) -> threads.add(new ThreadHeartbeat(name, thread)));
    }

    private static byte[] line(String what, String advice) {
        return ("scrimp: " + what + "; exiting with code 1 so that the process can be restarted. " + advice + "\n")
                .getBytes(StandardCharsets.UTF_8);
    }

    /** Starts watching threads, by their readable names. */
    public static Watchdog start(Map<String, Executor> watched) {
        Watchdog created = new Watchdog(watched, new ProcessControl());
        Thread.setDefaultUncaughtExceptionHandler(created::died);
        Thread thread = new Thread(created::run, "scrimp-watchdog");
        thread.setDaemon(true);
        thread.start();
        return created;
    }

    private void run() {
        while (!closed) {
            LockSupport.parkNanos(PERIOD_NANOS);
            if (isCalm()) {
                LockSupport.parkNanos((CALM_CHECKS - 1) * PERIOD_NANOS);
            }
            check();
        }
    }

    /** Allocates nothing. */
    private boolean isCalm() {
        for (int i = 0; i < threads.size(); i++) {
            if (!threads.get(i).answered()) {
                return false;
            }
        }
        Runtime heap = Runtime.getRuntime();
        return heap.totalMemory() - heap.freeMemory() < heap.maxMemory() / 4 * 3;
    }

    /** Checks each thread once. */
    void check() {
        long now = machine.nanoTime();
        boolean late = now - lastNanos > LATE_NANOS;
        lastNanos = now;
        try {
            for (ThreadHeartbeat thread : threads) {
                thread.check(!late);
                judge(thread);
            }
        } catch (OutOfMemoryError e) {
            end(outOfMemory);
        } catch (RuntimeException e) {
            log.debug("a thread could not be checked", e);
        }
    }

    private void judge(ThreadHeartbeat thread) {
        if (thread.starved()) {
            end(outOfMemory);
        } else if (thread.missed() >= STUCK_CHECKS) {
            StackTraceElement[] stack = thread.stack();
            if (machine.debugged() || isLogging(stack)) {
                thread.forgive();
            } else {
                String calls =
                        Arrays.stream(stack).map(call -> "\n\tat " + call).collect(Collectors.joining());
                end(line(
                        thread.name() + " has not responded for " + STUCK_CHECKS + " s",
                        "Please report this with the stack trace below" + calls));
            }
        }
    }

    private void end(byte[] line) {
        if (!closed) {
            machine.end(line);
        }
    }

    /** Whether a thread waits because nobody reads stderr, for example after Ctrl-S in a terminal. */
    private static boolean isLogging(StackTraceElement[] stack) {
        return Arrays.stream(stack).anyMatch(call -> call.getClassName().startsWith(LOGGING));
    }

    /** Handles uncaught exceptions of all threads. */
    void died(Thread thread, Throwable cause) {

        if (cause instanceof OutOfMemoryError) {
            end(outOfMemory);
        } else {
            log.error("thread {} terminated unexpectedly, please report this", thread.getName(), cause);
        }
    }

    /** From now on the watchdog does not end the process. */
    @Override
    public void close() {
        closed = true;
    }
}
