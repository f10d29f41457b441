package io.scrimplb.proxy.h3;

import io.scrimplb.proxy.transport.MemoryBudget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Disconnects clients that make quiche, the QUIC library, use too much native memory. The library buffers every
 * out-of-order stream fragment, and a one-byte fragment costs more than a hundred bytes.
 *
 * <p>The library's memory cannot be measured directly, so the guard watches the resident memory of the whole process.
 * Anything beyond what the JVM itself may use is attributed to quiche. The guard then closes the connections with the
 * most data that has been received but not yet read by the proxy. Runs on one event loop.
 */
final class NativeMemoryGuard {
    /** The worst-case ratio of bytes allocated by quiche to bytes received. */
    static final int AMPLIFICATION = 32;

    /**
     * When connections are closed to free memory, those with at most this much unread data are spared. If memory keeps
     * growing anyway, the threshold drops to {@code HANDSHAKE_BYTES}.
     */
    static final int HARMLESS_BYTES = 16 * 1024;

    /**
     * How far the process's memory may exceed the limit computed at startup before the guard gets stricter. Within this
     * margin, it spares connections with up to {@code HARMLESS_BYTES} of unread data. Beyond it, they may be closed
     * too, because many small amounts add up.
     */
    static final int SLACK_BYTES = 8 << 20;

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
    private final long firstCeiling;
    private long ceiling;
    private int sinceLook;

    /** @param resident supplies the process's current resident memory in bytes */
    NativeMemoryGuard(LongSupplier resident, long ceiling) {
        this.resident = resident;
        this.firstCeiling = ceiling;
        this.ceiling = ceiling;
    }

    /**
     * Estimates the most resident memory that this process could use, not counting the quiche library. The estimate
     * assumes that the heap and direct buffers grow to their limits.
     */
    static long ceilingOfProcess() {
        Runtime jvm = Runtime.getRuntime();
        return residentBytes() + jvm.maxMemory() - (jvm.totalMemory() - jvm.freeMemory()) + MemoryBudget.DIRECT_BYTES;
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
        sinceLook += bytes;
        if (sinceLook < INTERVAL_BYTES) {
            return;
        }
        sinceLook = 0;
        long excess = resident.getAsLong() - ceiling;
        if (excess <= 0) {
            return;
        }
        // The C library keeps freed memory, so resident memory will not drop after we close connections. Raise the
        // limit to the current usage. Otherwise every later check would close more connections.
        ceiling += excess;
        int harmless = ceiling - firstCeiling > SLACK_BYTES ? HANDSHAKE_BYTES : HARMLESS_BYTES;
        record Ranked(Suspect connection, long bytes) {}
        List<Ranked> ranked = connections.get().stream()
                .map(connection -> new Ranked(connection, connection.unexplainedBytes()))
                .filter(one -> one.bytes > harmless)
                .sorted(Comparator.comparingLong(Ranked::bytes).reversed())
                .toList();
        // Close connections, starting with the biggest memory user. Credit each with only half of its estimated memory,
        // so that we free up to twice the excess. That leaves room for growth before the next check.
        for (int i = 0; i < ranked.size() && excess > 0; i++) {
            excess -= ranked.get(i).bytes * AMPLIFICATION / 2;
            ranked.get(i).connection.evict();
        }
    }
}
