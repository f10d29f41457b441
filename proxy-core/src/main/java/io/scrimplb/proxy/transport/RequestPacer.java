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
 * Holds back the requests of a client that does not take the responses that it already has, or that starts very many at once. Each response
 * that is not read pins up to a megabyte, mostly in the application's socket, and one packet can ask for a hundred of them.
 *
 * <p>Each client has a counter for all its connections, and new requests wait while it is at {@link #SHARE}. A request is counted for a moment
 * after its start, when the size of the response is still unknown. After that moment, long polls and quiet streams are not counted, but a
 * pacer starts only {@link #BURST} of them at a time.
 *
 * <p>An HTTP/2 or HTTP/3 connection has {@linkplain #of a pacer of its own}, which also counts a request while its response waits for the client.
 * All HTTP/1.1 connections and TCP sessions of a client on one event loop have {@linkplain ClientShares#pacer one in common}. That pacer does
 * not count waiting responses, because a client that opens a further connection expects it to be served alongside its downloads.
 *
 * <p>A client that takes many responses without delay, as a load test does, may have more and more requests beyond these limits. The
 * pacer only keeps honest clients within their limits, and gives the proxy time to notice other ones. {@link ClientShares} and {@link
 * PausedTransfer} enforce the limits.
 *
 * <p>Runs on one event loop. Times are {@link System#nanoTime()}.
 */
public final class RequestPacer {
    /** The limit for the counter of a client. Several users may share an address, so a writable connection may always have one request. */
    private static final int SHARE = 12;

    /** The higher limit for a request that is not part of a burst, so that a click on a link need not wait for a page full of images. */
    private static final int SHARE_WITH_RESERVE = 16;

    /**
     * The limit at a standstill for a request whose response could be sent. So many stalled responses exceed the client's share of the
     * kernel's memory, so either the request is served or the stalled connection is closed.
     */
    private static final int SHARE_AT_STANDSTILL = 24;

    /** How long a request counts after its start, and after the client has made room for more of its response. */
    private static final long MOMENT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /**
     * How long a request counts after its start if the client cannot take any data. After so long without progress, a connection may also use
     * {@link #SHARE_WITH_RESERVE}, because its client may want the heads of further responses before it reads a body.
     */
    private static final long STANDSTILL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A part of a response with this size shows that the response is a bulk transfer, which may stall at any time. */
    private static final int BULK_BYTES = 8 * 1024;

    /** How long a request counts after such a part. */
    private static final long BULK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** How long after the start of a request such parts matter. A client that has taken them for so long reads a stream, such as a camera's. */
    private static final long YOUNG_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Unfinished requests that a pacer may have started within {@link #BURST_NANOS}. If all of them stall, they stay below the ceiling. */
    private static final int BURST = 30;

    /** Most applications begin their response within this time. */
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** So many responses that did not have to wait earn one uncounted request at a time. The small files of a page earn only a few. */
    private static final int RESPONSES_PER_REQUEST = 16;

    /** With a common pacer, each such response earns two uncounted starts instead, so a load test doubles its pace with each round. */
    private static final int STARTS_PER_RESPONSE = 2;

    /** The most starts that a client can save up for a burst. */
    private static final int MAX_EARNED_STARTS = 16;

    private final Loop loop;
    private final AtomicInteger ofClient;

    /** True for the pacer of an HTTP/2 or HTTP/3 connection, and false for a common one. */
    private final boolean multiplexed;

    private final List<Ticket> counted = new ArrayList<>();
    private final ArrayDeque<Ticket> queue = new ArrayDeque<>(0);

    /** The requests that count for {@link #BURST}, the oldest first. */
    private final ArrayDeque<Ticket> recent = new ArrayDeque<>(0);

    /** Responses that were completed since one last had to wait. Fades while no requests start. */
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

    /** Creates the pacer for an HTTP/2 or HTTP/3 connection. Returns null if its peer brings many clients, as a trusted proxy does. */
    public static @Nullable RequestPacer of(Loop loop, Channel connection) {
        return ClientAddresses.isShared(connection)
                ? null
                : new RequestPacer(loop, ClientAddresses.clientKey(connection), true);
    }

    /** Whether no request is queued or has started recently. */
    boolean isIdle() {
        return queue.isEmpty() && recent.isEmpty() && counted.isEmpty();
    }

    /** To be called at each sweep. It also finds the room that the client's other connections have made. */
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

    /** Looks at the queue again when the newest requests stop counting. Otherwise a burst of long polls would block it until the next sweep. */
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

    /** The state of one request or TCP session. It can be used again after its {@link #end}. Without a pacer, its methods do nothing. */
    public static final class Ticket {
        private final BooleanSupplier takesData;
        private final Runnable start;
        private @Nullable RequestPacer pacer;
        private boolean queued;
        private boolean counts;

        /** Whether the request started beyond the limits, because the client had taken earlier responses without delay. */
        private boolean earned;

        /** Whether the response waits for the client now. If not, the request counts only until {@link #untilNanos}. */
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

        /** The client takes no more, so the rest of the response stays in the socket to the endpoint. */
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

        /** A part of the response's body has arrived from the endpoint. */
        public void received(int bytes) {
            if (pacer != null && bytes >= BULK_BYTES && pacer.loop.now() - startNanos < YOUNG_NANOS) {
                untilNanos = pacer.loop.now() + BULK_NANOS;
                if (!counts && !earned) {
                    // The response began so late that the request was taken for a long poll.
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
