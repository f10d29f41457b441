package io.scrimplb.app.platform.process.watchdog;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Prints a final message and halts the process. Writing to stderr can block, so a separate thread prints the message.
 * The thread is started in advance, in case the heap is full by then.
 */
final class ProcessControl implements Watchdog.Machine {
    private static final int FAILED = 1;

    /** How long to wait for the final message to be written before halting anyway. */
    private static final long LAST_LINE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final FileOutputStream stderr = new FileOutputStream(FileDescriptor.err);
    private final Thread logWriter = new Thread(this::writeLog, "scrimp-watchdog-log");

    private volatile byte @Nullable [] lastLine;
    private volatile boolean lastLineTaken;

    ProcessControl() {
        // Add and remove an empty shutdown hook, which makes the JVM load the classes that Runtime.halt needs. Loading
        // them later would fail if the heap is full.
        Thread nothing = new Thread(() -> {});
        Runtime.getRuntime().addShutdownHook(nothing);
        Runtime.getRuntime().removeShutdownHook(nothing);
        logWriter.setDaemon(true);
        logWriter.start();
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public boolean debugged() {
        return ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .anyMatch(argument -> argument.contains("jdwp"));
    }

    private void writeLog() {
        byte[] last;
        while ((last = lastLine) == null) {
            LockSupport.park(this);
        }
        try {
            stderr.write(last);
        } catch (IOException e) {
            // Nothing is reading stderr.
        } finally {
            lastLineTaken = true;
        }
    }

    /**
     * Prints the line and halts the JVM. Skips logging and shutdown hooks, because memory may be exhausted and threads
     * may be stuck.
     */
    @Override
    public void end(byte[] line) {
        // An interrupted thread would not wait.
        var unused = Thread.interrupted();
        lastLine = line;
        LockSupport.unpark(logWriter);
        // Count steps, so that a pause of the process does not use up the time. A TimeLimit would need memory.
        for (long waited = 0; !lastLineTaken && waited < LAST_LINE_NANOS; waited += STEP_NANOS) {
            LockSupport.parkNanos(STEP_NANOS);
        }
        Runtime.getRuntime().halt(FAILED);
    }
}
