package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.FileRegion;
import io.netty.util.AttributeKey;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Measures the data stuck in kernel buffers for one client connection, including the endpoint sockets that serve only
 * that connection. Each sweep measures only sockets that may have queued data, so idle connections cost no system
 * calls.
 *
 * <p>Data that is flowing is not counted, because it is bounded by the buffer sizes and costs the client bandwidth.
 * Times are {@link System#nanoTime()} values. Runs on the connection's event loop.
 */
final class KernelBacklog {
    /** A socket is "stuck" if it has not transferred a quarter of its queued data in this time. */
    private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** A socket is "stalled" if it has not transferred a quarter of its queued data since the last sweep. */
    private static final long STALLED_NANOS = TimeUnit.MILLISECONDS.toNanos(Loop.SWEEP_MILLIS);

    private static final int MOVED_PART = 4;

    /**
     * If a connection's sockets were empty at the last measurement, they are not measured again until the connection
     * has transferred this many bytes.
     */
    private static final int UNMEASURED_BYTES = 8 * 1024;

    /**
     * Estimated bytes that pile up in an application's send buffer while the proxy is not reading its response. The
     * proxy cannot measure that buffer, but still charges it to the client. It is about ten times the size of the
     * proxy's own buffers, and is often on the same machine.
     */
    static final int APPLICATION_BYTES = 600 * 1024;

    /**
     * Estimated bytes in an application's send buffer after the proxy has enlarged its {@link ReceiveWindow}, which
     * makes that buffer grow too. Like {@code APPLICATION_BYTES}, it is about three quarters of what {@code ss -m}
     * typically shows on loopback.
     *
     * <p>This higher estimate is used only while the client's socket is empty, which shows that the client itself is
     * holding the response back. Otherwise, a brief network outage could push a client with many downloads over its
     * memory limit.
     */
    private static final int WIDE_APPLICATION_BYTES = 1400 * 1024;

    /** If the proxy's receive queue holds less than this, the application is assumed to have nothing more to send. */
    static final int FULL_QUEUE_BYTES = 32 * 1024;

    /**
     * Within this period, a client must read at least {@link #READING_BYTES} for each waiting response. Otherwise, it
     * is considered to have stopped reading. The period is long enough to cover a brief mobile network outage.
     */
    private static final long STOPPED_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final int READING_BYTES = 2 * 1024;

    /**
     * A client must have read this many bytes before a pause in reading is tolerated. Below that, it is assumed never
     * to have opened its flow-control window, and immediately counts as not reading.
     */
    private static final int FIRST_BYTES = 1024;

    /**
     * A client with pending data is considered to be still reading if it receives this many bytes between two sweeps.
     */
    private static final int READ_PER_SWEEP_BYTES = 1024;

    /**
     * The grace period, in sweeps, for a client that stalls after reading steadily. During this period, its buffered
     * responses do not count against its hard memory limit. The period is as long as {@code STOPPED_NANOS}, after which
     * any client is considered to have stopped reading.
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

    /** Estimated bytes of the waiting responses that are held in the applications' sockets. */
    private long applicationBytes;

    private boolean stopped;

    /**
     * How many bytes the connection had transferred as of the last sweep, or -1 if that sweep found no data queued for
     * the client.
     */
    private long transferredBytes = -1;

    /**
     * The remaining grace period, in sweeps, that the client has earned by reading. While it lasts, this connection's
     * stalled responses do not count against the client's hard memory limit. See {@link #observeReading}.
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
        // Find how long the client has gone without reading another readingStep bytes. If no response was waiting, the
        // step is 0 and the timer restarts.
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
     * Grants a grace period to a client that is on a slow link but still reading. During that period, its stalled
     * responses do not count against its hard memory limit. A client qualifies if its socket has queued data and enough
     * was delivered since the last sweep.
     *
     * <p>The grace period normally lasts one sweep. If several responses are waiting, it builds up over successive
     * sweeps, because a brief network outage would stall them all at once.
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
     * @param connectionStalls whether the client's connection is stalled; used in place of the endpoint's state if that
     *     cannot be measured, as with a tunnel stream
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
     * Returns a low estimate of the buffered bytes of all responses that are waiting for the client, whether or not
     * they have stalled. It is at least {@link #ceilingBytes()}.
     */
    long waitingBytes() {
        return Math.max(stalledBytes, applicationBytes);
    }

    /**
     * Returns the bytes that count against the client's hard memory limit. These are the bytes of stalled responses, in
     * both the proxy's and the applications' sockets. Stalled uploads are excluded, because they are the application's
     * fault.
     *
     * <p>The result is 0 while the client is reading, because a stalled response is then only waiting behind other
     * responses.
     */
    long ceilingBytes() {
        return excusedSweeps > 0 ? 0 : stalledBytes;
    }
}
