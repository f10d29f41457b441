package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Delays the requests of a client that is not reading its responses, or that starts very many requests at once. Each
 * unread response occupies up to a megabyte of socket buffers, and one packet can request a hundred responses.
 *
 * <p>New requests wait while {@link #SHARE} requests count against the client, across all its connections. A request
 * counts briefly after it starts, and again if its response turns out to be large. Long polls therefore soon stop
 * counting. A second limit, {@link #BURST}, caps how many requests start in quick succession.
 *
 * <p>An HTTP/2 or HTTP/3 connection has {@linkplain #of its own pacer}. There, a request also counts while the client
 * is not reading its response.
 *
 * <p>A client's HTTP/1.1 connections and TCP sessions on one event loop use a {@linkplain ClientShares#pacer shared
 * pacer}. There, unread responses do not keep counting, so that slow downloads do not hold up a new connection.
 *
 * <p>A client that reads many responses promptly, such as a load test, earns extra requests that are exempt from both
 * limits.
 *
 * <p>Memory limits are enforced by {@link ClientShares} and {@link PausedTransfer}. Pacing only keeps well-behaved
 * clients from reaching them, and gives the proxy time to detect abusive clients.
 *
 * <p>Confined to one event loop. Times are {@link System#nanoTime()} values.
 */
public final class RequestPacer {
    /**
     * The number of requests that may count against a client before its further requests have to wait. A request counts
     * while it is new, or while its response is large or blocked.
     *
     * <p>Several users may share an address. So that they cannot lock each other out, a connection that can accept data
     * may start one request even at the limit.
     */
    private static final int SHARE = 12;

    /**
     * The per-client request limit for a request that is not part of a burst. It is higher than {@code SHARE}, so that
     * clicking a link need not wait for all the images on the page.
     */
    private static final int SHARE_WITH_RESERVE = 16;

    /**
     * A raised per-client request limit that keeps a queued request from waiting forever behind stalled responses. It
     * applies when all responses have stalled but the client could accept data for the queued request.
     *
     * <p>The queue cannot get stuck at this limit either. This many stalled responses exceed the client's kernel memory
     * limit, so their connection is closed.
     */
    private static final int SHARE_AT_STANDSTILL = 24;

    /**
     * How long a request counts against its client's request limit after it starts, or after its blocked response
     * resumes.
     */
    private static final long MOMENT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /**
     * After this long without progress, a client's request limit rises to at least {@link #SHARE_WITH_RESERVE}. This
     * unblocks a client that waits for more response headers before it reads any body.
     *
     * <p>It is also how long a new request counts against the limit if the client cannot accept data.
     */
    private static final long STANDSTILL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * A response that delivers a body part of at least this size is treated as a large download. It counts against its
     * client's request limit, because it would fill kernel buffers if the client stopped reading.
     */
    private static final int BULK_BYTES = 8 * 1024;

    /**
     * How long a request counts against its client's request limit after a large body part has arrived from the
     * endpoint.
     */
    private static final long BULK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /**
     * A large response counts against the client's request limit only until the request reaches this age. A client that
     * has kept up for so long is probably reading a stream, such as a camera feed.
     */
    private static final long YOUNG_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Maximum number of unfinished requests started within {@link #BURST_NANOS}. The value is low enough that a client
     * stays below its hard memory limit even if all those responses stall.
     */
    private static final int BURST = 30;

    /**
     * The time window in which at most {@code BURST} unfinished requests may start. Most applications begin to respond
     * within this time.
     */
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * Number of responses that an HTTP/2 or HTTP/3 client must read promptly to raise its request limit by one. The
     * number is high, so that the small files of one page raise the limit only slightly.
     */
    private static final int RESPONSES_PER_REQUEST = 16;

    /**
     * Number of extra requests that an HTTP/1.1 or TCP client earns by reading one response promptly. Extra requests
     * are exempt from the client's request limit. A load test can therefore double its concurrency with each round of
     * responses.
     */
    private static final int STARTS_PER_RESPONSE = 2;

    /**
     * A client that reads responses promptly earns the right to start extra requests outside its request limit. It can
     * save up at most this many.
     */
    private static final int MAX_EARNED_STARTS = 16;

    private final Loop loop;
    private final AtomicInteger ofClient;

    /**
     * True if this pacer belongs to one HTTP/2 or HTTP/3 connection, false if it serves all HTTP/1.1 connections and
     * TCP sessions of a client.
     */
    private final boolean multiplexed;

    private final List<Ticket> counted = new ArrayList<>();
    private final ArrayDeque<Ticket> queue = new ArrayDeque<>(0);

    /** The requests that count for {@link #BURST}, the oldest first. */
    private final ArrayDeque<Ticket> recent = new ArrayDeque<>(0);

    /** Number of responses completed since a response was last blocked. It decays while no requests start. */
    private long promptResponses;

    /** See {@link #STARTS_PER_RESPONSE}. */
    private int earnedStarts;

    private long movedNanos;
    private boolean timerSet;

    RequestPacer(Loop loop, long client, boolean multiplexed) {
        this.loop = loop;
        this.ofClient = loop.memory().budget().pacedRequests(client);
        this.multiplexed = multiplexed;
    }

    /**
     * Creates the pacer for an HTTP/2 or HTTP/3 connection. Returns null if the peer carries many clients, such as a
     * trusted proxy.
     */
    public static @Nullable RequestPacer of(Loop loop, Channel connection) {
        return ClientAddresses.isShared(connection)
                ? null
                : new RequestPacer(loop, ClientAddresses.clientKey(connection), true);
    }

    /**
     * Returns whether this pacer can be discarded, because no request is queued, counts against the client's limit or
     * has just started. A request that has just started still needs the pacer if its response turns out to be large.
     */
    boolean isIdle(long nowNanos) {
        return queue.isEmpty() && counted.isEmpty() && nowNanos - movedNanos >= YOUNG_NANOS;
    }

    /**
     * Starts queued requests if possible, including when the client's other connections have freed capacity. Must be
     * called on every sweep.
     */
    public void sweep(long nowNanos) {
        if (recent.isEmpty()) {
            promptResponses /= 2;
        }
        startQueued(nowNanos);
    }

    private void startQueued(long nowNanos) {
        expire(nowNanos);
        while (!queue.isEmpty()) {
            Ticket next = queue.element();
            int atStandstill = next.takesData.getAsBoolean() ? SHARE_AT_STANDSTILL : SHARE_WITH_RESERVE;
            if (!tryStart(next, nowNanos - movedNanos > STANDSTILL_NANOS ? atStandstill : SHARE)) {
                setTimer();
                return;
            }
            queue.remove();
            next.queued = false;
            next.start.run();
        }
    }

    private boolean tryStart(Ticket ticket, int limit) {
        boolean takesData = ticket.takesData.getAsBoolean();
        ticket.earned = takesData && useEarnedStart();
        if (!ticket.earned) {
            boolean hasRoom = (takesData && counted.isEmpty()) || ofClient.get() < limit;
            if (!hasRoom || recent.size() >= BURST) {
                return false;
            }
            count(ticket);
            ticket.untilNanos = loop.now() + (takesData ? MOMENT_NANOS : STANDSTILL_NANOS);
        }
        recent.add(ticket);
        movedNanos = loop.now();
        ticket.startNanos = movedNanos;
        return true;
    }

    private boolean useEarnedStart() {
        if (multiplexed) {
            return recent.size() < promptResponses / RESPONSES_PER_REQUEST;
        }
        if (earnedStarts == 0) {
            return false;
        }
        earnedStarts--;
        return true;
    }

    private void earn() {
        if (multiplexed) {
            promptResponses++;
        } else {
            earnedStarts = Math.min(MAX_EARNED_STARTS, earnedStarts + STARTS_PER_RESPONSE);
        }
    }

    private void count(Ticket ticket) {
        ticket.counts = true;
        counted.add(ticket);
        ofClient.incrementAndGet();
    }

    private void uncount(Ticket ticket) {
        ticket.counts = false;
        counted.remove(ticket);
        ofClient.decrementAndGet();
    }

    private void expire(long nowNanos) {
        while (!recent.isEmpty() && nowNanos - recent.element().startNanos >= BURST_NANOS) {
            recent.remove();
        }
        for (int i = counted.size() - 1; i >= 0; i--) {
            Ticket ticket = counted.get(i);
            if (!ticket.waits && nowNanos - ticket.untilNanos >= 0) {
                uncount(ticket);
            }
        }
    }

    private boolean hasNewRequest() {
        for (int i = 0; i < counted.size(); i++) {
            if (!counted.get(i).hasWaited) {
                return true;
            }
        }
        return false;
    }

    /**
     * Schedules another attempt to start queued requests. A new request stops counting against the client's limit after
     * a short time, which makes room for the next. No I/O event signals this, so without a timer the queue could wait
     * until the next sweep.
     */
    private void setTimer() {
        if (!timerSet && hasNewRequest()) {
            timerSet = true;
            var unused = loop.executor().schedule(this::timerExpired, MOMENT_NANOS, TimeUnit.NANOSECONDS);
        }
    }

    private void timerExpired() {
        timerSet = false;
        startQueued(loop.tick());
    }

    /**
     * The pacing state of one request or TCP session. A ticket can be reused after {@link #end} has been called. If the
     * ticket has no pacer, its methods do nothing.
     */
    public static final class Ticket {
        private final BooleanSupplier takesData;
        private final Runnable start;
        private @Nullable RequestPacer pacer;
        private boolean queued;
        private boolean counts;

        /**
         * Whether this request was allowed to skip pacing. A client earns such requests by reading earlier responses
         * promptly.
         */
        private boolean earned;

        /**
         * Whether the response is waiting for the client to read. If so, the request keeps counting against the
         * client's request limit even after {@link #untilNanos}.
         */
        private boolean waits;

        private boolean hasWaited;
        private long startNanos;
        private long untilNanos;

        /**
         * @param takesData tells whether the client could take a response now
         * @param start starts a request that was {@linkplain #enqueue queued}. It is called while other requests are being processed, so it
         *     must only schedule a task
         */
        public Ticket(BooleanSupplier takesData, Runnable start) {
            this.takesData = takesData;
            this.start = start;
        }

        /** Returns whether a new request may start now. If not, the caller has to {@link #enqueue} it. */
        public boolean begin(@Nullable RequestPacer pacing) {
            if (pacing == null) {
                return true;
            }
            pacer = pacing;
            waits = false;
            hasWaited = false;
            pacing.startQueued(pacing.loop.now());
            return pacing.tryStart(this, pacing.hasNewRequest() ? SHARE : SHARE_WITH_RESERVE);
        }

        public void enqueue() {
            RequestPacer pacing = Objects.requireNonNull(pacer);
            queued = true;
            pacing.queue.add(this);
            pacing.setTimer();
        }

        public boolean isQueued() {
            return queued;
        }

        /**
         * Records that the client cannot accept more data, so the rest of the response stays in the endpoint socket.
         */
        public void responseWaits() {
            if (pacer != null) {
                waits = pacer.multiplexed;
                hasWaited = true;
                pacer.promptResponses = 0;
                if (waits && !counts) {
                    pacer.count(this);
                }
            }
        }

        /** Records a response body part received from the endpoint. */
        public void received(int bytes) {
            if (pacer != null && bytes >= BULK_BYTES && pacer.loop.now() - startNanos < YOUNG_NANOS) {
                untilNanos = pacer.loop.now() + BULK_NANOS;
                if (!counts && !earned) {
                    // Count the request against the client's limit again, now that its response has turned out to be
                    // large. It had stopped counting while the endpoint was silent.
                    pacer.count(this);
                }
            }
        }

        public void responseMoves() {
            if (pacer != null && waits) {
                waits = false;
                pacer.movedNanos = pacer.loop.now();
                untilNanos = pacer.movedNanos + MOMENT_NANOS;
            }
        }

        /** @param answered whether the response is complete */
        public void end(boolean answered) {
            RequestPacer pacing = pacer;
            if (pacing == null) {
                return;
            }
            pacer = null;
            if (queued) {
                queued = false;
                pacing.queue.remove(this);
            }
            if (counts) {
                pacing.uncount(this);
            }
            pacing.recent.remove(this);
            if (answered && !hasWaited) {
                pacing.earn();
            }
            pacing.startQueued(pacing.loop.now());
        }
    }
}
