package io.scrimplb.app.platform.process.watchdog;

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
 * Terminates the process if it can no longer serve clients, so that it gets restarted. The watchdog prints one line to
 * stderr and exits with code 1 in two cases:
 *
 * <ul>
 * <li>The process runs out of memory. This indicates a bug, and may have corrupted any state.
 * <li>An essential thread is unresponsive for {@value #STUCK_CHECKS} checks in a row, one second apart.
 * </ul>
 *
 * <p>If the watchdog itself wakes up late, the whole process was probably paused, for example by SIGSTOP, so that check
 * does not count. A thread is also not considered stuck if it may be paused in a debugger.
 */
public final class Watchdog implements AutoCloseable {
    static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The longest normal interval between checks. A longer interval suggests that the whole process was paused, so
     * threads are not blamed for failing to respond.
     */
    static final long LATE_NANOS = 2 * PERIOD_NANOS;

    /**
     * A thread counts as stuck after it misses 120 checks, which takes about two minutes. Legitimate tasks take a few
     * seconds at most.
     */
    static final int STUCK_CHECKS = 120;

    /** A healthy process is checked ten times less often, because each check wakes every monitored thread. */
    private static final int HEALTHY_CHECK_PERIODS = 10;

    private static final Logger log = LoggerFactory.getLogger(Watchdog.class);

    /** The watchdog's interface to the process. */
    interface Machine {
        long nanoTime();

        boolean debugged();

        /** Prints a final line and halts the process. Does not return or allocate memory. */
        void end(byte[] line);
    }

    private final Machine machine;
    private final List<ThreadHeartbeat> threads = new ArrayList<>();

    /**
     * The final message for an out-of-memory exit. It is built in advance, because nothing can be allocated once memory
     * has run out.
     */
    private final byte[] outOfMemory =
            line("out of memory", "Raise limits.memory or -Xmx and any container memory limit, and please report this");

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

    /** Starts monitoring the given threads, which are keyed by human-readable name. */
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
            if (isHealthy()) {
                LockSupport.parkNanos((HEALTHY_CHECK_PERIODS - 1) * PERIOD_NANOS);
            }
            check();
        }
    }

    /** Returns whether all threads have responded and memory is plentiful. Does not allocate. */
    private boolean isHealthy() {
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
            if (machine.debugged()) {
                thread.reset();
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

    /** Handles uncaught exceptions of all threads. */
    void died(Thread thread, Throwable cause) {
        if (cause instanceof OutOfMemoryError) {
            end(outOfMemory);
        } else {
            log.error("thread {} terminated unexpectedly, please report this", thread.getName(), cause);
        }
    }

    /** Disables the watchdog, so that it no longer terminates the process. */
    @Override
    public void close() {
        closed = true;
    }
}
