package io.scrimplb.app.routing.condition;

import com.sun.management.OperatingSystemMXBean;
import io.scrimplb.membership.HostLoad;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Measures the load of this host. Not thread-safe.
 *
 * <p>On Linux, this class reads {@code /proc}. The JDK's figures cover only this process's cgroup, and so miss the
 * applications.
 *
 * <p>Free memory is taken from {@code MemAvailable}, which unlike {@code MemFree} includes the reclaimable page cache.
 */
public final class HostLoadMeter {
    private static final Pattern CPU = Pattern.compile("cpu +([0-9 ]+)");
    private static final Pattern CORE = Pattern.compile("(?m)^cpu[0-9]");
    private static final Pattern TOTAL = Pattern.compile("(?m)^MemTotal: +([0-9]+) kB");
    private static final Pattern AVAILABLE = Pattern.compile("(?m)^MemAvailable: +([0-9]+) kB");
    /**
     * Number of bytes to read, which covers the first line of {@code stat} and the first few lines of {@code meminfo}.
     */
    private static final int HEAD_BYTES = 512;
    /** Index of the idle time in the first line of {@code stat}. The I/O wait time follows it. */
    private static final int IDLE = 3;

    private static final int IO_WAIT = 4;
    /**
     * The first eight fields in {@code /proc/stat} add up to the total CPU time. The later fields (guest time) are
     * already included in those eight.
     */
    private static final int FIELDS = 8;

    /** CPU utilization below which the host is measured only every five seconds. */
    private static final double IDLE_CPU = 0.2;

    /** The usual interval between measurements. */
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(5);
    private static final Duration ALONE_INTERVAL = Duration.ofSeconds(10);

    private final Path stat;
    private final Path memory;
    private final NetworkMeter network;
    private final int cores;
    private final OperatingSystemMXBean system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    private long busyBefore;
    private long allBefore;
    private double lastCpu = Double.NaN;

    public HostLoadMeter() {
        this(Path.of("/proc"));
    }

    /** @param proc the directory with {@code stat} and {@code meminfo}; may not exist */
    HostLoadMeter(Path proc) {
        this.stat = proc.resolve("stat");
        this.memory = proc.resolve("meminfo");
        this.network = new NetworkMeter(proc, proc.resolveSibling("sys"));
        this.cores = countCores();
    }

    private int countCores() {
        try {
            int count = (int) CORE.matcher(Files.readString(stat, StandardCharsets.US_ASCII))
                    .results()
                    .count();
            return Math.max(1, count);
        } catch (IOException e) {
            return system.getAvailableProcessors();
        }
    }

    /**
     * Returns how long to wait before the next periodic measurement.
     *
     * @param alone whether the cluster has no other member, so that no requests can be shifted to a less busy host
     */
    public Duration untilNextMeasurement(boolean alone) {
        if (alone && !Double.isNaN(lastCpu)) {
            return ALONE_INTERVAL;
        }
        return lastCpu < IDLE_CPU ? IDLE_INTERVAL : INTERVAL;
    }

    /** Returns the load since the previous call, or empty on the first call. */
    public Optional<HostLoad> measure() {
        double cpu = cpu();
        lastCpu = cpu;
        long[] bytes = memory();
        return Double.isNaN(cpu) || cpu < 0
                ? Optional.empty()
                : Optional.of(new HostLoad(
                        Math.min(1, cpu), cores, Math.min(bytes[0], bytes[1]), bytes[1], network.measure()));
    }

    private double cpu() {
        String head = head(stat);
        Matcher line = CPU.matcher(head);
        if (!line.lookingAt()) {
            return system.getCpuLoad();
        }
        String[] ticks = line.group(1).trim().split(" ", -1);
        long all = 0;
        long idle = 0;
        for (int i = 0; i < Math.min(FIELDS, ticks.length); i++) {
            long value = Long.parseLong(ticks[i]);
            all += value;
            idle += i == IDLE || i == IO_WAIT ? value : 0;
        }
        long busy = all - idle;
        boolean first = allBefore == 0;
        long passed = all - allBefore;
        double share = first || passed <= 0 ? Double.NaN : Math.max(0, (double) (busy - busyBefore) / passed);
        allBefore = all;
        busyBefore = busy;
        return share;
    }

    /** Returns the used and total memory in bytes. */
    private long[] memory() {
        String head = head(memory);
        Matcher total = TOTAL.matcher(head);
        Matcher available = AVAILABLE.matcher(head);
        if (total.find() && available.find()) {
            long all = Long.parseLong(total.group(1));
            return new long[] {Math.max(0, all - Long.parseLong(available.group(1))) * 1024, all * 1024};
        }
        long all = Math.max(1, system.getTotalMemorySize());
        return new long[] {Math.max(0, all - system.getFreeMemorySize()), all};
    }

    private static String head(Path file) {
        try (InputStream in = new FileInputStream(file.toFile())) {
            return new String(in.readNBytes(HEAD_BYTES), StandardCharsets.US_ASCII);
        } catch (IOException e) {
            return "";
        }
    }
}
