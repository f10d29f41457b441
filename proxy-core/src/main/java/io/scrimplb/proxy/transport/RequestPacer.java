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
 * <p>Each client has {@link #SHARE} <em>slots</em> across all its connections, and new requests wait while all slots
 * are taken. A request holds a slot briefly after it starts, and again if its response turns out to be large. A long
 * poll therefore soon frees its slot. A second limit, {@link #BURST}, caps how many requests start in quick succession.
 *
 * <p>An HTTP/2 or HTTP/3 connection has {@linkplain #of its own pacer}. On such a connection, a request also holds a
 * slot while the client is not reading its response.
 *
 * <p>A client's HTTP/1.1 connections and TCP sessions on one event loop use a {@linkplain ClientShares#pacer shared
 * pacer}. Their unread responses do not keep their slots, so that slow downloads do not hold up a new connection.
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
     * The number of request slots per client. A request holds a slot while its response threatens to fill socket
     * buffers, for example because the response is large. When all slots are taken, the client's new requests are
     * queued.
     *
     * <p>Several users may share an address and must not lock each other out. A pacer that holds no slot may therefore
     * exceed the limit by one request, provided that the client can receive the response.
     */
    private static final int SHARE = 12;

    /**
     * The number of request slots per client, including a few that are reserved for requests that arrive alone rather
     * than in a burst. Thanks to this reserve, a click on a link need not wait for all the images on the page.
     */
    private static final int SHARE_WITH_RESERVE = 16;

    /**
     * The number of request slots that a client gets when all its responses have stalled. The extra slots keep queued
     * requests from waiting forever. A request may use one only if the client is ready to receive its response.
     *
     * <p>If the additional responses stall too, the client exceeds its kernel memory limit and the connection is
     * closed.
     */
    private static final int SHARE_AT_STANDSTILL = 24;

    /**
     * How long a newly started request holds one of its client's limited request slots. This spaces out a burst of
     * requests, so that the proxy can notice large responses before it starts more. The same time applies when a
     * blocked response resumes.
     */
    private static final long MOMENT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /**
     * If no request has started or resumed for this long, the pacer lets a few more queued requests start. This avoids
     * a deadlock with a client that waits for more response headers before it reads any body.
     *
     * <p>This time has a second use. If a client is not ready to receive a response, its new request holds a request
     * slot for this long.
     */
    private static final long STANDSTILL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * A response is treated as a large download if this many bytes of its body arrive at once. The pacer limits how
     * many large downloads a client starts together, because they would fill kernel buffers if the client stopped
     * reading.
     */
    private static final int BULK_BYTES = 8 * 1024;

    /**
     * How long a download is assumed to remain active after a large piece of its body has arrived. During this time it
     * holds one of the client's limited request slots, so that the client cannot start many large downloads at once.
     */
    private static final long BULK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /**
     * The age after which a request is no longer treated as a large download, however much data arrives. A client that
     * has kept up for so long is probably watching a stream, such as a camera feed, which should not delay its other
     * requests.
     */
    private static final long YOUNG_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Maximum number of requests that may start within {@link #BURST_NANOS}, not counting those that have already
     * finished. The value is low enough that a client stays below its hard memory limit even if it reads none of the
     * responses.
     */
    private static final int BURST = 30;

    /**
     * The time window for the {@code BURST} limit on new requests. Most applications begin to respond within this time,
     * which shows the pacer whether the responses are large.
     */
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * An HTTP/2 or HTTP/3 client is allowed one more concurrent request each time it has read this many responses
     * without stalling. The number is high, so that the small files of a single page earn only a few extra requests.
     */
    private static final int RESPONSES_PER_REQUEST = 16;

    /**
     * Each time an HTTP/1.1 or TCP client reads a response without stalling, this many of its next requests may start
     * without delay. A load test can therefore double its concurrency with each round of responses.
     */
    private static final int STARTS_PER_RESPONSE = 2;

    /**
     * Maximum number of credits that a client can save up. A client earns credits by reading responses promptly, and
     * each credit lets one request start without delay.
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

    /**
     * The unfinished requests that started recently, oldest first. New requests wait once there are {@link #BURST} of
     * them.
     */
    private final ArrayDeque<Ticket> recent = new ArrayDeque<>(0);

    /**
     * How many responses in a row the client has read without stalling. A higher count allows more concurrent requests.
     * The count decays while the client is idle.
     */
    private long promptResponses;

    /** How many requests may still start without delay, as a reward for reading earlier responses promptly. */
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
     * Returns whether this pacer is unused and can be discarded. A pacer is kept for a second after it starts a
     * request, because it is needed again if the response turns out to be large.
     */
    boolean isIdle(long nowNanos) {
        return queue.isEmpty() && counted.isEmpty() && nowNanos - movedNanos >= YOUNG_NANOS;
    }

    /**
     * Starts as many queued requests as the limits allow. Must be called on every sweep, because this pacer is not
     * notified when requests finish on the client's other connections.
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
     * Schedules another attempt to start queued requests. A newly started request frees its slot after a few
     * milliseconds, but no I/O event signals this. Without a timer, the next request could stay queued until the next
     * sweep.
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
         * Whether the response is blocked because the client is not reading it. While this is true, the request keeps
         * its slot regardless of {@link #untilNanos}.
         */
        private boolean waits;

        private boolean hasWaited;
        private long startNanos;
        private long untilNanos;

        /**
         * Creates a ticket.
         *
         * @param takesData returns whether the client is ready to receive a response
         * @param start starts the request when it leaves the {@linkplain #enqueue queue}. It is called while other
         *     requests are being processed, so it must only schedule a task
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

        /** Records the size of a piece of the response body, from which the pacer recognises large downloads. */
        public void received(int bytes) {
            if (pacer != null && bytes >= BULK_BYTES && pacer.loop.now() - startNanos < YOUNG_NANOS) {
                untilNanos = pacer.loop.now() + BULK_NANOS;
                if (!counts && !earned) {
                    // The request gave up its slot while it waited for the endpoint. Take a slot again, because the
                    // response has turned out to be large.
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

        /**
         * Removes this request from the pacer, which may let queued requests start.
         *
         * @param answered whether the response is complete
         */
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
