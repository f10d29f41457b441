package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.netty.util.internal.PlatformDependent;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks and limits the memory used by a proxy's connections. All other connection memory limits are derived from this
 * budget. Each event loop enforces it with a {@link MemoryLedger}. Sizes are in bytes. Thread-safe.
 */
public final class MemoryBudget {
    /** A kind of memory that has its own limit. */
    public enum Area {
        /** Connection and request objects, as estimated by {@link Footprint}. */
        HEAP,
        /** Direct memory with data that waits for a client or an endpoint. */
        BUFFERS,
        /** Kernel socket buffers and pipes that hold stuck data. */
        KERNEL
    }

    /**
     * The normal limit on the kernel memory that one client's stalled data may occupy. It is enough for ten paused
     * downloads. The limit applies even if the overall budget has room.
     */
    public static final long CLIENT_SHARE_BYTES = 12L << 20;

    /**
     * The hard limit on the memory that one client's stalled responses may hold. Data in the applications' sockets
     * counts too. When a client exceeds the limit, the proxy immediately closes enough connections to bring it within
     * {@code CLIENT_SHARE_BYTES}. The client's new requests are also {@linkplain #isRefused refused} for a while.
     */
    public static final long CLIENT_CEILING_BYTES = 2 * CLIENT_SHARE_BYTES;

    /**
     * Each client's {@linkplain #maxPausedBytes paused transfers} may occupy at least this much memory, even if the
     * budget is small. A transfer is paused when the client cannot keep up with it. The value allows 64 downloads on
     * one slow link.
     */
    private static final long MIN_PAUSED_BYTES = 88L << 20;

    /**
     * One client's paused transfers may occupy a quarter of the kernel memory budget, or {@code MIN_PAUSED_BYTES} if
     * that is more.
     */
    private static final int PAUSED_DIVISOR = 4;

    /**
     * An address that may stand for many clients, such as a local proxy, gets this many times the usual memory limit
     * for paused transfers.
     */
    private static final int CLIENTS_OF_SHARED_PEER = 4;

    /** The JVM's limit for direct memory. */
    public static final long DIRECT_BYTES = PlatformDependent.maxDirectMemory();

    /** Heap used by the whole program with no connections or routes, plus a margin. */
    private static final long IDLE_HEAP_BYTES = 14L << 20;

    /** Bits of the hash that selects a counter in {@link #pacedRequests}. */
    private static final int COUNTER_BITS = 10;

    private final long heapBytes;
    private final long bufferBytes;
    private final long kernelBytes;
    private final AtomicLong[] used = {new AtomicLong(), new AtomicLong(), new AtomicLong()};
    private final LongAdder evicted = new LongAdder();
    private final List<MemoryLedger> ledgers = new CopyOnWriteArrayList<>();
    private final AtomicInteger[] pacedRequests =
            Stream.generate(AtomicInteger::new).limit(1 << COUNTER_BITS).toArray(AtomicInteger[]::new);
    private final long hashFactor = ThreadLocalRandom.current().nextLong() | 1;

    private final PenalizedClients refused = new PenalizedClients();

    /**
     * Maps each {@linkplain ClientAddresses#clientKey client} to the estimated memory of its {@linkplain PausedTransfer
     * paused transfers} on all event loops. A client without paused transfers has no entry.
     */
    private final Map<Long, Long> pausedBytes = new ConcurrentHashMap<>();

    private final int loops;
    private volatile long reservedHeapBytes;
    private volatile long banBytes;

    /**
     * Creates the budget from this JVM's limits. Buffered data may use five eighths of the direct memory, leaving the
     * rest for data in transit and the {@link TightAllocator} pools. The kernel limit is 1.5 times the sum of heap and
     * direct memory.
     */
    public MemoryBudget(int loops) {
        this(
                loops,
                usableHeap(Runtime.getRuntime().maxMemory()),
                DIRECT_BYTES / 8 * 5,
                (Runtime.getRuntime().maxMemory() + DIRECT_BYTES) / 2 * 3);
    }

    MemoryBudget(int loops, long heapBytes, long bufferBytes, long kernelBytes) {
        this.loops = loops;
        this.heapBytes = heapBytes;
        this.bufferBytes = bufferBytes;
        this.kernelBytes = kernelBytes;
    }

    /**
     * Returns the heap available for connections and routes, which is two thirds of what an idle process leaves free.
     * The rest is headroom for the garbage collector.
     */
    public static long usableHeap(long maxHeapBytes) {
        return Math.max(maxHeapBytes / 4, (maxHeapBytes - IDLE_HEAP_BYTES) / 3 * 2);
    }

