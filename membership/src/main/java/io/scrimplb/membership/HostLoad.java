package io.scrimplb.membership;

/**
 * Load of a host.
 *
 * @param cpu share of all its cores that is in use, 0 to 1
 * @param cores at least 1
 * @param memoryUsedBytes at most {@code memoryBytes}
 * @param memoryBytes at least 1
 */
public record HostLoad(double cpu, int cores, long memoryUsedBytes, long memoryBytes) {
    public HostLoad {
        if (!isValid(cpu, cores, memoryUsedBytes, memoryBytes)) {
            throw new IllegalArgumentException("invalid host load: " + cpu + " of " + cores + " cores, "
                    + memoryUsedBytes + " of " + memoryBytes + " bytes");
        }
    }

    /** Whether all values are in their ranges. */
    public static boolean isValid(double cpu, int cores, long memoryUsedBytes, long memoryBytes) {
        return cpu >= 0
                && cpu <= 1
                && cores >= 1
                && memoryBytes >= 1
                && memoryUsedBytes >= 0
                && memoryUsedBytes <= memoryBytes;
    }

    /** Share of the memory that is in use, 0 to 1. */
    public double memory() {
        return (double) memoryUsedBytes / memoryBytes;
    }
}
