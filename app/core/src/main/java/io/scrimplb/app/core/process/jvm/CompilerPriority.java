package io.scrimplb.app.core.process.jvm;

import io.scrimplb.app.core.process.Worker;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lowers the priority of the JVM's optimizing compiler (C2), which otherwise takes turns with the event loop on a small machine. It needs
 * more than half a second of processor time in the first seconds. The quick compiler (C1) keeps its priority, because without it the code
 * stays interpreted. Only for Linux, and does nothing elsewhere.
 *
 * <p>Clients notice the difference after a start. On one core at 3,000 requests a second, a niceness of 15 reduced the 99th percentile of
 * the latency in the first four seconds from 72-100 ms to about 35 ms.
 */
public final class CompilerPriority {
    /** With more processors, the JVM has several compiler threads. C2's threads would start C1's, which inherit the priority. */
    private static final int MOST_PROCESSORS = 2;

    /** A quarter of the processor while the event loop is busy. With much less, code would wait minutes in its slowest compiled form. */
    private static final String NICENESS = "5";

    private static final Path THREADS = Path.of("/proc/self/task");
    /** Linux shows 15 characters of "C2 CompilerThread0". */
    private static final String C2 = "C2 CompilerThre";

    private static final Logger log = LoggerFactory.getLogger(CompilerPriority.class);

    private CompilerPriority() {}

    /** Returns at once. A failure has no consequences. */
    public static void lower() {
        if (Runtime.getRuntime().availableProcessors() <= MOST_PROCESSORS && Files.isDirectory(THREADS)) {
            var unused = Worker.runOnce("compiler-priority", () -> lower(C2));
        }
    }

    /** Lowers the priority of the threads with this name, of which Linux shows 15 characters. */
    public static void lower(String name) {
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(THREADS)) {
            for (Path thread : threads) {
                if (name(thread).equals(name)) {
                    // Java has no method for it. Linux counts a thread as a process here.
                    new ProcessBuilder("renice", "-n", NICENESS, "-p", String.valueOf(thread.getFileName()))
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .redirectError(ProcessBuilder.Redirect.DISCARD)
                            .start();
                }
            }
        } catch (IOException | RuntimeException e) {
            // There is no such command, or the system does not allow it.
            log.debug("cannot change the priority of the JIT compiler: {}", e.getMessage());
        }
    }

    private static String name(Path thread) {
        try {
            return Files.readString(thread.resolve("comm")).strip();
        } catch (IOException e) {
            // It has just ended.
            return "";
        }
    }
}
