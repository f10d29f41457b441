package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.scrimplb.proxy.transport.loop.FailFastLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import io.scrimplb.proxy.transport.loop.MemoryLedger;
import io.scrimplb.proxy.transport.loop.Sweepable;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import io.scrimplb.proxy.transport.socket.KernelPipes;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The event loops of a proxy, and the socket API that they use. */
public final class EventLoops implements AutoCloseable {

    /** A pause of the process counts as at most this much of a wait for a loop. */
    private static final long WAIT_STEP_MILLIS = 100;

    private static final long SHUTDOWN_MILLIS = 3_000;

    private static final Logger log = LoggerFactory.getLogger(EventLoops.class);

    private final SocketApi api;
    private final FailFastLoops group;
    private final List<Loop> loops;
    private final MemoryBudget memory;
    private final Dialer dialer;
    private final LongSupplier clock;

    public EventLoops(SocketApi api, int count, KernelPipes pipes) {
        this(api, count, pipes, System::nanoTime);
    }

    private EventLoops(SocketApi api, int count, KernelPipes pipes, LongSupplier clock) {
        ConnectFailures.initialize();
        this.api = api;
        this.clock = clock;
        this.group = new FailFastLoops(count, new DefaultThreadFactory("scrimp-loop", true), api.ioHandlers());
        this.dialer = new Dialer(api);
        this.memory = new MemoryBudget(count);
        List<Loop> created = new ArrayList<>(count);
        for (EventExecutor executor : group) {
            Loop loop = new Loop(created.size(), (EventLoop) executor, pipes, memory, clock);
            executor.execute(loop::start);
            created.add(loop);
        }
        this.loops = List.copyOf(created);
    }

    /** Applies the water marks and {@link TightAllocator} to a channel that was not created by {@link Dialer}. */
    public static void limitBuffers(Channel channel) {
        channel.config().setWriteBufferWaterMark(MemoryLedger.WATER_MARK).setAllocator(TightAllocator.INSTANCE);
    }

    /**
     * Starts event loops on the first socket API that works on this machine, and logs a warning if it had to fall back.
     *
     * @param inOrder the APIs in order of preference, ending with {@link SocketApi#NIO}, which always works
     * @param count the number of loops, at least 1
     */
    public static EventLoops start(List<SocketApi> inOrder, int count) {
        return start(inOrder, count, System::nanoTime);
    }

    /** Like {@link #start(List, int)}, with another clock than {@link System#nanoTime()}. */
    public static EventLoops start(List<SocketApi> inOrder, int count, LongSupplier clock) {
        StringBuilder excuses = new StringBuilder();
        for (SocketApi api : inOrder) {
            String missing = api.missing();
            if (missing == null) {
                try {
                    EventLoops started = new EventLoops(api, count, api.pipes(), clock);
                    if (!excuses.isEmpty()) {
                        log.warn("{}; {} is used instead", excuses, api);
                    }
                    log.info("using {} on {} event loops", api, count);
                    return started;
                } catch (IllegalStateException e) {
                    // The API is available but the loops could not be created, for example for lack of file
                    // descriptors.
                    missing = SocketApi.reason(e);
                }
            }
            excuses.append(excuses.isEmpty() ? "" : "; ").append(api).append(" cannot be used: ");
            excuses.append(missing);
        }
        throw new IllegalStateException(excuses.toString());
    }

    /** Starts one event loop and logs nothing. The socket API must work on this machine. */
    public static EventLoops single(SocketApi api) {
        return new EventLoops(api, 1, api.pipes());
    }

    public SocketApi api() {
        return api;
    }

    public List<Loop> loops() {
        return loops;
    }

    public MemoryBudget memory() {
        return memory;
    }

    public Dialer dialer() {
        return dialer;
    }

    /** Reads the clock of the loops. */
    public long nanoTime() {
        return clock.getAsLong();
    }

    /**
     * Waits for something that a loop does. A pause of the whole process, as of a virtual machine, does not use up the
     * limit, because the loop could not work in that time either.
     *
     * @return false if the time ran out
     */
    public static boolean await(Future<?> work, long limitMillis) {
        for (long left = limitMillis; left > 0; left -= WAIT_STEP_MILLIS) {
            if (work.awaitUninterruptibly(WAIT_STEP_MILLIS)) {
                return true;
            }
        }
        return work.isDone();
    }

    /** Runs the action for every connection, on the connection's own loop. Does not wait. */
    public void forEachSweepable(Consumer<Sweepable> action) {
        for (Loop loop : loops) {
            loop.executor().execute(() -> loop.forEachSweepable(action));
        }
    }

    /** Runs the task on one of the loops, once every loop has finished what it is doing now. */
    public void runAfterEachLoop(Runnable task) {
        AtomicInteger left = new AtomicInteger(loops.size());
        for (Loop loop : loops) {
            loop.executor().execute(() -> {
                if (left.decrementAndGet() == 0) {
                    task.run();
                }
            });
        }
    }

    /** Stops the loops and closes their channels. */
    @Override
    public void close() {
        if (await(group.shutdownGracefully(0, 2, TimeUnit.SECONDS), SHUTDOWN_MILLIS)) {
            loops.forEach(Loop::close);
        }
    }
}
