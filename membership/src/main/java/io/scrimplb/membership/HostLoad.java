package io.scrimplb.membership;

import java.util.Optional;

/**
 * The CPU, memory and network load of a host.
 *
 * @param cpu the utilization across all cores, from 0 to 1
 * @param cores the number of cores, at least 1
 * @param memoryUsedBytes the used memory, at most {@code memoryBytes}
 * @param memoryBytes the total memory, at least 1
 * @param network the network traffic, or empty if the operating system does not report it
 */
public record HostLoad(double cpu, int cores, long memoryUsedBytes, long memoryBytes, Optional<Traffic> network) {
    /** The total number of bytes that a host has received and sent. Totals remain correct however rarely they are reported. */
    public record Traffic(long receivedBytes, long sentBytes) {
        public Traffic {
            if (receivedBytes < 0 || sentBytes < 0) {
                throw new IllegalArgumentException("network traffic must not be negative");
            }
        }
    }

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