    /**
     * Reserves heap for the routing data, replacing the previous reservation.
     *
     * @param bytes from 0 up to the {@linkplain #usableHeap usable heap}
     */
    public void reserveHeap(long bytes) {
        reservedHeapBytes = bytes;
    }

    /**
     * Reserves heap for the ban list, replacing the previous reservation. The reservation reduces the heap available to
     * connections, but never by more than half.
     */
    public void reserveForBans(long bytes) {
        banBytes = bytes;
    }

    /** Returns the limit for all connections together. */
    public long limit(Area area) {
        long free = heapBytes - reservedHeapBytes;
        return switch (area) {
            case HEAP -> free - Math.min(banBytes, free / 2);
            case BUFFERS -> bufferBytes;
            case KERNEL -> kernelBytes;
        };
    }

    /**
     * Returns the memory held by all connections. The value is at most one {@linkplain Loop#SWEEP_MILLIS sweep} old.
     */
    public long used(Area area) {
        return used[area.ordinal()].get();
    }

    /**
     * Returns the fraction of the budget in use, from 0 to about 1. Heap, buffers and kernel memory have separate
     * limits, and the highest of the three fractions is returned.
     */
    public double utilization() {
        return Math.max(utilization(Area.HEAP), Math.max(utilization(Area.BUFFERS), utilization(Area.KERNEL)));
    }

    private double utilization(Area area) {
        return (double) used(area) / limit(area);
    }

    /** Returns the direct memory allocated by Netty, whose pools retain most memory after use. */
    public long takenBufferBytes() {
        return Math.max(0, PlatformDependent.usedDirectMemory());
    }

    /** Returns the number of connections closed to stay within the budget. */
    public long evicted() {
        return evicted.sum();
    }

    /** Returns one event loop's equal share of the limit. A loop may exceed it while other loops use less. */
    public long share(Area area) {
        return limit(area) / loops;
    }

    /**
     * Returns the counter with which {@code RequestPacer} limits the concurrent requests of a {@linkplain
     * ClientAddresses#clientKey client}. All event loops update the same counter, so that the limit spans all of the
     * client's connections.
     *
     * <p>Clients are hashed to a fixed number of counters, so two clients may share one.
     */
    AtomicInteger pacedRequests(long client) {
        return pacedRequests[(int) (client * hashFactor >>> (Long.SIZE - COUNTER_BITS))];
    }

    /**
     * Returns whether new requests and sessions on a connection must be rejected because its client recently exceeded
     * the hard memory limit, {@link #CLIENT_CEILING_BYTES}.
     *
     * <p>An address that may stand for many clients is never refused, because one client could then lock out the rest.
     * Must be called on the connection's event loop.
     */
    public boolean isRefused(@Nullable Channel client) {
        return !refused.isEmpty()
                && client != null
                && !ClientAddresses.mayBeShared(client)
                && refused.contains(ClientAddresses.clientKey(client));
    }

    /** The clients that have just exceeded {@link #CLIENT_CEILING_BYTES}. */
    PenalizedClients refused() {
        return refused;
    }

    /**
     * Returns how much memory a client's {@link PausedTransfer}s may occupy in total. Unlike the limits on stalled
     * data, this limit also applies to a slow client that keeps reading. Must be called on the connection's event loop.
     */
    long maxPausedBytes(Channel client) {
        long bytes = Math.max(MIN_PAUSED_BYTES, kernelBytes / PAUSED_DIVISOR);
        return ClientAddresses.mayBeShared(client) ? CLIENTS_OF_SHARED_PEER * bytes : bytes;
    }

    /** Returns the estimated memory that the {@linkplain PausedTransfer paused transfers} of all clients occupy. */
    public long pausedBytes() {
        return pausedBytes.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Adjusts the memory held by a client's paused transfers, and returns the new total. */
    long addPaused(long client, long bytes) {
        Long sum = pausedBytes.compute(client, (key, before) -> {
            long after = (before == null ? 0 : before) + bytes;
            return after == 0 ? null : after;
        });
        return sum == null ? 0 : sum;
    }

    /** Adjusts the usage of an area and returns the new total. */
    long add(Area area, long bytes) {
        return used[area.ordinal()].addAndGet(bytes);
    }

    void countEviction() {
        evicted.increment();
    }

    void register(MemoryLedger ledger) {
        ledgers.add(ledger);
    }

    /** Returns the ledgers of all event loops. The caller must not modify the list. */
    List<MemoryLedger> ledgers() {
        return ledgers;
    }

    /**
     * Makes all other event loops, including idle loops, recount their memory and close connections if they use too
     * much.
     */
    void auditOthers(MemoryLedger caller) {
        for (MemoryLedger ledger : ledgers) {
            if (ledger != caller) {
                ledger.auditSoon();
            }
        }
    }
}
