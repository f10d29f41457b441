package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.FileRegion;
import io.netty.util.AttributeKey;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Measures how much of a client connection's data is stuck in kernel buffers. Both the client's socket and its
 * dedicated endpoint sockets are measured. To save system calls, sockets are skipped if they are probably empty.
 *
 * <p>Data that keeps moving is not counted, because it costs an attacker bandwidth and cannot exceed the buffer sizes.
 *
 * <p>Times are {@link System#nanoTime()} values. Runs on the connection's event loop.
 */
final class KernelBacklog {
    /** The time allowed for a socket to transfer a quarter of its queued data. A slower socket counts as "stuck". */
    private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * The time allowed for a socket to transfer a quarter of its queued data before it counts as "stalled". It equals
     * the interval between the event loop's periodic checks.
     */
    private static final long STALLED_NANOS = TimeUnit.MILLISECONDS.toNanos(Loop.SWEEP_MILLIS);

    private static final int MOVED_PART = 4;

    /**
     * The amount of data that a connection must transfer before its empty sockets are measured again. This threshold
     * saves system calls on quiet connections.
     */
    private static final int UNMEASURED_BYTES = 8 * 1024;

    /**
     * Estimated number of bytes that pile up in an application's send buffer when a client stops reading. The proxy
     * cannot measure the real amount.
     *
     * <p>These bytes count against the client's memory limit, because the application often runs on the proxy's
     * machine.
     */
    static final int APPLICATION_BYTES = 600 * 1024;

    /**
     * Estimated number of bytes in an application's send buffer when a fast download stalls, as measured with {@code ss
     * -m}. Fast downloads buffer more data because they get a wider {@link ReceiveWindow}.
     *
     * <p>The estimate is used only if the client's socket is empty. Otherwise, the stall may be the network's fault
     * rather than the client's.
     */
    private static final int WIDE_APPLICATION_BYTES = 1400 * 1024;

    /**
     * The amount of unread data at which an endpoint socket counts as full. If the socket is full, more data is
     * probably waiting in the application's send buffer.
     */
    static final int FULL_QUEUE_BYTES = 32 * 1024;

    /**
     * How long a client may make no progress before it counts as stopped. The time allows for a brief mobile network
     * outage. To make progress, the client must read at least {@link #READING_BYTES} bytes per pending response.
     */
    private static final long STOPPED_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final int READING_BYTES = 2 * 1024;

    /**
     * Brief stalls are tolerated only after a client has read the first kilobyte. A client that has read less has
     * probably never opened its flow-control window.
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
     * The uploaded bytes that this process has not read yet, for example because its disk is slow. They are included in
     * {@link #stuckBytes}. The client is not at fault, so these bytes count only against the overall budget.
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
     * The connection's byte count at the previous periodic check, or -1 if no data was waiting for the client. A rising
     * count shows that the client is still reading.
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

    /** Forces a measurement at the next sweep, even if the connection shows no progress. */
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
     * <p>The exemption normally lasts until the next periodic check. A client with several pending responses gradually
     * earns a longer exemption, which lets it survive a brief network outage.
     */
    private void observeReading(Channel client, long mark) {
        boolean measurable = KernelSocket.isAvailable(client);
        if (measurable ? !wasQueued(client) : waitingResponses == 0) {
            transferredBytes = -1;
            excusedSweeps = 0;
            return;
        }
        // Prefer the kernel's byte count. The "mark" parameter is less precise because it changes only on writes, which
        // can be seconds apart on a slow link.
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
     * @param connectionStalls whether the client connection is stalled; used as a fallback if the endpoint connection
     *     cannot be measured
     * @param lineIsFree whether the client's socket is empty. If so, the network is not causing a stall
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

    /**
     * Returns the bytes of kernel memory used by stuck sockets. A socket is stuck after two seconds with little
     * progress.
     */
    long stuckBytes() {
        return stuckBytes;
    }

    /**
     * Returns the number of bytes that count against the client's normal memory limit. Data that is stuck in the
     * proxy's sockets counts, except for {@link #localUploadBytes}. Once the client stops reading, an estimate for the
     * applications' send buffers is added.
     */
    long shareBytes() {
        return stuckBytes - localUploadBytes + (stopped ? applicationBytes : 0);
    }

    /**
     * Returns a conservative estimate of how many response bytes are buffered for the client. Unlike {@link
     * #ceilingBytes()}, this includes responses that are still moving.
     */
    long waitingBytes() {
        return Math.max(stalledBytes, applicationBytes);
    }

    /**
     * Returns the size of the client's stalled responses, which counts against the client's hard memory limit. The size
     * includes data in the application's send buffers. Stalled uploads are excluded because they are not the client's
     * fault.
     *
     * <p>Returns 0 while the client keeps reading, so that a slow link is not penalized.
     */
    long ceilingBytes() {
        return excusedSweeps > 0 ? 0 : stalledBytes;
    }
}
