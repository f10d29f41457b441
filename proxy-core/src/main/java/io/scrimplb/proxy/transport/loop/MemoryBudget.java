package io.scrimplb.proxy.transport.loop;

import io.netty.util.internal.PlatformDependent;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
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
        /** The socket buffers that stalled transfers can fill; see {@link Sweepable#stalledBytes}. */
        SOCKETS
    }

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

    /**
     * How long {@code lacksConnections} stays true after a report that connections or file descriptors are running out.
     * This gives every event loop time to notice.
     */
    private static final long SHORTAGE_NANOS = 2_000_000_000L;

    /** A smaller total for sockets would hold under 640 stalled transfers, or six browsers that load a gallery. */
    private static final long AMPLE_SOCKET_BYTES = 80L << 20;

    private final long heapBytes;
    private final long bufferBytes;
    private final long socketBytes;
    private final AtomicLong[] used = {new AtomicLong(), new AtomicLong(), new AtomicLong()};
    private final AtomicLong pinnedBytes = new AtomicLong();
    private final LongAdder evicted = new LongAdder();
    private final List<MemoryLedger> ledgers = new CopyOnWriteArrayList<>();

    private final PenalizedClients throttled = new PenalizedClients();
    private final BulkBuffers bulkBuffers;
    private final int loops;
    private @Nullable WindowLender lender;
    private volatile long reservedHeapBytes;
    private volatile long listBytes;
    private volatile long banBytes;
    private volatile long cacheBytes;
    private volatile Runnable heapListener = () -> {};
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

    public MemoryBudget(int loops, long heapBytes, long bufferBytes, long socketBytes) {
        this.loops = loops;
        this.heapBytes = heapBytes;
        this.bufferBytes = bufferBytes;
        this.socketBytes = socketBytes;
        this.bulkBuffers = new BulkBuffers(needsSmallSockets() ? 0 : socketBytes);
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

    /** Sets the heap for the bodies that the cache is fetching. It is deducted from the limit for connections. */
    public void reserveForCache(long bytes) {
        cacheBytes = bytes;
    }

    /** Adds to the {@link #pinnedBytes}. */
    public void addPinned(long bytes) {
        pinnedBytes.addAndGet(bytes);
    }

    /** Returns the size of the cached bodies that clients are reading. Once evicted, they count as those clients' memory. */
    public long pinnedBytes() {
        return pinnedBytes.get();
    }

    /** Sets what runs on an event loop whenever that loop has reported its use of the heap. */
    public void onHeapChange(Runnable listener) {
        heapListener = listener;
    }

    /** Returns the heap that connections and the cache have together. */
    public long sharedHeapLimit() {
        // As in usableHeap, a third of the reserve belongs to the garbage collector.
        long free = heapBytes - Math.max(reservedHeapBytes + listBytes, HEAP_RESERVE_BYTES / 3 * 2);
        return free - Math.min(banBytes, free / 2);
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

    /** Returns whether the total for sockets is so small that near endpoints should get smaller receive buffers. */
    public boolean needsSmallSockets() {
        return socketBytes < AMPLE_SOCKET_BYTES;
    }

    public BulkBuffers bulkBuffers() {
        return bulkBuffers;
    }

    /** Returns the limit for all connections together. */
    public long limit(Area area) {
        return switch (area) {
            case HEAP -> sharedHeapLimit() - cacheBytes;
            case BUFFERS -> bufferBytes;
            case SOCKETS -> socketBytes;
        };
    }

    /**
     * Returns the memory held by all connections. The value is at most one {@linkplain Loop#SWEEP_MILLIS sweep} old.
     */
    public long used(Area area) {
        return used[area.ordinal()].get();
    }

    /** Returns the fraction of the fullest area that is in use, from 0 to about 1. */
    public double utilization() {
        return Math.max(processUtilization(), utilization(Area.SOCKETS));
    }

    /** Like {@link #utilization()}, but without the socket buffers, which are outside the process. */
    public double processUtilization() {
        return Math.max(utilization(Area.HEAP), utilization(Area.BUFFERS));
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

    /** Adjusts the usage of an area and returns the new total. */
    long add(Area area, long bytes) {
        long total = used[area.ordinal()].addAndGet(bytes);
        if (area == Area.HEAP) {
            heapListener.run();
        }
        return total;
    }

    /**
     * Records that connections or file descriptors have run out. To free some, downloads may then not pause
     * beyond the idle timeout.
     */
    public void reportConnectionShortage(long nowNanos) {
        shortageEndNanos = nowNanos + SHORTAGE_NANOS;
    }

    /** Returns whether a shortage of connections has just been reported. */
    public boolean lacksConnections(long nowNanos) {
        return nowNanos - shortageEndNanos < 0;
    }

    /** Returns the clients that any event loop has just evicted. */
    PenalizedClients throttled() {
        return throttled;
    }

    void countEviction() {
        evicted.increment();
    }

    void register(MemoryLedger ledger) {
        ledgers.add(ledger);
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
