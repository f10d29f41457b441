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
 * Stops clients that make quiche hold more than the memory budget sees. quiche keeps each piece of a stream that arrives behind a gap, and
 * a piece of one byte costs it more than a hundred. No statistic tells such pieces from acknowledgements, so this watches the memory of the
 * process. When that grows beyond what the JVM may take, the connections end that have sent most without a result. Runs on one event loop.
 */
final class NativeMemoryGuard {
    /** Bytes of memory that a byte on the wire can cost. */
    static final int AMPLIFICATION = 32;

    /** A connection that has sent less without a result is left alone. */
    static final int HARMLESS_BYTES = 16 * 1024;

    /** When the memory has grown so far beyond the first ceiling, many such connections together may be the cause. */
    static final int SLACK_BYTES = 8 << 20;

    /** Then only a connection is left alone that has sent little more than its handshake. */
    static final int HANDSHAKE_BYTES = 4 * 1024;

    /** Bytes of datagrams between two looks at the memory. */
    static final int INTERVAL_BYTES = 64 * 1024;

    /** A connection as the guard sees it. */
    interface Suspect {
        /** Bytes that it has sent, less those that streams have read. */
        long unexplainedBytes();

        /** Closes it at once. */
        void evict();
    }

    private static final Path STATUS = Path.of("/proc/self/statm");

    /** Of x86-64 and most systems on aarch64. With larger pages the guard acts later. */
    private static final int PAGE_BYTES = 4_096;

    private final LongSupplier resident;
    private final long firstCeiling;
    private long ceiling;
    private int sinceLook;

    /** @param resident bytes of memory that the process has now */
    NativeMemoryGuard(LongSupplier resident, long ceiling) {
        this.resident = resident;
        this.firstCeiling = ceiling;
        this.ceiling = ceiling;
    }

    /** What this process has now, and what its heap and its buffers may still grow. */
    static long ceilingOfProcess() {
        Runtime jvm = Runtime.getRuntime();
        return residentBytes() + jvm.maxMemory() - (jvm.totalMemory() - jvm.freeMemory()) + MemoryBudget.DIRECT_BYTES;
    }

    /** Resident memory without files; 0 if the system does not tell. Takes microseconds, and waits for no disk. */
    static long residentBytes() {
        try {
            String[] pages = Files.readString(STATUS).split(" ", -1);
            return (Long.parseLong(pages[1]) - Long.parseLong(pages[2])) * PAGE_BYTES;
        } catch (IOException e) {
            return 0;
        }
    }

    /** A datagram was given to quiche. May close connections. */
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
        // The C library keeps what is freed and uses it again, so only further growth counts.
        ceiling += excess;
        int harmless = ceiling - firstCeiling > SLACK_BYTES ? HANDSHAKE_BYTES : HARMLESS_BYTES;
        record Ranked(Suspect connection, long bytes) {}
        List<Ranked> ranked = connections.get().stream()
                .map(connection -> new Ranked(connection, connection.unexplainedBytes()))
                .filter(one -> one.bytes > harmless)
                .sorted(Comparator.comparingLong(Ranked::bytes).reversed())
                .toList();
        // Twice the growth, so that the next interval finds room.
        for (int i = 0; i < ranked.size() && excess > 0; i++) {
            excess -= ranked.get(i).bytes * AMPLIFICATION / 2;
            ranked.get(i).connection.evict();
        }
    }
}
