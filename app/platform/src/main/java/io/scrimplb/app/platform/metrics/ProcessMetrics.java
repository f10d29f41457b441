package io.scrimplb.app.platform.metrics;

import com.sun.management.UnixOperatingSystemMXBean;
import io.scrimplb.app.platform.metrics.Metrics.Descriptor;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Publishes process metrics under the standard Prometheus names. Micrometer's built-in process metrics use different
 * names.
 */
public final class ProcessMetrics {
    private static final Path STATUS = Path.of("/proc/self/status");
    private static final String RESIDENT = "VmRSS:";
    private static final long BYTES_PER_KIB = 1024;

    private ProcessMetrics() {}

    /** Registers the process metrics that are available on this platform. */
    static void register(Metrics metrics) {
        metrics.addGauge(
                new Descriptor("process_start_time_seconds", "Start time of the process, in seconds since the epoch."),
                () -> ManagementFactory.getRuntimeMXBean().getStartTime() / 1e3);
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix) {
            metrics.addCounter(
                    new Descriptor("process_cpu_seconds_total", "CPU time, user and system."),
                    () -> unix.getProcessCpuTime() / 1e9);
            metrics.addGauge(
                    new Descriptor("process_open_fds", "Open file descriptors."), unix::getOpenFileDescriptorCount);
            metrics.addGauge(
                    new Descriptor("process_max_fds", "Limit of open file descriptors."),
                    unix::getMaxFileDescriptorCount);
        }
        if (residentBytes() > 0) {
            metrics.addGauge(
                    new Descriptor("process_resident_memory_bytes", "Resident memory."), ProcessMetrics::residentBytes);
        }
    }

    /** Returns the resident set size of this process, or 0 if it is unknown. */
    public static long residentBytes() {
        try {
            for (String line : Files.readAllLines(STATUS)) {
                if (line.startsWith(RESIDENT)) {
                    // "VmRSS:     123456 kB"
                    String[] words = line.substring(RESIDENT.length()).strip().split(" ", 2);
                    return Long.parseLong(words[0]) * BYTES_PER_KIB;
                }
            }
        } catch (IOException | NumberFormatException e) {
            return 0;
        }
        return 0;
    }
}
