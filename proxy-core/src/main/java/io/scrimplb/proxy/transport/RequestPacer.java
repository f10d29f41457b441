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
 * Delays the requests of a client that starts very many requests or does not read its responses. Each unread response
 * can occupy a megabyte of socket buffers, so even a legitimate client could otherwise hit the hard memory limits that
 * {@link ClientShares} and {@link PausedTransfer} enforce.
 *
 * <p>Each client has a limited number of <em>slots</em> ({@link #SHARE}). A request takes a slot when it starts, and
 * the slot expires after a short time. The request takes a slot again if its response turns out to be large. When all
 * slots are taken, new requests wait. {@link #BURST} also limits how quickly requests can start. A client that reads
 * promptly is allowed to exceed both limits.
 *
 * <p>Each HTTP/2 or HTTP/3 connection has {@linkplain #of its own pacer}, in which a slot does not expire while the
 * client is failing to read the response. A client's HTTP/1.1 and TCP connections {@linkplain ClientShares#pacer share
 * one pacer} per event loop. Its slots expire regardless, so that slow downloads cannot block new connections.
 *
 * <p>Confined to one event loop. Times are {@link System#nanoTime()} values.
 */
public final class RequestPacer {
    /**
     * Number of request slots per client. A request occupies a slot while it might fill the socket buffers, for example
     * during a large download. When all slots are taken, new requests are queued.
     *
     * <p>Users behind the same IP address count as one client, so their pacers compete for these slots. To prevent
     * starvation, a pacer that holds no slot may take one beyond the limit, provided that the connection is ready to
     * receive the response.
     */
    private static final int SHARE = 12;

    /**
     * A slightly higher limit on a client's concurrent requests than {@code SHARE}. It applies when the earlier
     * requests are only waiting for the client to read their responses. This lets a user follow a link while the page's
     * images are still loading.
     */
    private static final int SHARE_WITH_RESERVE = 16;

    /**
     * The higher slot limit that applies when none of a client's current responses is making progress. The client may
     * be waiting for a queued request's response before it reads the others, so the normal limit could cause a
     * deadlock. A queued request qualifies for this limit only if the client is ready to receive its response.
     */
    private static final int SHARE_AT_STANDSTILL = 24;

    /**
     * How long a request counts against its client's concurrency limit after starting or resuming. This spaces out a
     * burst of requests, so that the proxy can see whether the first responses are large before it starts more.
     */
    private static final long MOMENT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /**
     * If none of a client's responses makes progress for this long, the client may start a few requests beyond its
     * limit. This avoids a deadlock with clients that wait for several response headers before reading any body.
     *
     * <p>The value has a second use. If a request starts while the client is not ready to read, the request counts
     * against the client's limit for this long.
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
     * How long after its start a request can still be classified as a large download. Large downloads hold up the same
     * client's other requests. A response that is still running after this time is probably a live stream, and should
     * not hold them up.
     */
    private static final long YOUNG_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Limits bursts of requests. A new request waits if this many requests started within the last {@link #BURST_NANOS}
     * and are still in progress. This bounds memory use even if the client reads no responses.
     */
    private static final int BURST = 30;

    /**
     * How long an unfinished request counts toward {@code BURST}, the limit on recently started requests. That limit
     * covers the time in which the size of a response is still unknown, and most responses begin within this period.
     */
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * How many responses an HTTP/2 or HTTP/3 client must read promptly before its concurrency limit rises by one. The
     * value is large so that the limit rises only slightly during a single page load.
     */
    private static final int RESPONSES_PER_REQUEST = 16;

    /**
     * How many requests an HTTP/1.1 or TCP client may start without delay for each response that it has read promptly.
     * The value is greater than 1 so that a fast client's concurrency can grow exponentially.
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
     * Creates the pacer for an HTTP/2 or HTTP/3 connection. Pacing limits are meant for a single client, so this method
     * returns null (no pacing) if the connection carries the requests of many clients, as a connection from a trusted
     * proxy does.
     */
    public static @Nullable RequestPacer of(Loop loop, Channel connection) {
        return ClientAddresses.isShared(connection)
                ? null
                : new RequestPacer(loop, ClientAddresses.clientKey(connection), true);
    }

    /**
     * Returns whether this pacer has no work and can be discarded. It must also have been inactive for one second,
     * because within that time a request that it has already let through can still turn out to be a large download,
     * which it must count.
     */
    boolean isIdle(long nowNanos) {
        return queue.isEmpty() && counted.isEmpty() && nowNanos - movedNanos >= YOUNG_NANOS;
    }

    /**
     * Starts as many queued requests as the limits allow. Must be called periodically. The concurrency limit is shared
     * with the client's other connections, and this pacer is not notified when a request finishes there and makes room.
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
     * Sets a timer that tries to start the queued requests. They may be waiting for a running request to give up its
     * concurrency slot, which can happen by timeout, with no I/O event to wake the pacer.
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
                    // A request normally counts against the client's limit only briefly, and this one has already
                    // stopped counting. Its response has turned out to be large, so make it count again.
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
