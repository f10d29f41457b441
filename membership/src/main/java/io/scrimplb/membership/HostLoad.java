package io.scrimplb.membership;

/**
 * The CPU and memory load of a host.
 *
 * @param cpu the utilization across all cores, from 0 to 1
 * @param cores the number of cores, at least 1
 * @param memoryUsedBytes the used memory, at most {@code memoryBytes}
 * @param memoryBytes the total memory, at least 1
 */
public record HostLoad(double cpu, int cores, long memoryUsedBytes, long memoryBytes) {
    public HostLoad {
        if (!isValid(cpu, cores, memoryUsedBytes, memoryBytes)) {
            throw new IllegalArgumentException("invalid host load: " + cpu + " of " + cores + " cores, "
                    + memoryUsedBytes + " of " + memoryBytes + " bytes");
        }
    }

    /** Returns whether all values are within their valid ranges. */
    public static boolean isValid(double cpu, int cores, long memoryUsedBytes, long memoryBytes) {
        return cpu >= 0
                && cpu <= 1
                && cores >= 1
                && memoryBytes >= 1
                && memoryUsedBytes >= 0
                && memoryUsedBytes <= memoryBytes;
    }

    /** Returns the memory utilization, from 0 to 1. */
    public double memory() {
        return (double) memoryUsedBytes / memoryBytes;
    }
}
