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
     * A socket is "stalled" if it needs longer than this to transfer a quarter of its queued data. Data in stalled
     * sockets can count toward the client's hard memory limit.
     */
    private static final long STALLED_NANOS = TimeUnit.MILLISECONDS.toNanos(Loop.SWEEP_MILLIS);

    private static final int MOVED_PART = 4;

    /**
     * To save system calls, a connection with empty kernel queues is not measured again for the next 8 KiB of traffic.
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
     * When a client stops reading a fast download, about 1.4 MB pile up in the application's send buffer. This estimate
     * was measured with {@code ss -m}.
     */
    private static final int WIDE_APPLICATION_BYTES = 1400 * 1024;

    /**
     * The amount of unread data at which an endpoint socket counts as full. If the socket is full, more data is
     * probably waiting in the application's send buffer.
     */
    static final int FULL_QUEUE_BYTES = 32 * 1024;

    /**
     * A client counts as stopped if it reads less than 2 KiB per pending response in five seconds. This allows for a
     * brief mobile network outage.
     */
    private static final long STOPPED_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final int READING_BYTES = 2 * 1024;

    /**
     * We normally wait five seconds before deciding that a client has stopped reading. A client that has not even read
     * its first kilobyte gets no such grace period.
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
     * The part of {@link #stuckBytes} that counts against the process's memory budget, but not against the client's
     * limit. It consists of uploads that we handle slowly ourselves, for example on a slow disk, and of data for which
     * {@link ReadAhead} has borrowed memory.
     */
    private long exemptBytes;

    private long stalledBytes;
    private int waitingResponses;

    /**
     * Estimated number of response bytes that have piled up in the applications' send buffers because the client has
     * not read them yet.
     */
    private long applicationBytes;

    private boolean stopped;

    /**
     * The connection's byte count at the previous check, used to tell whether the client is still reading. The value is
     * -1 if there was nothing to read.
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

    /** Forces the next periodic check to measure this connection's sockets, even if they were recently empty. */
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
        exemptBytes = 0;
        stalledBytes = 0;
        waitingResponses = 0;
        applicationBytes = 0;
        if (all || isHeldUp(client)) {
            KernelSocket.Queues queues = KernelSocket.queues(client);
            if (add(client, queues, nowNanos)) {
                stalledBytes += queues.sendBytes() + pipedBytes(client);
            }
            if (stuckBytes > 0 && holder.receivesUploadLocally()) {
                exemptBytes = queues.receiveBytes();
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
     * Checks whether the client is still reading. If so, the hard memory limit does not apply, so that users on slow
     * links are not disconnected.
     */
    private void observeReading(Channel client, long mark) {
        boolean measurable = KernelSocket.isAvailable(client);
        if (measurable ? !wasQueued(client) : waitingResponses == 0) {
            transferredBytes = -1;
            excusedSweeps = 0;
            return;
        }
        // Prefer the kernel's byte count to tell whether the client is reading. Our own count ("mark") can stand still
        // for seconds on a slow link.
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
     * Counts the bytes that are waiting in the kernel's buffers for one upstream connection.
     *
     * @param connectionStalls whether the client connection is stalled; used as a guess when the upstream socket cannot
     *     be inspected
     * @param lineIsFree whether the client connection's send queue is empty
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
            stalledBytes += queues.receiveBytes() - coveredByLoan(endpoint, queues) + behind;
        }
    }

    private static int coveredByLoan(Channel socket, KernelSocket.Queues queues) {
        return Math.min(queues.receiveBytes(), ReceiveWindow.borrowedBytes(socket));
    }

    /**
     * Returns whether a socket's queued data has stalled. After a two-second stall, the data is also added to {@code
     * stuckBytes}.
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
            exemptBytes += coveredByLoan(socket, queues);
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
     * Returns how many bytes of kernel socket buffers this client ties up, for example by not reading a download. The
     * result counts towards the client's soft memory limit.
     */
    long shareBytes() {
        return stuckBytes - exemptBytes + (stopped ? applicationBytes : 0);
    }

    /**
     * Estimates how many response bytes are buffered for the client, erring on the low side. Unlike {@link
     * #ceilingBytes()}, this counts them even while the client is still reading.
     */
    long waitingBytes() {
        return Math.max(stalledBytes, applicationBytes);
    }

    /**
     * Returns how many response bytes are stuck in buffers because the client has stopped reading, or 0 if it still
     * reads. The result counts towards the client's hard memory limit.
     */
    long ceilingBytes() {
        return excusedSweeps > 0 ? 0 : stalledBytes;
    }
}
