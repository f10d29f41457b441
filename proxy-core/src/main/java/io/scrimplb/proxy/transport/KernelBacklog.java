package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.FileRegion;
import io.netty.util.AttributeKey;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Measures how much data is stuck in kernel buffers because of one client connection. This covers the client's socket
 * and the endpoint sockets that serve only this connection. Sockets that are unlikely to have queued data are skipped,
 * so idle connections cost no system calls.
 *
 * <p>Data that is flowing is not counted. It is bounded by the buffer sizes, and an attacker would have to spend
 * bandwidth to keep it flowing.
 *
 * <p>Times are {@link System#nanoTime()} values. Runs on the connection's event loop.
 */
final class KernelBacklog {
    /** A socket is "stuck" if it has not transferred a quarter of its queued data in this time. */
    private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** A socket is "stalled" if it has not transferred a quarter of its queued data since the last sweep. */
    private static final long STALLED_NANOS = TimeUnit.MILLISECONDS.toNanos(Loop.SWEEP_MILLIS);

    private static final int MOVED_PART = 4;

    /**
     * How many bytes a connection must transfer before its empty sockets are measured again. This saves system calls on
     * connections with little traffic.
     */
    private static final int UNMEASURED_BYTES = 8 * 1024;

    /**
     * Estimated number of bytes that pile up in an application's send buffer when a client stops reading a response.
     * The proxy cannot measure that buffer. It still counts it against the client's memory limit, because the buffer is
     * about ten times as large as the proxy's own and is often on the same machine.
     */
    static final int APPLICATION_BYTES = 600 * 1024;

    /**
     * Estimated number of bytes that pile up in an application's send buffer when a fast download stalls. The proxy
     * enlarges its {@link ReceiveWindow} for a fast download, which makes the application's buffer grow too. The value
     * is about three quarters of what {@code ss -m} typically shows on loopback.
     *
     * <p>This high estimate must not penalise a client for a brief network outage. It is therefore used only while the
     * client's socket is empty, which shows that the network is not the cause of the stall.
     */
    private static final int WIDE_APPLICATION_BYTES = 1400 * 1024;

    /**
     * The amount of unread data at which an endpoint socket counts as full. If the socket is full, more data is
     * probably waiting in the application's send buffer.
     */
    static final int FULL_QUEUE_BYTES = 32 * 1024;

    /**
     * A client that reads almost nothing for this long is considered to have stopped reading. "Almost nothing" means
     * less than {@link #READING_BYTES} per pending response. The period is long enough to cover a brief mobile network
     * outage.
     */
    private static final long STOPPED_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final int READING_BYTES = 2 * 1024;

    /**
     * A client that stalls before it has read this many bytes gets no grace period. It has probably never opened its
     * flow-control window, so it counts as not reading right away.
     */
    private static final int FIRST_BYTES = 1024;

    /**
     * A client with pending data is considered to be still reading if it receives this many bytes between two sweeps.
     */
    private static final int READ_PER_SWEEP_BYTES = 1024;

    /**
     * The longest grace period, in sweeps, that a client can earn by reading steadily. If the client then stalls, for
     * example in a brief network outage, its buffered responses are exempt from its hard memory limit for this long.
     */
    private static final long MAX_EXCUSED_SWEEPS = STOPPED_NANOS / STALLED_NANOS;

    private static final AttributeKey<KernelBacklog> OF_CLIENT = AttributeKey.valueOf(KernelBacklog.class, "client");
    private static final AttributeKey<StallTimer> OF_SOCKET = AttributeKey.valueOf(KernelBacklog.class, "socket");

    private final StallTimer reading = new StallTimer();

    /** Whether a socket had something in its queues at the last measurement. */
    private boolean queued;

    /** The connection's {@link Sweepable#progressMark} at the last measurement of all its sockets. */
    private long measuredMark;

    private long stuckBytes;
    private long stalledBytes;
    private int waitingResponses;

    /**
     * Estimated number of response bytes that have piled up in the applications' send buffers because the client has
     * not read them yet.
     */
    private long applicationBytes;

    private boolean stopped;

    /**
     * The connection's total of transferred bytes at the previous sweep, used to tell whether the client is still
     * reading. It is -1 if no data was waiting for the client.
     */
    private long transferredBytes = -1;

    /**
     * The number of sweeps for which this connection is still exempt from its client's hard memory limit. A client
     * earns this grace period by continuing to read; see {@link #observeReading}.
     */
    private long excusedSweeps;

    private KernelBacklog(long nowNanos) {
        reading.restart(nowNanos);
    }

    /** Returns the backlog attached to a client channel, or null if the connection has never needed measuring. */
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

    /** Forces a measurement at the next sweep, even if the connection shows no progress. */
    static void measureSoon(Channel client, long nowNanos) {
        create(client, nowNanos).queued = true;
    }

    /** Whether the socket had queued data at its last measurement. */
    static boolean wasQueued(Channel socket) {
        return socket.hasAttr(OF_SOCKET) && socket.attr(OF_SOCKET).get() != null;
    }

    /**
     * Measures the sockets of a client connection. Returns null if the connection has had so little activity that no
     * data can be queued.
     */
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
        stalledBytes = 0;
        waitingResponses = 0;
        applicationBytes = 0;
        if (all || isHeldUp(client)) {
            KernelSocket.Queues queues = KernelSocket.queues(client);
            if (add(client, queues, nowNanos)) {
                stalledBytes += queues.sendBytes() + pipedBytes(client);
            }
        }
        // Measure how long the client has made no real progress, which means reading at least readingStep bytes. A
        // client that had nothing to read always counts as making progress.
        long stillNanos = reading.still(mark, readingStep, nowNanos);
        boolean connectionStalls = stillNanos >= STALLED_NANOS;
        boolean lineIsFree = KernelSocket.isAvailable(client) && !wasQueued(client);
        holder.forEachEndpoint(endpoint -> {
            if (all || isHeldUp(endpoint)) {
                addEndpoint(endpoint, connectionStalls, lineIsFree, nowNanos);
            }
        });
        stopped = mark < FIRST_BYTES || stillNanos >= STOPPED_NANOS;
        observeReading(client, mark);
    }

    /**
     * Exempts this connection from the client's hard memory limit for a while if the client is still reading. On a slow
     * link, responses pile up even though the client reads as fast as it can.
     *
     * <p>The exemption normally lasts until the next sweep. A client with several pending responses gradually earns a
     * longer one, because a brief network outage would stall them all at once.
     */
    private void observeReading(Channel client, long mark) {
        boolean measurable = KernelSocket.isAvailable(client);
        if (measurable ? !wasQueued(client) : waitingResponses == 0) {
            transferredBytes = -1;
            excusedSweeps = 0;
            return;
        }
        // Prefer the kernel's byte count to the connection's own progress counter. That counter changes only on socket
        // writes, which can be seconds apart on a slow link.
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

    /**
     * Adds the data queued on one endpoint connection to the totals.
     *
     * @param connectionStalls whether the client's connection is stalled. An endpoint connection that cannot be
     *     measured, such as a tunnel stream, is assumed to be in the same state
     * @param lineIsFree whether the client's socket is empty, which rules out the network as the cause of a stall
     */
    private void addEndpoint(Channel endpoint, boolean connectionStalls, boolean lineIsFree, long nowNanos) {
        KernelSocket.Queues queues = KernelSocket.queues(endpoint);
        boolean measurable = KernelSocket.isAvailable(endpoint);
        boolean stalled = measurable ? add(endpoint, queues, nowNanos) : connectionStalls;
        long behind = 0;
        boolean mayHaveMore = endpoint instanceof UnreadInput.Source tunnel
                ? tunnel.mayBlockSender()
                : !measurable || queues.receiveBytes() >= FULL_QUEUE_BYTES;
        if (!endpoint.config().isAutoRead() && mayHaveMore) {
            long unsent = Math.max(0, ReceiveWindow.expectedBytes(endpoint) - queues.receiveBytes());
            boolean countsAsWide = lineIsFree && ReceiveWindow.isWide(endpoint);
            behind = Math.min(unsent, countsAsWide ? WIDE_APPLICATION_BYTES : APPLICATION_BYTES);
            waitingResponses++;
            applicationBytes += Math.min(unsent, APPLICATION_BYTES);
        }
        if (stalled) {
            stalledBytes += queues.receiveBytes() + behind;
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

    /**
     * Returns how many bytes are in the kernel pipe, waiting to be written to the socket. See {@link SplicedDirection}.
     */
    private static long pipedBytes(Channel socket) {
        ChannelOutboundBuffer waiting = socket.unsafe().outboundBuffer();
        return waiting != null && waiting.current() instanceof FileRegion pipe ? pipe.count() - pipe.transferred() : 0;
    }

    /** Returns the kernel memory, in bytes, of the sockets whose queued data has hardly moved for two seconds. */
    long stuckBytes() {
        return stuckBytes;
    }

    /**
     * Returns the bytes that count against the client's normal memory limit. These are the bytes in sockets whose data
     * has been stuck for a while. If the client has stopped reading, the estimated contents of the applications' send
     * buffers are added.
     */
    long shareBytes() {
        return stuckBytes + (stopped ? applicationBytes : 0);
    }

    /**
     * Returns a conservative estimate of how many response bytes are buffered for the client. Unlike {@link
     * #ceilingBytes()}, this includes responses that are still moving.
     */
    long waitingBytes() {
        return Math.max(stalledBytes, applicationBytes);
    }

    /**
     * Returns the bytes that count against the client's hard memory limit. These are the bytes of stalled responses, in
     * both the proxy's and the applications' sockets. Stalled uploads are excluded, because they are the application's
     * fault.
     *
     * <p>The result is 0 while the client keeps reading, because its responses are then merely waiting their turn on a
     * slow link.
     */
    long ceilingBytes() {
        return excusedSweeps > 0 ? 0 : stalledBytes;
    }
}
