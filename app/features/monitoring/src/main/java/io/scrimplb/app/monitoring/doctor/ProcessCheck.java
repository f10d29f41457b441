package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import com.sun.management.UnixOperatingSystemMXBean;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.Comparator;
import java.util.List;

/** Checks the process's limits on open files, connections and memory. Stateless. */
final class ProcessCheck {

    /** Each client needs one descriptor for its own connection and one for the endpoint connection. */
    private static final int FILES_PER_CONNECTION = 2;
    /** Descriptors reserved for the program itself, its log and its cluster connections. */
    private static final int OWN_FILES = 500;
    /** The fraction of a limit above which the limit counts as nearly reached. */
    private static final double NEAR = 0.85;

    private ProcessCheck() {}

    /**
     * Checks the limits of open files and of client connections.
     *
     * @param connections open client connections
     * @param maxConnections {@code limits.connections}
     */
    static List<Problem> limits(long connections, int maxConnections) {
        if (connections > NEAR * maxConnections) {
            return List.of(
                    DoctorFinding.CONNECTION_LIMIT_NEAR.of(arg("open", connections), arg("limit", maxConnections)));
        }
        if (!(ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system)) {
            return List.of(DoctorFinding.FILE_LIMIT_UNKNOWN.of());
        }
        return List.of(files(system.getOpenFileDescriptorCount(), system.getMaxFileDescriptorCount(), maxConnections));
    }

    static Problem files(long open, long max, int maxConnections) {
        long needed = (long) maxConnections * FILES_PER_CONNECTION + OWN_FILES;
        String advice = Installation.CURRENT.openFilesAdvice(needed);
        if (open > NEAR * max) {
            return DoctorFinding.FILE_LIMIT_NEAR.of(arg("open", open), arg("limit", max), arg("advice", advice));
        }
        return needed > max
                ? DoctorFinding.FILE_LIMIT_LOW.of(
                        arg("limit", max), arg("connections", maxConnections), arg("advice", advice))
                : DoctorFinding.FILE_LIMIT_SUFFICIENT.of(arg("limit", max), arg("connections", maxConnections));
    }

    /** Checks heap usage after garbage collection. Only the largest memory pool, the old generation, is examined. */
    static List<Problem> memory() {
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP && pool.getCollectionUsage() != null)
                .map(MemoryPoolMXBean::getCollectionUsage)
                .max(Comparator.comparingLong(MemoryUsage::getMax).thenComparingLong(MemoryUsage::getUsed))
                .filter(left -> left.getUsed() > NEAR * limit(left))
                .map(left -> List.of(DoctorFinding.HEAP_NEARLY_FULL.of(
                        arg("used", mebibytes(left.getUsed())), arg("limit", mebibytes(limit(left))))))
                .orElseGet(() -> List.of(DoctorFinding.HEAP_SUFFICIENT.of(
                        arg("limit", mebibytes(Runtime.getRuntime().maxMemory())))));
    }

    /** A pool without a maximum of its own may fill the heap. */
    private static long limit(MemoryUsage pool) {
        return pool.getMax() > 0 ? pool.getMax() : Runtime.getRuntime().maxMemory();
    }

    private static long mebibytes(long bytes) {
        return bytes >> 20;
    }
}
