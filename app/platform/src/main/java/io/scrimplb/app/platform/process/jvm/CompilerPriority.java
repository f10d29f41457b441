package io.scrimplb.app.platform.process.jvm;

import io.scrimplb.app.platform.process.Worker;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lowers the thread priority of the JVM's optimizing compiler (C2) on Linux.
 *
 * <p>Just after startup, C2 uses over half a second of CPU time, which delays requests on a small machine. This class
 * gives C2 a nice value of 5, so that requests take precedence; see {@link #NICENESS}.
 *
 * <p>The quick compiler (C1) keeps its priority, because code would otherwise stay interpreted.
 */
public final class CompilerPriority {
    /**
     * The priority is lowered only on machines with one or two processors. On larger machines, the JVM starts more
     * compiler threads later, and these could inherit the low priority by accident.
     */
    private static final int MOST_PROCESSORS = 2;

    /**
     * The nice value for the optimizing compiler. It leaves the compiler a quarter of the CPU when the event loop is
     * busy. At a much lower priority, optimizing hot code would take minutes.
     */
    private static final String NICENESS = "5";

    private static final Path THREADS = Path.of("/proc/self/task");
    /** The thread name of the optimizing compiler: "C2 CompilerThread0", which Linux truncates to 15 characters. */
    private static final String C2 = "C2 CompilerThre";

    private static final Logger log = LoggerFactory.getLogger(CompilerPriority.class);

    private CompilerPriority() {}

    /** Lowers the compiler's priority in the background. Failures are harmless. */
    public static void lower() {
        if (Runtime.getRuntime().availableProcessors() <= MOST_PROCESSORS && Files.isDirectory(THREADS)) {
            var unused = Worker.runOnce("compiler-priority", () -> lower(C2));
        }
    }

    /**
     * Lowers the priority of all threads with the given name. Pass only the first 15 characters, because Linux
     * truncates thread names.
     */
    public static void lower(String name) {
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(THREADS)) {
            for (Path thread : threads) {
                if (name(thread).equals(name)) {
                    // Run renice, because Java has no API for a thread's niceness. On Linux, renice accepts a thread id
                    // in place of a process id.
                    new ProcessBuilder("renice", "-n", NICENESS, "-p", String.valueOf(thread.getFileName()))
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .redirectError(ProcessBuilder.Redirect.DISCARD)
                            .start();
                }
            }
        } catch (IOException | RuntimeException e) {
            // Most likely, renice is not installed or we may not run it. The compiler just keeps its normal priority.
            log.debug("cannot change the priority of the JIT compiler: {}", e.getMessage());
        }
    }

    private static String name(Path thread) {
        try {
            return Files.readString(thread.resolve("comm")).strip();
        } catch (IOException e) {
            // The thread has just exited.
            return "";
        }
    }
}
