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
 * Delays the requests of a client that sends too many or does not read the responses. Each unread response can fill a
 * megabyte of socket buffers. Pacing keeps legitimate clients below the hard limits of {@link ClientShares} and {@link
 * PausedTransfer}.
 *
 * <p>Each client has {@link #SHARE} slots. A request holds a slot briefly at the start, and again if the response is
 * large. When all slots are taken, new requests wait. Clients that read promptly may exceed the limit.
 *
 * <p>Each HTTP/2 or HTTP/3 connection has {@linkplain #of its own pacer}. A client's HTTP/1.1 and TCP connections
 * {@linkplain ClientShares#pacer share one pacer} per event loop.
 *
 * <p>Confined to one event loop. Times are {@link System#nanoTime()} values.
 */
public final class RequestPacer {
    /**
     * The normal limit on concurrent requests from one client IP address. The limit protects socket memory, so it only
     * counts requests that might fill the buffers, such as large downloads.
     */
    private static final int SHARE = 12;

    /**
     * The limit on a client's concurrent requests, including a small reserve. The reserve lets a user follow a link
     * while images are still loading.
     */
    private static final int SHARE_WITH_RESERVE = 16;

    /**
     * A client may refuse to read any response until it gets one that we are still holding back. To break this
     * deadlock, we allow 24 concurrent requests when all of its responses have stalled.
     */
    private static final int SHARE_AT_STANDSTILL = 24;

    /**
     * For 20 ms after a request starts or resumes, we assume that its response will be large. During that time, the
     * request counts toward the client's limit on concurrent large downloads.
     */
    private static final long MOMENT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /**
     * If a client reads nothing for one second, we start a few more of its queued requests. Some clients wait for the
     * headers of several responses before reading any body, and could otherwise hang.
     */
    private static final long STANDSTILL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * A response counts as a large download if a single piece of its body reaches this size. Large downloads can fill
     * kernel buffers, so they are paced.
     */
    private static final int BULK_BYTES = 8 * 1024;

    /**
     * How long a request keeps its slot after receiving a large chunk of the response. This limits the number of
     * concurrent large downloads per client.
     */
    private static final long BULK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /**
     * A response can be classified as a large download only during its first second. This keeps a long-running live
     * stream from holding up the client's other requests.
     */
    private static final long YOUNG_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * New requests normally wait once 30 requests from the last half second are still unfinished. This bounds memory
     * use even if the client reads no responses.
     */
    private static final int BURST = 30;

    /**
     * Limits how long a slow request can hold up new requests under the {@code BURST} limit. Half a second is usually
     * enough to learn whether the response will need much memory.
     */
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * Fast HTTP/2 and HTTP/3 clients may run more requests at once. Their limit grows by one for every 16 responses
     * that they read promptly.
     */
    private static final int RESPONSES_PER_REQUEST = 16;

    /**
     * Lets fast HTTP/1.1 and TCP clients ramp up quickly. Each time a client reads a response promptly, two more of its
     * requests may start without queuing.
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
     * Whether this pacer serves a single HTTP/2 or HTTP/3 connection. Otherwise it is shared by one client's HTTP/1.1
     * and TCP connections.
     */
    private final boolean multiplexed;

    private final List<Ticket> counted = new ArrayList<>();
    private final ArrayDeque<Ticket> queue = new ArrayDeque<>(0);

    /**
     * The unfinished requests that started recently, oldest first. New requests wait when this list reaches the {@link
     * #BURST} limit.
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
     * Creates the pacer for an HTTP/2 or HTTP/3 connection. Returns null for a connection shared by many clients, such
     * as a trusted proxy's. Per-client limits do not suit such connections.
     */
    public static @Nullable RequestPacer of(Loop loop, Channel connection) {
        return ClientAddresses.isShared(connection)
                ? null
                : new RequestPacer(loop, ClientAddresses.clientKey(connection), true);
    }

    /**
     * Returns whether this pacer can be discarded. That requires a full second of inactivity, because a recent request
     * may still turn out to be a large download.
     */
    boolean isIdle(long nowNanos) {
        return queue.isEmpty() && counted.isEmpty() && nowNanos - movedNanos >= YOUNG_NANOS;
    }

    /**
     * Starts as many queued requests as the limits allow. Call this periodically, because the client's other
     * connections can free slots without notifying this pacer.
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
     * Schedules another attempt to start queued requests. A new request normally frees its slot after 20 ms even if it
     * is still running. No I/O event marks that moment, so we need a timer.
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
         * @param start called when a {@linkplain #enqueue queued} request may start. This callback runs in the middle
         *     of processing other requests, so it must only schedule a task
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
                    // The response has turned out to be large, so count this request against the client's limit again.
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
