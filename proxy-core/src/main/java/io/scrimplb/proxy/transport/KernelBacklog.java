package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.FileRegion;
import io.netty.util.AttributeKey;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Measures how much of a client connection's data is stuck in kernel buffers, so that a client cannot tie up memory for
 * free by not reading. Covers the client's socket and the endpoint sockets used by this client alone. To save system
 * calls, sockets are skipped if they are probably empty.
 *
 * <p>Data that keeps moving is not counted. Its amount is bounded by the buffer sizes, and an attacker would have to
 * spend bandwidth to keep it moving.
 *
 * <p>Times are {@link System#nanoTime()} values. Runs on the connection's event loop.
 */
final class KernelBacklog {
    /**
     * A socket is "stuck" if it has not transferred a quarter of its queued data within this time. Its data then counts
     * against the client's normal memory limit.
     */
    private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * A socket is "stalled" if it has not transferred a quarter of its queued data within this time, which is one
     * interval of the event loop's periodic check. This is a quicker test than {@code STUCK_NANOS}, and is used for the
     * client's hard memory limit.
     */
    private static final long STALLED_NANOS = TimeUnit.MILLISECONDS.toNanos(Loop.SWEEP_MILLIS);

    private static final int MOVED_PART = 4;

    /**
     * Measuring a socket's kernel queues costs system calls. If a connection's queues were empty last time, they are
     * not measured again until the connection has transferred this many more bytes.
     */
    private static final int UNMEASURED_BYTES = 8 * 1024;

    /**
     * Estimated number of bytes that pile up in an application's send buffer when a client stops reading. The proxy
     * cannot measure the real amount.
     *
     * <p>The application often runs on the proxy's machine, where its buffers compete for the same memory. The proxy
     * therefore counts these bytes against the client's memory limit.
     */
    static final int APPLICATION_BYTES = 600 * 1024;

    /**
     * Estimated number of bytes that pile up in an application's send buffer when a client stops reading a fast
     * download. The value was measured with {@code ss -m}. It exceeds {@code APPLICATION_BYTES} because fast downloads
     * get a wider {@link ReceiveWindow}.
     *
     * <p>If data is still queued in the socket to the client, a slow network may have caused the stall. The client is
     * then charged only the lower estimate.
     */
    private static final int WIDE_APPLICATION_BYTES = 1400 * 1024;

    /**
     * The amount of unread data at which an endpoint socket counts as full. If the socket is full, more data is
     * probably waiting in the application's send buffer.
     */
    static final int FULL_QUEUE_BYTES = 32 * 1024;

    /**
     * A client counts as having stopped reading if, in this time, it reads fewer than {@link #READING_BYTES} bytes for
     * each pending response. The time is long enough to ride out a brief mobile network outage.
     */
    private static final long STOPPED_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final int READING_BYTES = 2 * 1024;

    /**
     * A client normally counts as having stopped reading only after a stall of {@code STOPPED_NANOS}. If it has read
     * fewer than this many bytes in total, it counts as stopped at once, because it has probably never opened its
     * flow-control window.
     */
    private static final int FIRST_BYTES = 1024;

    /** Minimum number of bytes that a client must receive between two periodic checks to count as still reading. */
    private static final int READ_PER_SWEEP_BYTES = 1024;

    /**
     * The maximum grace period before the hard memory limit applies to a stalled client. It lets clients survive a
     * brief network outage. The unit is the event loop's sweep interval.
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

    /**
     * The part of {@link #stuckBytes} that is upload data which this process itself is slow to consume, for example
     * because of a slow disk. The client is not at fault, so these bytes count against the process's overall memory
     * budget but not against the client's limit.
     */
    private long localUploadBytes;

    private long stalledBytes;
    private int waitingResponses;

    /**
     * Estimated number of response bytes that have piled up in the applications' send buffers because the client has
     * not read them yet.
     */
    private long applicationBytes;

    private boolean stopped;

    /**
     * The total number of bytes that the connection had transferred at the previous periodic check, or -1 if the client
     * had nothing to read then. The next check compares against it to see whether the client is still reading.
     */
    private long transferredBytes = -1;

    /**
     * How much longer this connection is exempt from the client's hard memory limit, counted in periodic checks
     * (sweeps). The exemption is extended while the client keeps reading; see {@link #observeReading}.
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

    /**
     * Makes the next periodic check measure this connection's sockets. It would otherwise skip them if they were last
     * seen empty and little data has been transferred since.
     */
    static void measureSoon(Channel client, long nowNanos) {
        create(client, nowNanos).queued = true;
    }

    /** Whether the socket had queued data at its last measurement. */
    static boolean wasQueued(Channel socket) {
        return socket.hasAttr(OF_SOCKET) && socket.attr(OF_SOCKET).get() != null;
    }

    /**
     * Measures the data queued in a client connection's sockets. Returns null without measuring if the connection has
     * barely been used.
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
        localUploadBytes = 0;
        stalledBytes = 0;
        waitingResponses = 0;
        applicationBytes = 0;
        if (all || isHeldUp(client)) {
            KernelSocket.Queues queues = KernelSocket.queues(client);
            if (add(client, queues, nowNanos)) {
                stalledBytes += queues.sendBytes() + pipedBytes(client);
            }
            if (stuckBytes > 0 && holder.receivesUploadLocally()) {
                localUploadBytes = queues.receiveBytes();
            }
        }
        // Measure the time since the client last made progress. Progress means reading at least readingStep bytes, or
        // having nothing to read.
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
     * Exempts this connection from the hard memory limit while the client keeps reading, so that a slow link is not
     * penalized.
     *
     * <p>Each periodic check that sees progress grants an exemption for one interval. If several responses are pending,
     * and more data is therefore buffered, it grants two. The surplus accumulates up to a limit, and carries the client
     * through a brief network outage.
     */
    private void observeReading(Channel client, long mark) {
        boolean measurable = KernelSocket.isAvailable(client);
        if (measurable ? !wasQueued(client) : waitingResponses == 0) {
            transferredBytes = -1;
            excusedSweeps = 0;
            return;
        }
        // To detect whether the client is reading, use the kernel's count of transferred bytes if available. The
        // fallback, "mark", advances only when the proxy writes to the socket, which on a slow link may be seconds
        // apart.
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
     * Measures the data queued on one endpoint connection and adds it to this backlog.
     *
     * @param connectionStalls whether the client connection is stalled. If the endpoint connection cannot be measured,
     *     it is assumed to be in the same state
     * @param lineIsFree true if no data is queued in the socket to the client. A stall then cannot be due to a slow
     *     network, which would leave data waiting there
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

    /**
     * Returns whether a socket is stalled, meaning that its queued data has hardly moved for {@code STALLED_NANOS}. If
     * that has lasted for {@code STUCK_NANOS}, also adds the data to {@code stuckBytes}.
     */
    private boolean add(Channel socket, KernelSocket.Queues queues, long nowNanos) {
        KernelSocket.limitReceiveBuffer(socket, queues);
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

    /**
     * Returns the bytes of kernel memory used by stuck sockets. A socket is stuck after two seconds with little
     * progress.
     */
    long stuckBytes() {
        return stuckBytes;
    }

    /**
     * Returns how many bytes in kernel buffers count against the client's normal (as opposed to hard) memory limit.
     * These are the bytes stuck in the proxy's sockets, minus {@link #localUploadBytes}, for which the client is not to
     * blame. If the client has stopped reading, responses also pile up in the applications' send buffers, so an
     * estimate of those is added.
     */
    long shareBytes() {
        return stuckBytes - localUploadBytes + (stopped ? applicationBytes : 0);
    }

    /**
     * Estimates how many response bytes are buffered for the client, erring on the low side. Unlike {@link
     * #ceilingBytes()}, this counts them even while the client is still reading.
     */
    long waitingBytes() {
        return Math.max(stalledBytes, applicationBytes);
    }

    /**
     * Returns the number of bytes that count against the client's hard memory limit. This is 0 while the client keeps
     * reading, so that a slow link is not penalized. Otherwise it is the data buffered for the client's stalled
     * responses, including an estimate for the applications' send buffers. Uploads never count, because a stalled
     * upload is not the client's fault.
     */
    long ceilingBytes() {
        return excusedSweeps > 0 ? 0 : stalledBytes;
    }
}
