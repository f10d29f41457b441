package io.scrimplb.app.core.process.watchdog;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Ends the process with a last line. Uses its own thread, because writing to stderr blocks if its reader has
 * stopped. The thread is started in advance, because a full heap allows no new one.
 */
final class ProcessControl implements Watchdog.Machine {
    private static final int FAILED = 1;

    /** How long the last line may take before the process ends without it. */
    private static final long LAST_LINE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final FileOutputStream stderr = new FileOutputStream(FileDescriptor.err);
    private final Thread speaker = new Thread(this::speak, "scrimp-watchdog-log");

    private volatile byte @Nullable [] lastLine;
    private volatile boolean lastLineTaken;

    ProcessControl() {
        // Loads the classes that Runtime.halt needs; with a full heap that would fail. There is no other way to load
        // them.
        Thread nothing = new Thread(() -> {});
        Runtime.getRuntime().addShutdownHook(nothing);
        Runtime.getRuntime().removeShutdownHook(nothing);
        speaker.setDaemon(true);
        speaker.start();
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

    private void speak() {
        byte[] last;
        while ((last = lastLine) == null) {
            LockSupport.park(this);
        }
        try {
            stderr.write(last);
        } catch (IOException e) {
            // There is no reader.
        } finally {
            lastLineTaken = true;
        }
    }

    /** Bypasses the log and the shutdown hooks, which need memory or threads that may hang. */
    @Override
    public void end(byte[] line) {
        long begin = System.nanoTime();
        lastLine = line;
        LockSupport.unpark(speaker);
        while (!lastLineTaken && System.nanoTime() - begin < LAST_LINE_NANOS) {
            LockSupport.parkNanos(STEP_NANOS);
        }
        Runtime.getRuntime().halt(FAILED);
    }
}
