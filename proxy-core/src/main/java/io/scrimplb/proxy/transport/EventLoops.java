package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The event loops of a proxy, and the socket API that they use. */
public final class EventLoops implements AutoCloseable {
    /**
     * A connection stops reading from the other side when the upper number of bytes waits to be written, and resumes at the
     * lower one. 64 and 128 KB are enough for a full window on a fast network. With less than 64 MB of direct memory they are
     * smaller, so that hundreds of slow readers do not use it up.
     */
    static final WriteBufferWaterMark WATER_MARK =
            new WriteBufferWaterMark(ReceiveBuffer.BYTES, 2 * ReceiveBuffer.BYTES);

    /**
     * The size of a {@linkplain ReceiveWindow wide} receive buffer (the kernel doubles it). After the peer has ended its
     * output, epoll delivers everything in this buffer even if nobody wants to read. So it limits what a slow client's
     * connection can hold. Half a megabyte is enough for 400 Mbit/s at 10 ms.
     */
    public static final int RECEIVE_BUFFER_BYTES = 256 * 1024;

    private static final Logger log = LoggerFactory.getLogger(EventLoops.class);

    private final SocketApi api;
    private final FailFastLoops group;
    private final List<Loop> loops;
    private final MemoryBudget memory;
    private final Dialer dialer;

    EventLoops(SocketApi api, int count, KernelPipes pipes) {
        this.api = api;
        this.group = new FailFastLoops(count, new DefaultThreadFactory("scrimp-loop", true), api.ioHandlers());
        this.dialer = new Dialer(api);
        this.memory = new MemoryBudget(count);
        List<Loop> created = new ArrayList<>(count);
        for (EventExecutor executor : group) {
            Loop loop = new Loop(created.size(), (EventLoop) executor, pipes, memory);
            executor.execute(loop::start);
            created.add(loop);
        }
        this.loops = List.copyOf(created);
    }

    /** Limits what may wait in a channel that {@link Dialer} has not made, and makes it use {@link TightAllocator}. */
    public static void limitBuffers(Channel channel) {
        channel.config().setWriteBufferWaterMark(WATER_MARK).setAllocator(TightAllocator.INSTANCE);
    }

    /**
     * Starts event loops on the first socket API that works on this machine. Logs a warning if that is not the first one.
     *
     * @param inOrder by preference; {@link SocketApi#NIO}, which always works, is last
     * @param count number of loops, at least 1
     */
    public static EventLoops start(List<SocketApi> inOrder, int count) {
        StringBuilder excuses = new StringBuilder();
        for (SocketApi api : inOrder) {
            String missing = api.missing();
            if (missing == null) {
                try {
                    EventLoops started = new EventLoops(api, count, api.pipes());
                    if (!excuses.isEmpty()) {
                        log.warn("{}; {} is used instead", excuses, api);
                    }
                    log.info("using {} on {} event loops", api, count);
                    return started;
                } catch (IllegalStateException e) {
                    // It is available, but the loops could not be created, for example for lack of file descriptors.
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

    /** The memory that connections may hold. */
    public MemoryBudget memory() {
        return memory;
    }

    /** Makes the connections to endpoints. */
    public Dialer dialer() {
        return dialer;
    }

    /** Stops the loops and closes their channels. */
    @Override
    public void close() {
        if (group.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly(3, TimeUnit.SECONDS)) {
            loops.forEach(Loop::close);
        }
    }
}
