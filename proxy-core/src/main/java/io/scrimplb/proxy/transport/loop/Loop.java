package io.scrimplb.proxy.transport.loop;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoop;
import io.netty.handler.ssl.SslHandler;
import io.scrimplb.proxy.transport.socket.KernelPipes;
import io.scrimplb.proxy.transport.socket.UnreadInput;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An event loop and its resources. Most methods must be called on the loop's thread. The exceptions are the accessors,
 * the methods that count connections, and {@link #close}.
 */
public final class Loop {
    /** Interval between sweeps, which is also the maximum delay in detecting a timeout. */
    public static final long SWEEP_MILLIS = 250;

    /**
     * If the event loop runs over 50 ms late, the process was probably paused, for example by garbage collection.
     * Responses may have arrived meanwhile, so we read them before checking for timeouts.
     */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /**
     * Maximum number of socket polls before a timeout check. This stops an overloaded loop from postponing the check
     * forever.
     */
    private static final int MAX_POLLS = 4;

    /**
     * Minimum interval between log messages about exceptions in the periodic check of connections. Without this limit,
     * one fault could be logged for thousands of connections.
     */
    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final Logger log = LoggerFactory.getLogger(Loop.class);

    private final int index;
    private final EventLoop executor;
    private final LongSupplier clock;
    private final ReceiveBuffer receiving = new ReceiveBuffer();
    private final SendBuffer sending;
    private final SendBuffer encrypting;
    private final MemoryLedger memory;
    private final KernelPipes pipes;
    private @Nullable DatagramIo datagrams;
    private @Nullable UnreadInput unreadInput;
    private Sweepable[] swept = new Sweepable[64];
    private int sweptCount;

    /** Whether the next periodic check is scheduled. The timer stops while there is nothing to check. */
    private boolean sweeping;

    private long nowNanos;
    private long failureLoggedNanos;

    private final AtomicInteger connections = new AtomicInteger();

    /**
     * @param pipes shared by all loops of the proxy
     * @param budget shared by all loops of the proxy
     * @param clock a time source such as {@link System#nanoTime()}
     */
    public Loop(int index, EventLoop executor, KernelPipes pipes, MemoryBudget budget, LongSupplier clock) {
        this.index = index;
        this.executor = executor;
        this.clock = clock;
        this.nowNanos = clock.getAsLong();
        this.failureLoggedNanos = nowNanos - LOG_INTERVAL_NANOS;
        this.pipes = pipes;
        this.memory = new MemoryLedger(this, budget);
        this.sending = new SendBuffer(true);
        this.encrypting = new SendBuffer(false);
    }

    public void start() {
        memory.budget().register(memory);
    }

    private void planSweep() {
        var unused = executor.schedule(() -> sweepAfterPoll(MAX_POLLS), SWEEP_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Releases the buffers after the thread has ended. */
    public void close() {
        receiving.close();
        sending.close();
        encrypting.close();
        if (datagrams != null) {
            datagrams.close();
        }
    }

    /** Returns the loop's datagram reader, whose buffer is allocated on first use. */
    public DatagramIo datagrams() {
        if (datagrams == null) {
            datagrams = new DatagramIo();
        }
        return datagrams;
    }

    /** Returns the helper that checks connections for unread input before reuse. It is allocated on first use. */
    public UnreadInput unreadInput() {
        if (unreadInput == null) {
            unreadInput = new UnreadInput();
        }
        return unreadInput;
    }

    /** Makes a channel use the loop's shared receive buffer. Must be called before the channel's first read. */
    public void share(Channel channel) {
        channel.config().setRecvByteBufAllocator(receiving);
    }

    /** See {@link ReceiveBuffer#readSmallPieces}. */
    void readSmallPieces(boolean small) {
        receiving.readSmallPieces(small);
    }

    /** Returns the shared send buffer for plaintext channels. */
    public SendBuffer sending() {
        return sending;
    }

    /**
     * Returns the shared send buffer that suits a channel, depending on whether it uses TLS. If the channel needs a TLS
     * handler, add that handler before calling this method.
     */
    public SendBuffer sendingTo(Channel channel) {
        return channel.pipeline().get(SslHandler.class) == null ? sending : encrypting;
    }

    /** The send buffer for channels with TLS. */
    public SendBuffer encrypting() {
        return encrypting;
    }

    /** Refreshes the cached time that {@link #now} returns. Called at the start of each event. */
    public long tick() {
        nowNanos = nanoTime();
        return nowNanos;
    }

    /** Reads the clock, bypassing the cache. May be called from any thread. */
    public long nanoTime() {
        return clock.getAsLong();
    }

    /**
     * Returns a cached {@link #nanoTime} value. The cache is refreshed at the start of an event and at every
     * periodic check. Without it, clock reads would cost more per request than parsing does.
     */
    public long now() {
        return sweeping ? nowNanos : nanoTime();
    }

    /** Returns this loop's zero-based index, which also selects its counters. */
    public int index() {
        return index;
    }

    public EventLoop executor() {
        return executor;
    }

    /**
     * Returns the number of client connections, including connections being handed to this loop. May be called from any
     * thread.
     */
    public int connections() {
        return connections.get();
    }

    public void connectionOpened() {
        connections.incrementAndGet();
    }

    public void connectionClosed() {
        connections.decrementAndGet();
    }

    /** The pipes of the proxy, shared by all loops. */
    public KernelPipes pipes() {
        return pipes;
    }

    /** An empty buffer for one read. All reads of the loop share its memory; see {@link ReceiveBuffer}. */
    public ByteBuf sharedReadBuffer() {
        return receiving.next();
    }

    /**
     * Prepares a buffer for being queued. If the buffer is shared or mostly empty, it is released and a compact copy is
     * returned. Otherwise, the same buffer is returned.
     */
    public ByteBuf unshared(ByteBuf bytes) {
        if (bytes.refCnt() == 1
                && bytes.unwrap() == null
                && TightAllocator.isTight(bytes.readableBytes(), bytes.capacity())) {
            return bytes;
        }
        try {
            return TightAllocator.INSTANCE.directBuffer(bytes.readableBytes()).writeBytes(bytes);
        } finally {
            bytes.release();
        }
    }

    /** Registers an object for this loop's periodic check of timeouts and memory (the "sweep"). */
    public void addToSweep(Sweepable sweepable) {
        if (!sweeping) {
            planSweep();
            sweeping = true;
            tick();
        }
        if (sweptCount == swept.length) {
            swept = Arrays.copyOf(swept, sweptCount * 2);
        }
        sweepable.sweepIndex(sweptCount);
        swept[sweptCount++] = sweepable;
    }

    /** Unregisters an object from the periodic check of timeouts and memory. Does nothing if it is not registered. */
    public void removeFromSweep(Sweepable sweepable) {
        int at = sweepable.sweepIndex();
        if (at < 0) {
            return;
        }
        Sweepable last = swept[--sweptCount];
        swept[at] = last;
        last.sweepIndex(at);
        swept[sweptCount] = null;
        sweepable.sweepIndex(Sweepable.NOT_SWEPT);
        memory.forget(sweepable);
    }

    /**
     * Calls {@code action} on every object that is registered for periodic checks. The action may unregister its
     * argument.
     */
    public void forEachSweepable(Consumer<Sweepable> action) {
        // Iterate backwards so that the action can safely remove its element. A removal moves the last element into the
        // gap, and that element has already been visited.
        for (int i = sweptCount - 1; i >= 0; i--) {
            if (i < sweptCount) {
                runGuarded(swept[i], action);
            }
        }
    }

    /** Calls {@code action} on an object and logs any exception. */
    void runGuarded(Sweepable sweepable, Consumer<Sweepable> action) {
        try {
            action.accept(sweepable);
        } catch (RuntimeException e) {
            // Report the failure and carry on, so that the remaining objects are still visited.
            reportUnexpectedFailure(e);
        }
    }

    /** Returns the ledger that keeps this loop's connections within the memory budget. */
    public MemoryLedger memory() {
        return memory;
    }

    /**
     * Calls {@code listener} on this loop's thread when a connection attempt finishes. Netty alone does not guarantee
     * that: if the socket cannot even be created, it calls listeners on another thread.
     */
    public void listen(ChannelFuture connecting, Consumer<ChannelFuture> listener) {
        connecting.addListener(done -> {
            if (executor.inEventLoop()) {
                listener.accept(connecting);
            } else {
                executor.execute(() -> listener.accept(connecting));
            }
        });
    }

    private void reportUnexpectedFailure(Throwable cause) {
        if (nowNanos - failureLoggedNanos >= LOG_INTERVAL_NANOS) {
            failureLoggedNanos = nowNanos;
            log.error("could not check the deadlines of a connection", cause);
        }
    }

    /**
     * Lets Netty read from the sockets and then checks for timeouts. Otherwise, a request could time out although its
     * response has already arrived.
     *
     * @param polls the maximum number of rounds of reading. Another round follows only if the previous one was slow
     */
    private void sweepAfterPoll(int polls) {
        long before = System.nanoTime();
        try {
            executor.schedule(
                    () -> {
                        if (polls > 1 && System.nanoTime() - before > PAUSE_NANOS) {
                            sweepAfterPoll(polls - 1);
                        } else {
                            sweep();
                        }
                    },
                    0,
                    TimeUnit.NANOSECONDS);
        } catch (Error e) {
            FailFastLoops.escalate(e);
        }
    }

    private void sweep() {
        try {
            long now = tick();
            forEachSweepable(sweepable -> sweepable.sweep(now));
            memory.audit(now);
        } catch (RuntimeException e) {
            reportUnexpectedFailure(e);
        } catch (Error e) {
            FailFastLoops.escalate(e);
        }
        sweeping = sweptCount > 0 || !memory.isAtRest();
        if (sweeping) {
            try {
                planSweep();
            } catch (Error e) {
                FailFastLoops.escalate(e);
            }
        }
    }
}
