package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.FileRegion;
import io.netty.util.AttributeKey;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The data that is stuck in the kernel for one client connection: in its own socket, and in the sockets to endpoints that serve only this
 * connection. It is measured at each sweep, but only where something can be queued, so idle connections cost no system call.
 *
 * <p>Data that flows does not count, however much it is. The size of the buffers bounds it, and the client pays for it with bandwidth.
 * Times are {@link System#nanoTime()}. Runs on the connection's event loop.
 */
final class KernelBacklog {
    /** A socket is stuck if it has not moved a quarter of its queues in this time. */
    private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** It is stalled if it has not done so since the last sweep. */
    private static final long STALLED_NANOS = TimeUnit.MILLISECONDS.toNanos(Loop.SWEEP_MILLIS);

    private static final int MOVED_PART = 4;

    /** Sockets that were empty are measured again when the connection has moved this much. */
    private static final int UNMEASURED_BYTES = 8 * 1024;

    /**
     * What an application's own socket is assumed to hold while its response is not read. It cannot be measured, but it is ten times what the
     * proxy holds, and often on the same machine.
     */
    static final int APPLICATION_BYTES = 600 * 1024;

    /**
     * The estimate for a transfer whose {@link ReceiveWindow} is wide, because the kernel then enlarges the application's send buffer too.
     * Both estimates are about three quarters of what {@code ss -m} shows on loopback. This one applies only to the ceiling, so that the share
     * has room for ten paused downloads however fast they were.
     */
    private static final int WIDE_APPLICATION_BYTES = 1400 * 1024;

    /** With less in the proxy's receive queue, the application has nothing more to send. */
    static final int FULL_QUEUE_BYTES = 32 * 1024;

    /**
     * A connection has stopped reading if it has taken less than {@link #READING_BYTES} for each waiting response in this time. That is long
     * enough for a gap in a mobile network.
     */
    private static final long STOPPED_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final int READING_BYTES = 2 * 1024;

    /** A connection that has not even taken this much has never opened its window, and is not waited for. */
    private static final int FIRST_BYTES = 1024;

    /** A connection shows that it is reading if it takes this much between two sweeps while data waits for it. */
    private static final int READ_PER_SWEEP_BYTES = 1024;

    /** The longest gap, in sweeps, that a connection can earn by reading. After it, the connection has stopped reading anyway. */
    private static final long MAX_EXCUSED_SWEEPS = STOPPED_NANOS / STALLED_NANOS;

    private static final AttributeKey<KernelBacklog> OF_CLIENT = AttributeKey.valueOf(KernelBacklog.class, "client");
    private static final AttributeKey<StallTimer> OF_SOCKET = AttributeKey.valueOf(KernelBacklog.class, "socket");

    private final StallTimer reading = new StallTimer();

    /** Whether a socket had something in its queues at the last measurement. */
    private boolean queued;

    /** The connection's {@link Sweepable#progressMark} at the last measurement of all its sockets. */
    private long measuredMark;

    private long stuckBytes;
    private long ceilingBytes;
    private int waitingResponses;

    /** What the applications are assumed to hold of the waiting responses. */
    private long applicationBytes;

    private boolean stopped;

    /** What the connection had transferred at the last sweep, if data was waiting for its line then; otherwise -1. */
    private long transferredBytes = -1;

    /** For so many more sweeps the connection counts as reading; see {@link #observeReading}. */
    private long excusedSweeps;

    private KernelBacklog(long nowNanos) {
        reading.restart(nowNanos);
    }

    /** Returns null if the channel's sockets have never needed measuring. */
    static @Nullable KernelBacklog of(@Nullable Channel client) {
        return client != null && client.hasAttr(OF_CLIENT)
                ? client.attr(OF_CLIENT).get()
                : null;
    }

    private static KernelBacklog create(Channel client, long nowNanos) {
        KernelBacklog backlog = of(client);
        if (backlog == null) {
            backlog = new KernelBacklog(nowNanos);
            client.attr(OF_CLIENT).set(backlog);
        }
        return backlog;
    }

    /** Has a connection measured at the next sweep, even if it shows no progress. */
    static void measureSoon(Channel client, long nowNanos) {
        create(client, nowNanos).queued = true;
    }

    /** Whether the socket had queued data at its last measurement. */
    static boolean wasQueued(Channel socket) {
        return socket.hasAttr(OF_SOCKET) && socket.attr(OF_SOCKET).get() != null;
    }

    /** Measures the sockets of a holder. Returns null if they cannot hold anything. */
    static @Nullable KernelBacklog measure(Sweepable holder, long nowNanos) {
        Channel client = holder.clientChannel();
        if (client == null) {
            return null;
        }
        long mark = holder.progressMark();
        if (of(client) == null && mark < UNMEASURED_BYTES && !holder.isBusy()) {
            return null;
        }
        KernelBacklog backlog = create(client, nowNanos);
        backlog.update(holder, client, mark, nowNanos);
        return backlog;
    }

    private void update(Sweepable holder, Channel client, long mark, long nowNanos) {
        boolean all = queued || Math.abs(mark - measuredMark) >= UNMEASURED_BYTES;
        if (all) {
            measuredMark = mark;
        }
        long readingStep = (long) waitingResponses * READING_BYTES;
        queued = false;
        stuckBytes = 0;
        ceilingBytes = 0;
        waitingResponses = 0;
        applicationBytes = 0;
        if (all || isHeldUp(client)) {
            KernelSocket.Queues queues = KernelSocket.queues(client);
            if (add(client, queues, nowNanos)) {
                ceilingBytes += queues.sendBytes() + pipedBytes(client);
            }
        }
        // Without waiting responses the step is 0, which restarts the timer.
        long stillNanos = reading.still(mark, readingStep, nowNanos);
        boolean connectionStalls = stillNanos >= STALLED_NANOS;
        holder.forEachEndpoint(endpoint -> {
            if (all || isHeldUp(endpoint)) {
                addEndpoint(endpoint, connectionStalls, nowNanos);
            }
        });
        stopped = mark < FIRST_BYTES || stillNanos >= STOPPED_NANOS;
        observeReading(client, mark);
    }

    /**
     * Tells a slow line from a client that holds its responses back. On a slow line, data always waits in the client's socket, and some of it
     * is delivered between two sweeps. Each such sweep excuses the next one too if several responses share the line, because a gap in the
     * network stalls them all at once.
     */
    private void observeReading(Channel client, long mark) {
        boolean measurable = KernelSocket.isAvailable(client);
        if (measurable ? !wasQueued(client) : waitingResponses == 0) {
            transferredBytes = -1;
            excusedSweeps = 0;
            return;
        }
        // The mark follows the writes to the socket, which can be seconds apart on a slow line.
        long transferred = measurable ? KernelSocket.transferredBytes(client) : mark;
        excusedSweeps = Math.max(0, excusedSweeps - 1);
        if (transferredBytes >= 0 && transferred - transferredBytes >= READ_PER_SWEEP_BYTES) {
            excusedSweeps = Math.min(MAX_EXCUSED_SWEEPS, excusedSweeps + (waitingResponses > 1 ? 2 : 1));
        }
        transferredBytes = transferred;
    }

    private static boolean isHeldUp(Channel socket) {
        return !socket.config().isAutoRead() || !SendBuffer.isSent(socket);
    }

    /** @param connectionStalls decides for a channel that cannot be measured, such as a stream of a tunnel */
    private void addEndpoint(Channel endpoint, boolean connectionStalls, long nowNanos) {
        KernelSocket.Queues queues = KernelSocket.queues(endpoint);
        boolean measurable = KernelSocket.isAvailable(endpoint);
        boolean stalled = measurable ? add(endpoint, queues, nowNanos) : connectionStalls;
        long behind = 0;
        boolean mayHaveMore = endpoint instanceof UnreadInput.Source tunnel
                ? tunnel.mayBlockSender()
                : !measurable || queues.receiveBytes() >= FULL_QUEUE_BYTES;
        if (!endpoint.config().isAutoRead() && mayHaveMore) {
            long unsent = Math.max(0, ReceiveWindow.expectedBytes(endpoint) - queues.receiveBytes());
            behind = Math.min(unsent, ReceiveWindow.isWide(endpoint) ? WIDE_APPLICATION_BYTES : APPLICATION_BYTES);
            waitingResponses++;
            applicationBytes += Math.min(unsent, APPLICATION_BYTES);
        }
        if (stalled) {
            ceilingBytes += queues.receiveBytes() + behind;
        }
    }

    /** Counts the queues of one socket, and returns whether it is stalled. */
    private boolean add(Channel socket, KernelSocket.Queues queues, long nowNanos) {
        long bytes = (long) queues.receiveBytes() + queues.sendBytes() + pipedBytes(socket);
        if (bytes == 0) {
            if (wasQueued(socket)) {
                socket.attr(OF_SOCKET).set(null);
            }
            return false;
        }
        queued = true;
        StallTimer timer = socket.attr(OF_SOCKET).get();
        if (timer == null) {
            timer = new StallTimer();
            timer.restart(nowNanos);
            socket.attr(OF_SOCKET).set(timer);
        }
        long stillNanos = timer.still(KernelSocket.transferredBytes(socket), bytes / MOVED_PART, nowNanos);
        if (stillNanos >= STUCK_NANOS) {
            stuckBytes += bytes;
        }
        return stillNanos >= STALLED_NANOS;
    }

    /** Bytes that wait for the socket in the pipe of a {@link SplicedDirection}. */
    private static long pipedBytes(Channel socket) {
        ChannelOutboundBuffer waiting = socket.unsafe().outboundBuffer();
        return waiting != null && waiting.current() instanceof FileRegion pipe ? pipe.count() - pipe.transferred() : 0;
    }

    /** Bytes of kernel memory in the sockets that are stuck. */
    long stuckBytes() {
        return stuckBytes;
    }

    /** Bytes that count for the client's share: what is stuck and, if the connection has stopped reading, what the applications hold. */
    long shareBytes() {
        return stuckBytes + (stopped ? applicationBytes : 0);
    }

    /**
     * Bytes that count for the client's ceiling: its responses in the stalled sockets, and in the applications behind them. Uploads are left
     * out, because a short pause of the application is not the client's fault. Nothing counts while the connection is reading, because its
     * responses then only wait for their turn.
     */
    long ceilingBytes() {
        return excusedSweeps > 0 ? 0 : ceilingBytes;
    }
}
