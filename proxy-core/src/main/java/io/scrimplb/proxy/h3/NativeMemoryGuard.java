package io.scrimplb.proxy.h3;

import io.scrimplb.proxy.transport.loop.MemoryBudget;
import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Stops clients from exhausting native memory through quiche, the QUIC library. For example, buffering a one-byte
 * stream fragment costs quiche over a hundred bytes.
 *
 * <p>The library's memory cannot be measured directly, so the guard watches the resident memory of the whole process.
 * A process also grows for other reasons, so connections are closed only if all of the following are true:
 *
 * <ul>
 *   <li>The process has grown beyond what the JVM accounts for.
 *   <li>It grew while datagrams arrived, and no faster than those datagrams can explain.
 *   <li>The connections have enough unread data to be the cause.
 * </ul>
 *
 * <p>Runs on one event loop.
 */
final class NativeMemoryGuard {
    /** The worst-case ratio of bytes allocated by quiche to bytes received. */
    static final int AMPLIFICATION = 32;

    /** Growth above the ceiling that is tolerated. The compiler and other native libraries also need some memory. */
    static final int SLACK_BYTES = 8 << 20;

    /**
     * Growth above the ceiling at which ordinary protocol overhead is no longer excused, because a client could hide
     * fragments in that allowance.
     */
    static final int EMERGENCY_BYTES = 24 << 20;

    /**
     * Growth above the ceiling at which all suspects are closed. Padding looks like unread data but uses no memory, so a
     * client could otherwise protect its fragments with decoy connections that are always closed first.
     */
    static final int MAX_GROWTH_BYTES = 28 << 20;

    /**
     * Frame headers, acknowledgements and duplicates are never read by a stream. They normally amount to less than
     * 1/{@code OVERHEAD_PART} of the data that a connection has transferred.
     */
    private static final int OVERHEAD_PART = 16;

    /**
     * The amount of unread data that is always tolerated on a connection, even when memory is very low. It is slightly
     * more than a client sends in a normal handshake.
     */
    static final int HANDSHAKE_BYTES = 4 * 1024;

    /** Number of received bytes between memory checks. */
    static final int INTERVAL_BYTES = 64 * 1024;

    /** A connection that the guard may close to free memory. */
    interface Suspect {
        /** Returns the bytes received on the connection minus the bytes that its streams have read. */
        long unexplainedBytes();

        /** Returns the body bytes that the connection has transferred in both directions. */
        long progressMark();

        /** Closes the connection immediately. */
        void evict();
    }

    private static final Path STATUS = Path.of("/proc/self/statm");

    /**
     * The assumed page size, which is correct on x86-64 and most aarch64 systems. On systems with larger pages, memory
     * use is underestimated.
     */
    private static final int PAGE_BYTES = 4_096;

    private final LongSupplier resident;
    private final LongSupplier ceiling;
    private int sinceCheck;

    /** The largest excess over the ceiling. The C library reuses freed memory, so only a new peak counts as growth. */
    private long peakBytes;

    /** The part of the excess that quiche may have caused. */
    private long attributedBytes;

    /**
     * @param resident supplies the process's current resident memory in bytes
     * @param ceiling supplies the resident memory that the process may currently have without quiche
     */
    NativeMemoryGuard(LongSupplier resident, LongSupplier ceiling) {
        this.resident = resident;
        this.ceiling = ceiling;
    }

    /**
     * Estimates the resident memory that the JVM and the budget account for at present. Memory that the heap and the
     * buffers have not taken yet is not included, because they may need it at any time.
     */
    static LongSupplier ceilingOfProcess(MemoryBudget budget) {
        List<BufferPoolMXBean> pools = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class);
        long fixed = residentBytes() - heap().getUsed() - codeBytes();
        long most = Runtime.getRuntime().maxMemory() - MemoryBudget.HEAP_RESERVE_BYTES + MemoryBudget.DIRECT_BYTES;
        return () -> {
            long direct =
                    pools.stream().mapToLong(BufferPoolMXBean::getMemoryUsed).sum();
            // The budget includes the native memory of TLS, compression and ordinary QUIC connections.
            long taken = heap().getCommitted()
                    + Math.max(direct, budget.takenBufferBytes())
                    + budget.used(Area.HEAP)
                    + budget.used(Area.BUFFERS);
            return fixed + codeBytes() + Math.min(taken, most);
        };
    }

    /** {@link Runtime#totalMemory} would not do, because in a native executable it is always the maximum. */
    private static MemoryUsage heap() {
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
    }

    private static long codeBytes() {
        return ManagementFactory.getMemoryMXBean().getNonHeapMemoryUsage().getCommitted();
    }

    /**
     * Returns the resident memory excluding file-backed pages, or 0 if it is unavailable. This takes microseconds and
     * does no disk I/O.
     */
    static long residentBytes() {
        try {
            String[] pages = Files.readString(STATUS).split(" ", -1);
            return (Long.parseLong(pages[1]) - Long.parseLong(pages[2])) * PAGE_BYTES;
        } catch (IOException e) {
            return 0;
        }
    }

    /** Counts a datagram that was passed to quiche, and closes connections if memory has grown too much. */
    void received(int bytes, Supplier<List<? extends Suspect>> connections) {
        sinceCheck += bytes;
        if (sinceCheck < INTERVAL_BYTES) {
            return;
        }
        long explainable = (long) sinceCheck * AMPLIFICATION;
        sinceCheck = 0;
        long excess = Math.max(0, resident.getAsLong() - ceiling.getAsLong());
        if (excess <= attributedBytes) {
            attributedBytes = excess;
            peakBytes = excess;
        }
        if (excess <= peakBytes) {
            return;
        }
        attributedBytes += Math.min(excess - peakBytes, explainable);
        peakBytes = excess;
        if (attributedBytes > SLACK_BYTES) {
            evict(connections.get(), NativeMemoryGuard::unusualBytes, SLACK_BYTES);
        }
        if (attributedBytes > EMERGENCY_BYTES) {
            evict(connections.get(), Suspect::unexplainedBytes, EMERGENCY_BYTES);
        }
    }

    private static long unusualBytes(Suspect connection) {
        return connection.unexplainedBytes() - connection.progressMark() / OVERHEAD_PART;
    }

    /** Closes the connections with the most evidence, unless all together cannot hold {@code toleratedBytes}. */
    private void evict(List<? extends Suspect> connections, ToLongFunction<Suspect> evidence, long toleratedBytes) {
        record Ranked(Suspect connection, long bytes) {}
        List<Ranked> ranked = connections.stream()
                .map(connection -> new Ranked(connection, evidence.applyAsLong(connection)))
                .filter(suspect -> suspect.bytes > HANDSHAKE_BYTES)
                .sorted(Comparator.comparingLong(Ranked::bytes).reversed())
                .toList();
        if (ranked.stream().mapToLong(Ranked::bytes).sum() * AMPLIFICATION < toleratedBytes) {
            return;
        }
        // Assume half of the worst-case amplification, so that enough memory is freed.
        long wanted = attributedBytes > MAX_GROWTH_BYTES ? Long.MAX_VALUE : attributedBytes;
        for (int i = 0; i < ranked.size() && wanted > 0; i++) {
            wanted -= ranked.get(i).bytes * AMPLIFICATION / 2;
            ranked.get(i).connection.evict();
        }
    }
}
