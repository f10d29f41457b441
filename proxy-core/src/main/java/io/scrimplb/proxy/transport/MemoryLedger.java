package io.scrimplb.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.WriteBufferWaterMark;
import io.scrimplb.proxy.transport.MemoryBudget.Area;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the connections of one event loop within the {@link MemoryBudget}. Runs on the loop's thread.
 *
 * <p>Whoever takes heap {@linkplain #charge charges} it; the allocator counts the buffers. The ledger {@linkplain #enforce makes room}
 * before the loop goes on to the next connection, read or HTTP/2 stream. So no burst gets further beyond the budget than by a fixed part.
 *
 * <p>An audit asks each {@link Sweepable} what it holds, and replaces the charges by that sum. So nobody has to give a charge back, and
 * none can leak. There is an audit at each sweep, and whenever the charges exceed the budget. It evicts in the {@link EvictionOrder}.
 *
 * <p>The kernel's memory cannot be charged. It is measured at each sweep, which also keeps each client within its {@linkplain ClientShares
 * share}. Between two sweeps, each {@link PausedTransfer} counts with an estimate.
 */
public final class MemoryLedger {
    /**
     * A step is this part of a loop's share. An audit frees a step more than it must, and a step is charged between two audits. That
     * spreads the cost of an audit over many connections.
     */
    private static final int STEPS = 16;

    /** Beyond the limit by this part of it, a loop no longer waits for those that hold more than their share. */
    private static final int OVERDRAFT_PART = 8;

    /** Progress is observed only above this part of the budget, because that takes memory itself. */
    private static final double OBSERVED_FROM = 0.5;

    /**
     * Above this part of the buffers' budget they are scarce. The loop then reads smaller pieces, and stops as soon as a client takes no more.
     * That costs processor time, but a further slow client holds less than a tenth.
     */
    private static final double SCARCE_FROM = 0.4;

    private static final WriteBufferWaterMark SCARCE_WATER_MARK = new WriteBufferWaterMark(512, 1024);

    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final Logger log = LoggerFactory.getLogger(MemoryLedger.class);

    private final Loop loop;
    private final MemoryBudget budget;
    private final EvictionOrder order = new EvictionOrder();
    private final ClientShares shares;
    private final ChannelHandler enforcer = new Enforcer();
    private final AtomicBoolean auditScheduled = new AtomicBoolean();

    private final PenalizedClients throttled = new PenalizedClients();

    /** See {@link #afterEvent}. */
    private final Queue<Runnable> postponed = new ArrayDeque<>(0);

    /** What this loop has added to the budget, by area. */
    private final long[] booked = new long[Area.values().length];

    /** Heap that was charged, and is not booked yet. Spares each request a write that all loops share. */
    private long chargedBytes;

    private long maxChargedBytes;
    private long passedBytes;
    private long maxPassedBytes;

    /** The allocator's count at which the next audit is due. */
    private long maxAllocatedBytes;

    private boolean scarce;
    private boolean auditing;
    private int audits;
    private long loggedNanos = System.nanoTime() - LOG_INTERVAL_NANOS;

    MemoryLedger(Loop loop, MemoryBudget budget) {
        this.loop = loop;
        this.budget = budget;
        this.shares = new ClientShares(loop);
        planNextAudit();
    }

    public MemoryBudget budget() {
        return budget;
    }

    /** Charges a new socket, and enforces the budget after each of its reads. Any thread, before the channel is registered. */
    public void watch(Channel socket) {
        socket.pipeline().addFirst(enforcer);
    }

    /**
     * Counts heap that a {@link Sweepable} takes. Closes nothing, so it may be called anywhere.
     *
     * @param bytes may be too high. Negative to give back what was charged, which spares audits
     */
    public void charge(long bytes) {
        chargedBytes += bytes;
    }

    /** Counts data that a native library may keep, which the allocator does not see. Enough of it makes an audit due. Closes nothing. */
    public void passedToLibrary(int bytes) {
        passedBytes += bytes;
    }

    /** Number of audits so far. Each one has cancelled the charges before it. */
    public int audits() {
        return audits;
    }

    /** Evicts connections if the budget is used up, perhaps the caller's. To be called only while no exchange is being processed. */
    public void enforce() {
        if (auditing) {
            return;
        }
        runPostponed();
        boolean due = TightAllocator.unpooledBytes() > maxAllocatedBytes || passedBytes > maxPassedBytes;
        if (chargedBytes > maxChargedBytes) {
            due |= book(Area.HEAP, chargedBytes) > budget.limit(Area.HEAP);
            chargedBytes = 0;
        }
        if (due) {
            audit(loop.tick());
            budget.auditOthers(this);
        }
    }

    /**
     * Runs an action as soon as connections can be closed safely: after the current read, or else at the end of the loop's turn. A task alone
     * would come too late, because one turn can read from hundreds of sockets.
     */
    void afterEvent(Runnable action) {
        postponed.add(action);
        loop.executor().execute(this::runPostponed);
    }

    private void runPostponed() {
        for (Runnable action = postponed.poll(); action != null; action = postponed.poll()) {
            action.run();
        }
    }

    /**
     * Whether a {@linkplain ClientAddresses#clientKey client} has just lost requests to the budget. It should not get much more for now, or
     * the loop would spend its time on requests that it then evicts.
     */
    public boolean isThrottled(long client) {
        return throttled.contains(client);
    }

    /** Any thread. */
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

    /** Whether no later audit has anything to undo. */
    boolean isAtRest() {
        return !scarce && throttled.isEmpty() && shares.isAtRest();
    }

