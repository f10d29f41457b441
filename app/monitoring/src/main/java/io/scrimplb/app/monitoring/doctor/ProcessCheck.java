package io.scrimplb.app.monitoring.doctor;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.Comparator;
import java.util.List;

/** Checks what the process may use: open files, connections and memory. Stateless. */
final class ProcessCheck {
    private static final String LIMITS = "limits";
    private static final String MEMORY = "memory";

    /** A client connection and the one to its endpoint. */
    private static final int FILES_PER_CONNECTION = 2;
    /** Files of the program, its log and its cluster connections. */
    private static final int OWN_FILES = 500;
    /** Share of a limit from which on it is nearly reached. */
    private static final double NEAR = 0.85;

    private ProcessCheck() {}

    /**
     * Checks the limits of open files and of client connections.
     *
     * @param connections open client connections
     * @param maxConnections {@code limits.connections}
     */
    static List<Diagnosis> limits(long connections, int maxConnections) {
        if (connections > NEAR * maxConnections) {
            return List.of(Diagnosis.warning(
                    LIMITS,
                    connections + " of " + maxConnections + " client connections are open: raise limits.connections if"
                            + " the machine has memory left, or add a load balancer"));
        }
        if (!(ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system)) {
            return List.of(Diagnosis.unknown(LIMITS, "this system does not tell its limit of open files"));
        }
        return List.of(files(system.getOpenFileDescriptorCount(), system.getMaxFileDescriptorCount(), maxConnections));
    }

    static Diagnosis files(long open, long max, int maxConnections) {
        long needed = (long) maxConnections * FILES_PER_CONNECTION + OWN_FILES;
        String remedy = ": raise the limit (LimitNOFILE=" + needed + " in the systemd unit, or ulimit -n)";
        if (open > NEAR * max) {
            return Diagnosis.fault(
                    LIMITS, open + " of " + max + " files are open, and further connections will be refused" + remedy);
        }
        return needed > max
                ? Diagnosis.warning(
                        LIMITS,
                        "the process may open " + max + " files, too few for " + maxConnections + " connections"
                                + remedy + ", or lower limits.connections")
                : Diagnosis.ok(
                        LIMITS,
                        "the process may open " + max + " files, enough for " + maxConnections + " connections");
    }

    /** Checks how much of the heap is in use after a collection. Looks at the pool for old objects, the largest one. */
    static List<Diagnosis> memory() {
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP && pool.getCollectionUsage() != null)
                .map(MemoryPoolMXBean::getCollectionUsage)
                .max(Comparator.comparingLong(MemoryUsage::getMax))
                .filter(left -> left.getMax() > 0 && left.getUsed() > NEAR * left.getMax())
                .map(left -> List.of(Diagnosis.warning(
                        MEMORY,
                        "the heap is full: " + mebibytes(left.getUsed()) + " of " + mebibytes(left.getMax())
                                + " MB are in use after a collection. Give the JVM more (-Xmx), or lower"
                                + " limits.connections")))
                .orElseGet(() -> List.of(Diagnosis.ok(
                        MEMORY,
                        "the heap has room; its limit is "
                                + mebibytes(Runtime.getRuntime().maxMemory()) + " MB")));
    }

    private static long mebibytes(long bytes) {
        return bytes >> 20;
    }
}
