package io.scrimplb.app.it.rig;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;

/**
 * Measures how long the threads of some processes were ready to run but got no processor, as Linux counts it. A test with a time
 * limit subtracts this time, which belongs to the machine. Time in which the product works, sleeps or waits for a message still counts.
 */
public final class CpuWait {
    private final List<Scrimp> processes;
    private final Map<Path, Long> before;
    private final Map<Path, Long> latest = new ConcurrentHashMap<>();

    private CpuWait(List<Scrimp> processes, Map<Path, Long> before) {
        this.processes = processes;
        this.before = before;
    }

    public static CpuWait fromNowOn(Scrimp... processes) {
        return new CpuWait(List.of(processes), nanosByThread(List.of(processes)));
    }

    public static CpuWait sinceTheStartOf(Scrimp process) {
        return new CpuWait(List.of(process), Map.of());
    }

    /** Notes the waits so far. Call it often if a process is about to end, because Linux forgets them then. */
    public void look() {
        latest.putAll(nanosByThread(processes));
    }

    public Duration subtractedFrom(Duration measured) {
        return measured.minus(soFar());
    }

    /** The sum over all threads. One that has ended counts up to the last {@link #look}. */
    public Duration soFar() {
        return Duration.ofNanos(waits().sum());
    }

    /** The wait of the thread that has waited most. Unlike the sum, it grows more slowly than time passes. */
    public Duration longest() {
        return Duration.ofNanos(waits().max().orElse(0));
    }

    private LongStream waits() {
        look();
        return latest.entrySet().stream()
                .mapToLong(thread -> thread.getValue() - before.getOrDefault(thread.getKey(), 0L));
    }

    private static Map<Path, Long> nanosByThread(List<Scrimp> processes) {
        Map<Path, Long> nanos = new HashMap<>();
        for (Scrimp process : processes) {
            try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/" + process.pid(), "task"))) {
                threads.forEach(thread -> read(thread, nanos));
            } catch (IOException | DirectoryIteratorException notLinuxOrEnded) {
                // Nothing is subtracted.
            }
        }
        return nanos;
    }

    private static void read(Path thread, Map<Path, Long> nanos) {
        try {
            // No other thread waits for the compiler.
            if (!Files.readString(thread.resolve("comm")).contains("Compiler")) {
                // The second field is the time in the run queue (sched-stats in the kernel's documentation).
                nanos.put(
                        thread,
                        Long.parseLong(
                                Files.readString(thread.resolve("schedstat")).split(" ")[1]));
            }
        } catch (IOException ended) {
            // Nothing is subtracted.
        }
    }
}