    /** Whether many clients are slow, so that each further one should hold little. */
    boolean isScarce() {
        return scarce;
    }

    public ClientShares shares() {
        return shares;
    }

    /** Measures what the kernel holds, evicts connections of clients that exceed their share, and audits. */
    void sweep(long nowNanos) {
        shares.enforce(nowNanos);
        audit(nowNanos);
    }

    /** Counts what is held, and evicts if that is too much. */
    void audit(long nowNanos) {
        auditing = true;
        audits++;
        try {
            throttled.expire(nowNanos);
            count();
            adaptToScarcity();
            if (budget.utilization() > OBSERVED_FROM) {
                loop.forEachSweepable(holder -> order.observe(holder, nowNanos));
                evict(Area.KERNEL, nowNanos);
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
                    client.config().setWriteBufferWaterMark(now ? SCARCE_WATER_MARK : EventLoops.WATER_MARK);
                }
            });
        }
    }

    private long scarceBytes() {
        return (long) (SCARCE_FROM * budget.limit(Area.BUFFERS));
    }

    /** A holder has left the sweep. */
    void forget(Sweepable holder) {
        order.forget(holder);
    }

    private void planNextAudit() {
        chargedBytes = 0;
        maxChargedBytes = step(Area.HEAP);
        passedBytes = 0;
        maxPassedBytes = 4 * step(Area.BUFFERS);
        maxAllocatedBytes = Math.max(
                scarce ? budget.limit(Area.BUFFERS) : scarceBytes(),
                TightAllocator.unpooledBytes() + step(Area.BUFFERS));
    }

    private long step(Area area) {
        return budget.share(area) / STEPS;
    }

    private void count() {
        long[] held = new long[booked.length];
        loop.forEachSweepable(holder -> {
            held[Area.HEAP.ordinal()] += holder.heapBytes();
            held[Area.BUFFERS.ordinal()] += holder.heldBytes();
            held[Area.KERNEL.ordinal()] += holder.kernelBytes();
        });
        for (Area area : Area.values()) {
            book(area, held[area.ordinal()] - booked[area.ordinal()]);
        }
    }

    /** Returns what all loops use afterwards. */
    private long book(Area area, long bytes) {
        booked[area.ordinal()] += bytes;
        return budget.add(area, bytes);
    }

    private void evict(Area area, long nowNanos) {
        long excess = budget.used(area) - budget.limit(area);
        long own = booked[area.ordinal()];
        long owed = Math.min(excess, own - budget.share(area));
        if (excess > budget.limit(area) / OVERDRAFT_PART) {
            // The loop that holds most may get no processor at the moment.
            owed = Math.max(owed, Math.min(step(area), own - 4 * step(area)));
        }
        if (owed <= 0) {
            return;
        }
        for (Sweepable victim : order.choose(area, owed + step(area), nowNanos)) {
            // It may have ended with an earlier one.
            if (victim.sweepIndex() != Sweepable.NOT_SWEPT) {
                loop.guarded(victim, holder -> evict(holder, area, nowNanos));
            }
        }
        count();
    }

    private void evict(Sweepable holder, Area area, long nowNanos) {
        Channel channel = holder.clientChannel();
        if (holder.isBusy() && booked[area.ordinal()] > budget.share(area)) {
            throttled.add(ClientAddresses.clientKey(channel), nowNanos);
        }
        if (channel != null && mayLog(nowNanos)) {
            log.warn(
                    "the memory for connections is exhausted: closing connections of the clients that use"
                            + " the most, such as {}. If this traffic is normal, raise limits.memory",
                    ClientAddresses.of(channel).clientText());
        }
        close(holder);
    }

    /** Closes a connection because its client exceeds one of its own limits. To be called only while no exchange is being processed. */
    void evictBeyondShare(Sweepable holder, long nowNanos) {
        Channel channel = holder.clientChannel();
        if (channel == null || holder.sweepIndex() == Sweepable.NOT_SWEPT) {
            return;
        }
        throttled.add(ClientAddresses.clientKey(channel), nowNanos);
        if (mayLog(nowNanos)) {
            log.warn(
                    "{} has too many stalled transfers: closing some of its connections. If it is a proxy"
                            + " for many clients, add it to trusted-proxies",
                    ClientAddresses.of(channel).clientText());
        }
        discardOnClose(holder);
        loop.guarded(holder, this::close);
    }

    /** After an ordinary close, the kernel would keep the unsent data of the sockets. */
    private static void discardOnClose(Sweepable holder) {
        LingeringClose.discardOnClose(Objects.requireNonNull(holder.clientChannel()));
        holder.forEachEndpoint(LingeringClose::discardOnClose);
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
        KernelBacklog backlog = KernelBacklog.of(channel);
        if (backlog != null && backlog.stuckBytes() > 0) {
            discardOnClose(holder);
        }
        budget.countEviction();
        holder.evict();
        if (channel != null && !channel.isOpen()) {
            HeldInput.discard(channel);
        }
    }

    /** First in the pipeline of every socket. When an event has passed all handlers, any connection can be closed safely. */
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
            // A connect may succeed at once, inside the exchange that began it.
            if (ctx.channel().parent() != null) {
                enforce();
            }
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (message instanceof ByteBuf bytes && ctx.channel().parent() != null) {
                ReceiveWindow.limitUpload(ctx.channel(), bytes.readableBytes());
            }
            ctx.fireChannelRead(message);
            enforce();
        }

        /** Short pieces of a response are sent only now, so this is where their transfer may pause. */
        @Override
        public void channelReadComplete(ChannelHandlerContext ctx) {
            ctx.fireChannelReadComplete();
            runPostponed();
        }
    }
}
