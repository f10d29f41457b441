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
     * Lower bound for a client's {@linkplain #maxPausedBytes paused-transfer limit}. This allows 64 downloads on one
     * slow link.
     */
    private static final long MIN_PAUSED_BYTES = 88L << 20;

    /**
     * The kernel memory limit is divided by this number to get one client's allowance for paused transfers. The
     * allowance is at least {@code MIN_PAUSED_BYTES}.
     */
    private static final int PAUSED_DIVISOR = 4;

    /** Multiplies the memory limit for paused transfers if the peer may carry many clients, as a proxy does. */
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
     * The estimated memory that the {@linkplain PausedTransfer paused transfers} of each client occupy, summed over all event loops. The key is
     * the {@link ClientAddresses#clientKey}. Clients that have no paused transfer are not in the map.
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
     * Reserves heap for the ban list, replacing the previous reservation. It takes at most half of the connections'
     * heap.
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

    /** Returns the utilization of the fullest area, from 0 to about 1. */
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
     * Returns the counter of a {@linkplain ClientAddresses#clientKey client}'s requests whose responses could fill
     * kernel buffers. Callers on all event loops increment and decrement it.
     *
     * <p>Clients are hashed to a fixed number of counters, so two clients may share one.
     */
    AtomicInteger pacedRequests(long client) {
        return pacedRequests[(int) (client * hashFactor >>> (Long.SIZE - COUNTER_BITS))];
    }

    /**
     * Returns whether a connection's client recently exceeded {@link #CLIENT_CEILING_BYTES}, so that its new requests
     * and sessions must be rejected. A peer that may carry many clients is never refused, because one client could then
     * lock out the rest. Must be called on the connection's event loop.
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
     * Returns the limit on the memory held by a client's {@link PausedTransfer}s, which applies even if the client
     * keeps reading. Must be called on the connection's event loop.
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

    /** The ledgers of all loops. Not to be changed. */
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
