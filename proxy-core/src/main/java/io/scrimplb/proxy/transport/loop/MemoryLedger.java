package io.scrimplb.proxy.transport.loop;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.util.AttributeKey;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import io.scrimplb.proxy.transport.socket.KernelSocket;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one event loop's connections within the {@link MemoryBudget}. Confined to that loop.
 *
 * <p>Buffers are counted automatically, and callers report other allocations with {@link #charge}. The running total
 * overestimates usage over time, so we regularly measure all connections. This is called an audit. If the measured
 * usage is over budget, we close connections; see {@link EvictionOrder}. Before that happens, we lower the water marks of
 * client sockets. We also limit the receive buffer of every socket that uploads.
 *
 * <p>No client has a limit of its own. Until an area of the budget is exhausted, one client may use all of it.
 */
public final class MemoryLedger {
    /**
     * The backpressure thresholds for write buffers. The proxy stops reading from the sender at the high mark, and
     * resumes at the low mark.
     *
     * <p>The marks are normally 64 and 128 KB, enough for a fast network. They are lower if the JVM has less than 64 MB
     * of direct memory, which slow readers could otherwise exhaust.
     */
    public static final WriteBufferWaterMark WATER_MARK =
            new WriteBufferWaterMark(ReceiveBuffer.BYTES, 2 * ReceiveBuffer.BYTES);

    /**
     * A step is 1/16 of this loop's share of an area. Usage may grow by a step between two checks. When closing
     * connections, we free an extra step, so that the next connection does not trigger another expensive audit.
     */
    private static final int STEPS_PER_SHARE = 16;

    /** A library sends most bytes at once, so several steps of them may pass between two audits. */
    private static final int LIBRARY_STEPS = 4;

    /** A loop that holds no more than this many steps never frees memory for the other loops. */
    private static final int EXEMPT_STEPS = 4;

    /**
     * Once the process is 1/8 over its memory budget, every event loop may close connections. Until then, only the
     * loops that exceed their own share have to free memory.
     */
    private static final int OVERDRAFT_PART = 8;

    /**
     * Memory utilization at which the loop starts tracking stalled connections. Stalled connections are closed first
     * when memory runs out. Tracking costs memory, so it stays off below this threshold.
     */
    private static final double OBSERVED_FROM = 0.5;

    /**
     * Buffer utilization at which the event loop starts saving memory. The loop then reads smaller chunks, and pauses
     * reading as soon as a client falls behind. This costs CPU time, but cuts the memory per slow client by over 90%.
     */
    private static final double SCARCE_FROM = 0.4;

    private static final WriteBufferWaterMark SCARCE_WATER_MARK = new WriteBufferWaterMark(512, 1024);

    /** A read of this size indicates that a client has started an upload. */
    private static final int UPLOAD_READ_BYTES = 16 * 1024;

    private static final AttributeKey<Boolean> HAS_UPLOADED = AttributeKey.valueOf(MemoryLedger.class, "uploaded");
    private static final AttributeKey<Boolean> HAS_STALLED = AttributeKey.valueOf(MemoryLedger.class, "stalled");

    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final Logger log = LoggerFactory.getLogger(MemoryLedger.class);

    private final Loop loop;
    private final MemoryBudget budget;
    private final EvictionOrder order = new EvictionOrder();
    private final ChannelHandler enforcer = new Enforcer();
    private final AtomicBoolean auditScheduled = new AtomicBoolean();

    private final PenalizedClients throttled;

    /** The memory use that this loop has reported to the shared budget, in bytes, indexed by {@code Area} ordinal. */
    private final long[] booked = new long[Area.values().length];

    /**
     * Heap bytes that this loop has counted but not yet reported to the shared budget. Reporting in batches avoids a
     * contended write per request.
     */
    private long chargedBytes;

    private long maxChargedBytes;

    /** The kernel's receive buffers of the sockets that have stalled since the last check. */
    private long newlyStalledBytes;

    /** The bytes {@linkplain #passedToLibrary passed to a library} since the last audit. */
    private long libraryBytes;

    private long maxLibraryBytes;

    /**
     * When the total size of the unpooled direct buffers exceeds this threshold, the loop rechecks its memory use
     * against the budget.
     */
    private long maxAllocatedBytes;

    private boolean scarce;
    private boolean auditing;
    private long loggedNanos = System.nanoTime() - LOG_INTERVAL_NANOS;

    MemoryLedger(Loop loop, MemoryBudget budget) {
        this.loop = loop;
        this.budget = budget;
        this.throttled = budget.throttled();
        planNextAudit();
    }

    public MemoryBudget budget() {
        return budget;
    }

    /**
     * Counts a new socket against the memory budget, and installs a handler that enforces the budget after each read.
     * May be called from any thread before the channel is registered.
     */
    public void watch(Channel socket) {
        socket.pipeline().addFirst(enforcer);
    }

    /**
     * Adds heap used by a {@link Sweepable} to the estimated memory use. This never closes a connection, so it is safe
     * to call anywhere.
     *
     * <p>When the estimate gets too high, an audit measures the real usage of all connections. Callers therefore need
     * not report freed memory, although doing so avoids needless audits.
     *
     * @param bytes the amount, which may be an overestimate; negative for freed memory
     */
    public void charge(long bytes) {
        chargedBytes += bytes;
    }

    /**
     * Counts bytes that a native library may be buffering outside our allocator. A large total triggers a memory audit
     * later. This call never closes a connection.
     */
    public void passedToLibrary(int bytes) {
        libraryBytes += bytes;
    }

    /**
     * Closes connections to free memory if the budget is exhausted. Do not call this in the middle of processing a
     * request, because it may close that request's connection.
     */
    public void enforce() {
        if (auditing) {
            return;
        }
        boolean due = TightAllocator.unpooledBytes() > maxAllocatedBytes || libraryBytes > maxLibraryBytes;
        if (chargedBytes > maxChargedBytes) {
            // Only an audit finds the readers of the bodies that the cache has evicted to make room.
            due |= book(Area.HEAP, chargedBytes) > budget.limit(Area.HEAP) - budget.pinnedBytes();
            chargedBytes = 0;
        }
        if (newlyStalledBytes > step(Area.SOCKETS)) {
            due |= book(Area.SOCKETS, newlyStalledBytes) > budget.limit(Area.SOCKETS);
            newlyStalledBytes = 0;
        }
        if (due) {
            audit(loop.tick());
            budget.auditOthers(this);
        }
    }

    /**
     * Returns whether a {@linkplain ClientAddresses#clientKey client} is throttled. A client is throttled for a while
     * after the proxy has aborted its requests to free memory.
     */
    public boolean isThrottled(long client) {
        return throttled.contains(client);
    }

    /**
     * Schedules a memory audit on this loop. The audit closes connections if the budget is exceeded. May be called from
     * any thread.
     */
    void auditSoon() {
        if (auditScheduled.compareAndSet(false, true)) {
            try {
                loop.executor().execute(() -> {
                    auditScheduled.set(false);
                    audit(loop.tick());
                });
            } catch (RejectedExecutionException e) {
                log.debug("an event loop has terminated and no longer holds any memory");
            }
        }
    }

    /**
     * Returns whether the periodic memory checks can be suspended. The checks are needed as long as memory is scarce or
     * any client is restricted.
     */
    boolean isAtRest() {
        return !scarce && throttled.isEmpty();
    }

    /** Returns whether buffer memory is scarce. If so, buffer as little data as possible for each new slow client. */
    public boolean isScarce() {
        return scarce;
    }

    /** Returns whether the buffers of the process exceed their budget right now, regardless of the last audit. */
    public boolean areBuffersFull() {
        return TightAllocator.unpooledBytes() > budget.limit(Area.BUFFERS);
    }

    /** Returns whether the buffers exceed their budget by more than they normally can between two audits. */
    public boolean areBuffersOverdrawn() {
        long limit = budget.limit(Area.BUFFERS);
        return TightAllocator.unpooledBytes() > limit + limit / OVERDRAFT_PART;
    }

    /** Recounts the memory in use, and evicts connections if it exceeds the budget. */
    void audit(long nowNanos) {
        auditing = true;
        try {
            throttled.expire(nowNanos);
            recount();
            adaptToScarcity();
            if (budget.utilization() > OBSERVED_FROM) {
                loop.forEachSweepable(holder -> order.observe(holder, nowNanos));
                evict(Area.SOCKETS, nowNanos);
                evict(Area.BUFFERS, nowNanos);
                evict(Area.HEAP, nowNanos);
            } else {
                order.clear();
            }
        } finally {
            auditing = false;
            planNextAudit();
        }
    }

    private void adaptToScarcity() {
        boolean now = budget.used(Area.BUFFERS) > scarceBytes();
        if (now != scarce) {
            scarce = now;
            loop.readSmallPieces(now);
            loop.forEachSweepable(holder -> {
                Channel client = holder.clientChannel();
                if (client != null) {
                    client.config().setWriteBufferWaterMark(now ? SCARCE_WATER_MARK : WATER_MARK);
                }
            });
        }
    }

    private long scarceBytes() {
        return (long) (SCARCE_FROM * budget.limit(Area.BUFFERS));
    }

    /** Stops tracking a connection, so that it is no longer a candidate for eviction. */
    void forget(Sweepable holder) {
        order.forget(holder);
    }

    private void planNextAudit() {
        chargedBytes = 0;
        maxChargedBytes = step(Area.HEAP);
        newlyStalledBytes = 0;
        libraryBytes = 0;
        maxLibraryBytes = LIBRARY_STEPS * step(Area.BUFFERS);
        maxAllocatedBytes = Math.max(
                scarce ? budget.limit(Area.BUFFERS) : scarceBytes(),
                TightAllocator.unpooledBytes() + step(Area.BUFFERS));
    }

    private long step(Area area) {
        return budget.share(area) / STEPS_PER_SHARE;
    }

    private void recount() {
        long[] held = new long[booked.length];
        loop.forEachSweepable(holder -> {
            held[Area.HEAP.ordinal()] += holder.heapBytes();
            held[Area.BUFFERS.ordinal()] += holder.heldBytes();
            held[Area.SOCKETS.ordinal()] += holder.stalledBytes();
        });
        for (Area area : Area.values()) {
            book(area, held[area.ordinal()] - booked[area.ordinal()]);
        }
    }

    /** Adds to the shared budget and returns the new total of all loops. */
    private long book(Area area, long bytes) {
        booked[area.ordinal()] += bytes;
        return budget.add(area, bytes);
    }

    /** Returns this loop's part of the excess in an area, or a number below 1 if it owes nothing. */
    private long bytesToFree(Area area) {
        long excess = budget.used(area) - budget.limit(area);
        long own = booked[area.ordinal()];
        long owed = Math.min(excess, own - budget.share(area));
        if (excess > budget.limit(area) / OVERDRAFT_PART) {
            // Total usage is far over the limit, perhaps because another event loop is too busy to free its memory.
            // Free some memory here, even if this loop is within budget.
            owed = Math.max(owed, Math.min(step(area), own - EXEMPT_STEPS * step(area)));
        }
        return owed;
    }

    private void evict(Area area, long nowNanos) {
        long owed = bytesToFree(area);
        if (owed <= 0) {
            return;
        }
        for (Sweepable victim : order.choose(area, owed + step(area), nowNanos)) {
            // Closing an earlier connection may already have closed this connection too.
            if (victim.sweepIndex() != Sweepable.NOT_SWEPT) {
                loop.runGuarded(victim, holder -> evict(holder, area, nowNanos));
            }
        }
        recount();
    }

    private void evict(Sweepable holder, Area area, long nowNanos) {
        Channel channel = holder.clientChannel();
        if (holder.isBusy()
                && booked[area.ordinal()] > budget.share(area)
                && holder.memoryOwner() instanceof Long client) {
            throttled.add(client, nowNanos);
        }
        if (channel != null && mayLog(nowNanos)) {
            log.warn(
                    "the memory for connections is exhausted: closing connections of the clients that use the"
                            + " most memory, such as {}. If this traffic is normal, raise limits.memory"
                            + " and any container memory limit",
                    order.largestOfSameOwner(holder).clientText());
        }
        close(holder);
    }

    private boolean mayLog(long nowNanos) {
        if (nowNanos - loggedNanos < LOG_INTERVAL_NANOS) {
            return false;
        }
        loggedNanos = nowNanos;
        return true;
    }

    private void close(Sweepable holder) {
        Channel channel = holder.clientChannel();
        budget.countEviction();
        holder.evict();
        if (channel != null && !channel.isOpen()) {
            HeldInput.discard(channel);
        }
    }

    /**
     * Enforces the memory budget after all other handlers have processed a socket event. At that point, any connection
     * can be closed safely.
     */
    @ChannelHandler.Sharable
    private final class Enforcer extends ChannelInboundHandlerAdapter {
        @Override
        public void handlerAdded(ChannelHandlerContext ctx) {
            charge(Footprint.SOCKET);
            if (scarce && ctx.channel().parent() != null) {
                ctx.channel().config().setWriteBufferWaterMark(SCARCE_WATER_MARK);
                KernelSocket.minimiseUnsent(ctx.channel());
            }
        }

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            ctx.fireChannelActive();
            // Check the memory budget only for new client connections. An upstream connection may open in the middle of
            // request handling, when closing connections to free memory is unsafe.
            if (ctx.channel().parent() != null) {
                enforce();
            }
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (message instanceof ByteBuf bytes && bytes.readableBytes() >= UPLOAD_READ_BYTES) {
                if (ctx.channel().parent() != null
                        && ctx.channel().attr(HAS_UPLOADED).setIfAbsent(true) == null) {
                    KernelSocket.limitReceiveBuffer(ctx.channel());
                }
                budget.bulkBuffers().received(ctx.channel(), bytes.readableBytes());
            }
            ctx.fireChannelRead(message);
            enforce();
        }

        /** Notices a burst of stalling transfers between two sweeps. A slow transfer stalls often, but counts once. */
        @Override
        public void channelReadComplete(ChannelHandlerContext ctx) {
            ctx.fireChannelReadComplete();
            if (!ctx.channel().config().isAutoRead()
                    && ctx.channel().attr(HAS_STALLED).setIfAbsent(true) == null) {
                newlyStalledBytes += KernelSocket.receiveBufferBytes(ctx.channel());
            }
        }
    }
}
