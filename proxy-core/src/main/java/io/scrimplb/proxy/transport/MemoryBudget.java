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
 * The memory that the connections of a proxy may hold, and what they hold now. All other limits on their memory are derived from it.
 * Each event loop enforces it with a {@link MemoryLedger}. Sizes are bytes. Thread-safe.
 */
public final class MemoryBudget {
    /** Each kind of memory has its own limit. */
    public enum Area {
        /** Objects of connections and requests, by the estimates of {@link Footprint}. */
        HEAP,
        /** Direct memory with data that waits for a client or an endpoint. */
        BUFFERS,
        /** Socket buffers and pipes of the kernel whose data does not move on. */
        KERNEL
    }

    /** What one client may keep stuck in the kernel, however much of the budget is free. It is enough for ten paused downloads. */
    public static final long CLIENT_SHARE_BYTES = 12L << 20;

    /**
     * What the stalled responses of one client may hold, with the applications' sockets, even for a moment. A client that exceeds it is cut
     * down to its share at once, and is {@linkplain #isRefused refused} for a while.
     */
    public static final long CLIENT_CEILING_BYTES = 2 * CLIENT_SHARE_BYTES;

    /** The smallest {@linkplain #maxPausedBytes maximum} of one client. It is enough for 64 downloads that share a slow line. */
    private static final long MIN_PAUSED_BYTES = 88L << 20;

    /** With a larger budget, the maximum of one client is the kernel's limit divided by this number. */
    private static final int PAUSED_DIVISOR = 4;

    /** A peer that may bring many clients has the maximum of so many. */
    private static final int CLIENTS_OF_SHARED_PEER = 4;

    /** The JVM's limit for direct memory. */
    public static final long DIRECT_BYTES = PlatformDependent.maxDirectMemory();

    /** Heap of a process without connections and routes, with the rest of the program and some margin. */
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
     * The budget of this JVM. Five eighths of the direct memory may wait. The rest is for data on its way, and for the pools of {@link
     * TightAllocator}. The kernel may hold one and a half times as much as the heap and the direct memory together.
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
     * The part of a heap for connections and routes together: two thirds of what an idle process leaves free. The garbage collector needs
     * the last third.
     */
    public static long usableHeap(long maxHeapBytes) {
        return Math.max(maxHeapBytes / 4, (maxHeapBytes - IDLE_HEAP_BYTES) / 3 * 2);
    }

    /**
     * Sets aside heap for the routes and what belongs to them, in place of the last reservation.
     *
     * @param bytes 0 up to the {@linkplain #usableHeap usable heap}
     */
    public void reserveHeap(long bytes) {
        reservedHeapBytes = bytes;
    }

    /** Sets aside heap for the list of bans, in place of the last such reservation. Connections keep at least half of theirs. */
    public void reserveForBans(long bytes) {
        banBytes = bytes;
    }

    /** What all connections together may hold. */
    public long limit(Area area) {
        long free = heapBytes - reservedHeapBytes;
        return switch (area) {
            case HEAP -> free - Math.min(banBytes, free / 2);
            case BUFFERS -> bufferBytes;
            case KERNEL -> kernelBytes;
        };
    }

    /** What all connections hold. At most one {@linkplain Loop#SWEEP_MILLIS sweep} old. */
    public long used(Area area) {
        return used[area.ordinal()].get();
    }

    /** Used part of the limit of the fullest area: 0 to about 1. */
    public double utilization() {
        return Math.max(utilization(Area.HEAP), Math.max(utilization(Area.BUFFERS), utilization(Area.KERNEL)));
    }

    private double utilization(Area area) {
        return (double) used(area) / limit(area);
    }

    /** Direct memory that Netty has taken. Its pools keep most of what was used once. */
    public long takenBufferBytes() {
        return Math.max(0, PlatformDependent.usedDirectMemory());
    }

    /** Number of connections that were closed to keep the budget. */
    public long evicted() {
        return evicted.sum();
    }

    /** An equal part of the limit for each event loop. A loop may hold more while others hold less. */
    public long share(Area area) {
        return limit(area) / loops;
    }

    /**
     * The number of a {@linkplain ClientAddresses#clientKey client's} requests that may pin a response in the kernel, on all loops. The caller
     * keeps it up to date. The counters take a fixed amount of memory, so a client may by chance share one with another client.
     */
    AtomicInteger pacedRequests(long client) {
        return pacedRequests[(int) (client * hashFactor >>> (Long.SIZE - COUNTER_BITS))];
    }

    /**
     * Whether the client of a connection has just exceeded {@link #CLIENT_CEILING_BYTES}. Its new requests and sessions must not reach an
     * application. A peer that may bring many clients is never refused, or one of them could lock out all. To be called on the connection's event loop.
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
     * What the {@link PausedTransfer}s of a connection's client may hold at any moment, even if the client keeps reading.
     * To be called on the connection's event loop.
     */
    long maxPausedBytes(Channel client) {
        long bytes = Math.max(MIN_PAUSED_BYTES, kernelBytes / PAUSED_DIVISOR);
        return ClientAddresses.mayBeShared(client) ? CLIENTS_OF_SHARED_PEER * bytes : bytes;
    }

    /** Returns the estimated memory that the {@linkplain PausedTransfer paused transfers} of all clients occupy. */
    public long pausedBytes() {
        return pausedBytes.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Changes what the paused transfers of a client hold, and returns the new sum. */
    long addPaused(long client, long bytes) {
        Long sum = pausedBytes.compute(client, (key, before) -> {
            long after = (before == null ? 0 : before) + bytes;
            return after == 0 ? null : after;
        });
        return sum == null ? 0 : sum;
    }

    /** Returns what is used afterwards. */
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

    /** Makes the other loops count and evict soon, even if nothing happens on them. */
    void auditOthers(MemoryLedger caller) {
        for (MemoryLedger ledger : ledgers) {
            if (ledger != caller) {
                ledger.auditSoon();
            }
        }
    }
}
