package io.scrimplb.proxy.soak;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.scrimplb.testing.LiveHeap;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Resources of the process while nothing is in flight.
 *
 * @param heapBytes live after a full collection
 * @param nettyBytes direct memory of Netty's allocator, in use or kept for reuse
 * @param directBytes direct memory of the JDK's buffers
 * @param descriptors open files
 */
record SoakSample(long heapBytes, long nettyBytes, long directBytes, long descriptors, int threads) {
    /** A tenth of a byte for each of ten million requests is a megabyte. More than two megabytes are a leak. */
    private static final long HEAP_SLACK = 2 << 20;

    /** The allocator keeps a varying number of chunks for reuse. A leaked buffer keeps its chunk forever. */
    private static final long DIRECT_SLACK = 4 << 20;

    /** Pools may hold a varying number of idle connections. Both ends are in this process. */
    private static final long DESCRIPTOR_SLACK = 64;

    private static final int THREAD_SLACK = 2;

    static SoakSample take() throws IOException {
        long heap = LiveHeap.bytes();
        long direct = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct"))
                .mapToLong(BufferPoolMXBean::getMemoryUsed)
                .sum();
        long netty = ((ByteBufAllocatorMetricProvider) ByteBufAllocator.DEFAULT)
                        .metric()
                        .usedDirectMemory()
                + UnpooledByteBufAllocator.DEFAULT.metric().usedDirectMemory();
        try (Stream<Path> open = Files.list(Path.of("/proc/self/fd"))) {
            return new SoakSample(
                    heap,
                    netty,
                    direct,
                    open.count(),
                    ManagementFactory.getThreadMXBean().getThreadCount());
        }
    }

    /** Values that exceed an earlier sample by more than allowed. */
    List<String> growthSince(SoakSample earlier) {
        List<String> growth = new ArrayList<>();
        compare(growth, "live heap, bytes", earlier.heapBytes, heapBytes, HEAP_SLACK);
        compare(growth, "Netty's direct memory, bytes", earlier.nettyBytes, nettyBytes, DIRECT_SLACK);
        compare(growth, "the JDK's direct memory, bytes", earlier.directBytes, directBytes, DIRECT_SLACK);
        compare(growth, "open files", earlier.descriptors, descriptors, DESCRIPTOR_SLACK);
        compare(growth, "threads", earlier.threads, threads, THREAD_SLACK);
        return growth;
    }

    private static void compare(List<String> growth, String what, long before, long after, long slack) {
        if (after > before + slack) {
            growth.add(what + ": " + before + " grew to " + after);
        }
    }

    /** The smaller value of each pair. */
    SoakSample least(SoakSample other) {
        return new SoakSample(
                Math.min(heapBytes, other.heapBytes),
                Math.min(nettyBytes, other.nettyBytes),
                Math.min(directBytes, other.directBytes),
                Math.min(descriptors, other.descriptors),
                Math.min(threads, other.threads));
    }
}
