package io.scrimplb.testing;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;

/** Measures the heap of this process. */
public final class LiveHeap {
    private LiveHeap() {}

    /**
     * Returns the bytes that are reachable. These are the bytes that a full collection left over. What threads allocated since
     * then does not count: each takes up to a megabyte at once.
     */
    public static long bytes() {
        System.gc();
        // Collects what cleaners and weak references have freed after the first one.
        System.gc();
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP)
                .map(MemoryPoolMXBean::getCollectionUsage)
                .mapToLong(usage -> usage == null ? 0 : usage.getUsed())
                .sum();
    }
}
