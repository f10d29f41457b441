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
 * Disconnects clients that make the quiche library use too much native memory. quiche buffers every out-of-order stream
 * fragment, and a one-byte fragment costs more than a hundred bytes.
 *
 * <p>Neither the memory budget nor quiche's statistics show this memory, so this class watches the resident memory of
 * the process. When that exceeds what the JVM itself may use, the connections with the most received but unread bytes
 * are closed. Runs on one event loop.
 */
final class NativeMemoryGuard {
    /** In the worst case, quiche allocates this many bytes of memory for each byte that it receives. */
    static final int AMPLIFICATION = 32;

    /** Connections with at most this many unread bytes are normally not closed. */
    static final int HARMLESS_BYTES = 16 * 1024;

    /**
     * Once resident memory exceeds its initial limit by this many bytes, even connections with little unread data may
     * be closed. Many such connections together can also exhaust memory.
     */
    static final int SLACK_BYTES = 8 << 20;

    /**
     * A connection with at most this many unread bytes is never closed by this guard, however short memory is. The
     * value is slightly more than a client sends in a normal handshake.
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

    /** The page size on x86-64 and most aarch64 systems. With larger pages, the guard triggers later. */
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
     * Returns the most resident memory that the JVM alone is expected to need. This is the current amount, plus room
     * for the heap and direct buffers to reach their limits. Anything beyond it is attributed to quiche.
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
        // Closing connections does not lower resident memory, because the C library keeps freed memory for reuse. Raise
        // the ceiling, so that only further growth closes more connections.
        ceiling += excess;
        int harmless = ceiling - firstCeiling > SLACK_BYTES ? HANDSHAKE_BYTES : HARMLESS_BYTES;
        record Ranked(Suspect connection, long bytes) {}
        List<Ranked> ranked = connections.get().stream()
                .map(connection -> new Ranked(connection, connection.unexplainedBytes()))
                .filter(one -> one.bytes > harmless)
                .sorted(Comparator.comparingLong(Ranked::bytes).reversed())
                .toList();
        // Close the worst connections first. Aim to free twice the excess, to leave room for growth until the next
        // check.
        for (int i = 0; i < ranked.size() && excess > 0; i++) {
            excess -= ranked.get(i).bytes * AMPLIFICATION / 2;
            ranked.get(i).connection.evict();
        }
    }
}
