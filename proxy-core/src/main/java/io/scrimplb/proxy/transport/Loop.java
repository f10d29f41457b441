package io.scrimplb.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoop;
import io.netty.handler.ssl.SslHandler;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One event loop with its own resources. Methods must be called on its thread, except the accessors, the count of connections,
 * and {@link #close}.
 */
public final class Loop {
    /** Time between two sweeps. A missed deadline is noticed this late at most. */
    public static final long SWEEP_MILLIS = 250;

    /** A sweep may judge by a poll that is this old. A third of the shortest deadline, which is that of a connection. */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** A loop that is always slow must sweep too. */
    private static final int MAX_POLLS = 4;

    /** Time between two log lines about failed sweeps. One fault may affect thousands of connections. */
    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final Logger log = LoggerFactory.getLogger(Loop.class);

    private final int index;
    private final EventLoop executor;
    private final ReceiveBuffer receiving = new ReceiveBuffer();
    private final SendBuffer sending;
    private final SendBuffer encrypting;
    private final MemoryLedger memory;
    private final KernelPipes pipes;
    private @Nullable DatagramIo datagrams;
    private @Nullable UnreadInput unreadInput;
    private Sweepable[] swept = new Sweepable[64];
    private int sweptCount;

    /** Whether a sweep is planned. A loop with nothing to sweep has no timer. */
    private boolean sweeping;

    private long nowNanos = System.nanoTime();
    private long failureLoggedNanos = nowNanos - LOG_INTERVAL_NANOS;

    private final AtomicInteger connections = new AtomicInteger();

    /**
     * @param pipes shared by all loops of the proxy
     * @param budget shared by all loops of the proxy
     */
    Loop(int index, EventLoop executor, KernelPipes pipes, MemoryBudget budget) {
        this.index = index;
        this.executor = executor;
        this.pipes = pipes;
        this.memory = new MemoryLedger(this, budget);
        this.sending = new SendBuffer(true);
        this.encrypting = new SendBuffer(false);
    }

    void start() {
        memory.budget().register(memory);
    }

    private void planSweep() {
        var unused = executor.schedule(() -> sweepAfterPoll(MAX_POLLS), SWEEP_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Releases the buffers after the thread has ended. */
    void close() {
        receiving.close();
        sending.close();
        encrypting.close();
        if (datagrams != null) {
            datagrams.close();
        }
    }

    /** How the loop's UDP flows are read. Takes its memory at the first call. */
    public DatagramIo datagrams() {
        if (datagrams == null) {
            datagrams = new DatagramIo();
        }
        return datagrams;
    }

    /** Checks the loop's connections before they are reused. Takes its memory at the first call. */
    public UnreadInput unreadInput() {
        if (unreadInput == null) {
            unreadInput = new UnreadInput();
        }
        return unreadInput;
    }

    /** Lets a channel read into the loop's shared buffer. To be called before the first read. */
    public void share(Channel channel) {
        channel.config().setRecvByteBufAllocator(receiving);
    }

    /** See {@link ReceiveBuffer#readSmallPieces}. */
    void readSmallPieces(boolean small) {
        receiving.readSmallPieces(small);
    }

    /** The buffer for what the loop's channels send. */
    public SendBuffer sending() {
        return sending;
    }

    /** The send buffer for a channel. A TLS handler must have been added before the call. */
    public SendBuffer sendingTo(Channel channel) {
        return channel.pipeline().get(SslHandler.class) == null ? sending : encrypting;
    }

    /** The send buffer for channels with TLS. */
    public SendBuffer encrypting() {
        return encrypting;
    }

    /** Reads the clock. Called at the beginning of each event. Everything in that event uses {@link #now}. */
    public long tick() {
        nowNanos = System.nanoTime();
        return nowNanos;
    }

    /**
     * Time of {@link System#nanoTime()} when the current event began, or at worst that of the last sweep. Reading the clock for
     * every timestamp of a request would cost more than parsing the request.
     */
    public long now() {
        return sweeping ? nowNanos : System.nanoTime();
    }

    /** Index of this loop, from 0, and of its counters. */
    public int index() {
        return index;
    }

    public EventLoop executor() {
        return executor;
    }

    /** Number of client connections, including those that are being passed to this loop. Any thread. */
    public int connections() {
        return connections.get();
    }

    void connectionOpened() {
        connections.incrementAndGet();
    }

    void connectionClosed() {
        connections.decrementAndGet();
    }

    /** The pipes of the proxy, shared by all loops. */
    KernelPipes pipes() {
        return pipes;
    }

    /** An empty buffer for one read. All reads of the loop share its memory; see {@link ReceiveBuffer}. */
    ByteBuf sharedReadBuffer() {
        return receiving.next();
    }

    /**
     * Returns the same bytes in a buffer that may be kept, and that takes little more memory than they need. A TLS record with
     * one byte and much padding comes in a buffer of 16 KB. Takes ownership of {@code bytes}.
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

    /** Adds an object to the sweep. */
    public void addToSweep(Sweepable one) {
        if (!sweeping) {
            planSweep();
            sweeping = true;
            tick();
        }
        if (sweptCount == swept.length) {
            swept = Arrays.copyOf(swept, sweptCount * 2);
        }
        one.sweepIndex(sweptCount);
        swept[sweptCount++] = one;
    }

    /** Removes an object from the sweep. Does nothing if it is not there. */
    public void removeFromSweep(Sweepable one) {
        int at = one.sweepIndex();
        if (at < 0) {
            return;
        }
        Sweepable last = swept[--sweptCount];
        swept[at] = last;
        last.sweepIndex(at);
        swept[sweptCount] = null;
        one.sweepIndex(Sweepable.NOT_SWEPT);
        memory.forget(one);
    }

    /** Calls {@code action} for every object in the sweep. The action may remove that object. */
    public void forEachSweepable(Consumer<Sweepable> action) {
        // Backwards, because removing an object moves the last one into its place, and that one was already visited.
        for (int i = sweptCount - 1; i >= 0; i--) {
            if (i < sweptCount) {
                guarded(swept[i], action);
            }
        }
    }

    /** Calls {@code action} for an object of the sweep. */
    void guarded(Sweepable one, Consumer<Sweepable> action) {
        try {
            action.accept(one);
        } catch (RuntimeException e) {
            // The fault of one object must not end the sweep.
            unexpectedFailure(e);
        }
    }

    /** Keeps this loop's connections within the memory budget. */
    public MemoryLedger memory() {
        return memory;
    }

    /**
     * Adds a listener for a connection attempt that is always called on this loop. Netty reports it on another thread if not
     * even a socket could be created, for lack of file descriptors.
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

    private void unexpectedFailure(Throwable cause) {
        if (nowNanos - failureLoggedNanos >= LOG_INTERVAL_NANOS) {
            failureLoggedNanos = nowNanos;
            log.error("could not check the deadlines of a connection", cause);
        }
    }

    /**
     * After a pause of this thread, the sweep is overdue, and answers that came in time still wait in the kernel. The sweep would blame their
     * senders. Netty polls the sockets once before it runs a task that is scheduled now.
     *
     * @param polls how often to poll at most, if the thread pauses again meanwhile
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
            forEachSweepable(one -> one.sweep(now));
            memory.sweep(now);
        } catch (RuntimeException e) {
            unexpectedFailure(e);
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
