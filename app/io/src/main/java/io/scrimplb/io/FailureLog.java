package io.scrimplb.io;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs tasks and logs their failures instead of propagating them. Each kind of failure, identified by exception class
 * and source location, is logged as an error only once. Thread-safe.
 */
public final class FailureLog {
    /** Implemented by the logger factory of a process that also shows failures in its status. */
    public interface Observer {
        /** Is called for every failure, on any thread. Must not block. */
        void taskFailed(String name, Throwable failure);
    }

    /** Maximum number of failure kinds that are tracked. Additional kinds are logged at DEBUG. */
    private static final int MAX_KINDS = 32;

    /** Supplies the logger on demand, because initializing the logging library would slow down every command. */
    private final Supplier<Logger> log;

    private final String name;
    private final Set<String> logged = ConcurrentHashMap.newKeySet();

    /**
     * Creates a failure log.
     *
     * @param name the prefix of each log message, such as {@code leases}
     */
    public FailureLog(String name) {
        this.log = () -> LoggerFactory.getLogger(FailureLog.class);
        this.name = name;
    }

    /** Creates a failure log that writes to the given logger. */
    public FailureLog(Logger log, String name) {
        this.log = () -> log;
        this.name = name;
    }

    /** Describes an unexpected failure in a few words for the status. The message is left out, because it may quote a secret. */
    public static String describe(Throwable failure) {
        return failure instanceof OutOfMemoryError
                ? "out of memory"
                : "internal error (" + failure.getClass().getSimpleName() + ")";
    }

    /** Runs a task and returns whether it completed normally. */
    public boolean run(Runnable task) {
        try {
            task.run();
            return true;
        } catch (RuntimeException | Error failure) {
            add(failure);
            return false;
        }
    }

    /** Logs a failure that the caller has caught. Never fails. */
    public void add(Throwable failure) {
        String kind = "";
        try {
            StackTraceElement[] trace = failure.getStackTrace();
            kind = failure.getClass().getName()
                    + (trace.length == 0 || failure instanceof OutOfMemoryError ? "" : " at " + trace[0]);
            if (LoggerFactory.getILoggerFactory() instanceof Observer observer) {
                observer.taskFailed(name, failure);
            }
            if (logged.size() < MAX_KINDS && logged.add(kind)) {
                log.get().error("{}: a task failed; please report this", name, failure);
            } else {
                log.get().debug("{}: a task failed again", name, failure);
            }
        } catch (OutOfMemoryError noMemoryToLog) {
            logged.remove(kind);
        }
    }
}
