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
        /** Direct buffers that hold data waiting to be sent to a client or an endpoint. */
        BUFFERS,
        /** Kernel socket buffers and pipes that hold stuck data. */
        KERNEL
    }

    /**
     * The soft limit on data that is stuck in kernel buffers because one client is not reading it. The limit is enough
     * for about ten stalled downloads, and does not depend on how much memory is free.
     */
    public static final long CLIENT_SHARE_BYTES = 12L << 20;

    /**
     * The hard limit on one client's unread response data, including the applications' send buffers. A client over this
     * limit immediately loses connections and is blocked for a while; see {@link #isRefused}.
     */
    public static final long CLIENT_CEILING_BYTES = 2 * CLIENT_SHARE_BYTES;

    /** The receive buffers for distant endpoints may borrow a third of the kernel memory budget. */
    private static final int READ_AHEAD_DIVISOR = 3;

    /**
     * Even on a small machine, one client's paused transfers may use 88 MiB of socket buffers. That is enough for 64
     * downloads over a slow link. See {@link #maxPausedBytes}.
     */
    private static final long MIN_PAUSED_BYTES = 88L << 20;

    /**
     * One client's paused transfers may occupy a quarter of the kernel memory budget, or {@code MIN_PAUSED_BYTES} if
     * that is more.
     */
    private static final int PAUSED_DIVISOR = 4;

    /**
     * Many clients may share one IP address, for example behind another proxy. Such an address may use as much memory
     * for paused transfers as four ordinary clients.
     */
    private static final int CLIENTS_OF_SHARED_PEER = 4;

    /** The system property that lowers the limit for kernel buffers to what a container has left for them. */
    public static final String SOCKET_BYTES_PROPERTY = "scrimp.socket-bytes";

    /** The system property that sets {@link #HEAP_RESERVE_BYTES}. */
    public static final String HEAP_RESERVE_PROPERTY = "scrimp.heap-reserve-bytes";

    /** The part of the JVM's maximum heap that routing data may use, but connections may not. */
    public static final long HEAP_RESERVE_BYTES = Math.min(
            Long.getLong(HEAP_RESERVE_PROPERTY, 0), Runtime.getRuntime().maxMemory() / 3);

    /** The JVM's limit for direct memory. */
    public static final long DIRECT_BYTES = PlatformDependent.maxDirectMemory();

    /** Heap used by the whole program with no connections or routes, plus a margin. */
    private static final long IDLE_HEAP_BYTES = 14L << 20;

    /** Bits of the hash that selects a counter in {@link #pacedRequests}. */
    private static final int COUNTER_BITS = 10;

    /**
     * How long {@code lacksConnections} stays true after a report that connections or file descriptors are running out.
     * This gives every event loop time to notice.
     */
    private static final long SHORTAGE_NANOS = 2_000_000_000L;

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
     * The estimated memory held by each client's paused transfers, across all event loops. The keys come from {@link
     * ClientAddresses#clientKey}. Clients with no paused transfers are omitted.
     */
    private final Map<Long, Long> pausedBytes = new ConcurrentHashMap<>();

    private final int loops;
    private @Nullable WindowLender lender;
    private @Nullable WindowLender readAheadLender;
    private volatile long reservedHeapBytes;
    private volatile long listBytes;
    private volatile long banBytes;
    private volatile long shortageEndNanos = System.nanoTime();

    /**
     * Creates a budget from this JVM's memory limits. Some direct memory is left free for ongoing I/O and buffer pools.
     * Kernel socket buffers live outside the JVM and get a separate budget.
     */
    public MemoryBudget(int loops) {
        this(
                loops,
                usableHeap(Runtime.getRuntime().maxMemory()),
                DIRECT_BYTES / 8 * 5,
                Math.min(
                        (Runtime.getRuntime().maxMemory() + DIRECT_BYTES) / 2 * 3,
                        Long.getLong(SOCKET_BYTES_PROPERTY, Long.MAX_VALUE)));
    }

    MemoryBudget(int loops, long heapBytes, long bufferBytes, long kernelBytes) {
        this.loops = loops;
        this.heapBytes = heapBytes;
        this.bufferBytes = bufferBytes;
        this.kernelBytes = kernelBytes;
    }

    /**
     * Returns the heap budget for connections and routes, leaving room for the program itself and the garbage
     * collector. For example, a 128 MiB heap yields 76 MiB.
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

    /** Sets the heap used by the address lists of filters. It is added to the amount given to {@link #reserveHeap}. */
    public void reserveForLists(long bytes) {
        listBytes = bytes;
    }

    /**
     * Sets the amount of heap reserved for the ban list. The amount is deducted from the heap limit for connections,
     * but at least half of that limit always remains.
     */
    public void reserveForBans(long bytes) {
        banBytes = bytes;
    }

    /**
     * Returns the lender for flow-control windows. It lends 4/5 of the buffer budget at most, so that full windows alone
     * never cause connections to be closed.
     */
    public synchronized WindowLender lender() {
        if (lender == null) {
            lender = new WindowLender(bufferBytes / 5 * 4, TightAllocator::unpooledBytes);
        }
        return lender;
    }

    /** Returns the lender of the kernel memory by which {@link ReadAhead} lets receive buffers grow. */
    synchronized WindowLender readAheadLender() {
        if (readAheadLender == null) {
            long lendableBytes = kernelBytes / READ_AHEAD_DIVISOR;
            // Stuck data reduces the lendable memory only after it has filled the rest of the budget.
            readAheadLender = new WindowLender(lendableBytes, () -> used(Area.KERNEL) - (kernelBytes - lendableBytes));
        }
        return readAheadLender;
    }

    /** Returns the limit for all connections together. */
    public long limit(Area area) {
        // As in usableHeap, a third of the reserve belongs to the garbage collector.
        long free = heapBytes - Math.max(reservedHeapBytes + listBytes, HEAP_RESERVE_BYTES / 3 * 2);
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

    /** Returns the fraction of one area's limit that is in use. */
    public double utilization(Area area) {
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

    /**
     * Returns the area's memory limit divided by the number of event loops. A loop may exceed this share while other
     * loops use less.
     */
    public long share(Area area) {
        return limit(area) / loops;
    }

    /**
     * Returns a client's counter of concurrent requests, for use by {@code RequestPacer}. All event loops share the
     * counter, so it covers all of the client's connections. Clients are hashed to a fixed number of counters, so two
     * clients may get the same counter.
     *
     * @param client the {@linkplain ClientAddresses#clientKey client key}
     */
    AtomicInteger pacedRequests(long client) {
        return pacedRequests[(int) (client * hashFactor >>> (Long.SIZE - COUNTER_BITS))];
    }

    /**
     * Returns whether a client is temporarily blocked for exceeding its hard memory limit. If so, its new requests and
     * sessions must be rejected. Must be called on the connection's event loop.
     *
     * <p>An address is never blocked if many clients may share it, as with a local proxy.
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
     * Returns how much memory all paused transfers of one client may occupy together. Must be called on the
     * connection's event loop.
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

    /**
     * Records that connections or file descriptors are running out. To free some, downloads that have been paused for a
     * long time are then aborted; see {@link LongPauses}.
     */
    public void reportConnectionShortage(long nowNanos) {
        shortageEndNanos = nowNanos + SHORTAGE_NANOS;
    }

    boolean lacksConnections(long nowNanos) {
        return nowNanos - shortageEndNanos < 0;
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
