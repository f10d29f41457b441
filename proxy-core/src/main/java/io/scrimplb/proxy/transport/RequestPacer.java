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
 * can occupy a megabyte of socket buffers. Pacing keeps well-behaved clients below the hard memory limits, which {@link
 * ClientShares} and {@link PausedTransfer} enforce.
 *
 * <p>Each client has a fixed number of <em>slots</em> ({@link #SHARE}). A request occupies a slot briefly when it
 * starts, and again if its response is large. When all slots are taken, new requests wait. {@link #BURST} also limits
 * how quickly requests can start. A client that reads promptly is allowed to exceed both limits.
 *
 * <p>Each HTTP/2 or HTTP/3 connection has {@linkplain #of its own pacer}. There, an unread response keeps its slot. A
 * client's HTTP/1.1 and TCP connections {@linkplain ClientShares#pacer share one pacer} per event loop. There, slots
 * always expire, so slow downloads cannot block new connections.
 *
 * <p>Confined to one event loop. Times are {@link System#nanoTime()} values.
 */
public final class RequestPacer {
    /**
     * Number of request slots per client. A request occupies a slot while it might fill the socket buffers, for example
     * during a large download. When all slots are taken, new requests are queued.
     *
     * <p>As an exception, each pacer is guaranteed one slot for a client that is ready to read. This keeps users behind
     * the same IP address from locking each other out.
     */
    private static final int SHARE = 12;

    /**
     * Number of request slots per client, including a reserve for requests outside a burst. The reserve lets a user
     * follow a link while the page's images are still loading.
     */
    private static final int SHARE_WITH_RESERVE = 16;

    /**
     * Number of request slots for a client whose responses have all stalled. The extra slots keep queued requests from
     * waiting forever. They are used only for responses that the client is ready to receive.
     */
    private static final int SHARE_AT_STANDSTILL = 24;

    /**
     * How long a request occupies one of its client's slots after starting or resuming. This spaces out a burst of
     * requests, which gives the proxy time to detect large responses.
     */
    private static final long MOMENT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /**
     * Timeout after which a client without progress may start a few extra requests. This avoids a deadlock with clients
     * that wait for several response headers before reading any body.
     *
     * <p>Also used as the lifetime of a new request's slot if the client is not ready to read.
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
     * Maximum age at which a request can be classified as a large download. A longer-running response is probably a
     * live stream, which should not delay the client's other requests.
     */
    private static final long YOUNG_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Maximum number of requests that a client may start per {@link #BURST_NANOS} window, not counting finished
     * requests. This bounds memory use even if the client reads no responses.
     */
    private static final int BURST = 30;

    /**
     * The time window for the {@code BURST} limit. By the end of this window, most responses have begun, so the pacer
     * knows whether they are large.
     */
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * How many responses an HTTP/2 or HTTP/3 client must read promptly before its concurrency limit rises by one. Set
     * high enough that a single page load has little effect.
     */
    private static final int RESPONSES_PER_REQUEST = 16;

    /**
     * Credits that an HTTP/1.1 or TCP client earns by reading one response promptly. Each credit lets one request skip
     * pacing, so a fast client can ramp up exponentially.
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
     * Creates the pacer for an HTTP/2 or HTTP/3 connection. Returns null if many clients share the connection, as they
     * do behind a trusted proxy.
     */
    public static @Nullable RequestPacer of(Loop loop, Channel connection) {
        return ClientAddresses.isShared(connection)
                ? null
                : new RequestPacer(loop, ClientAddresses.clientKey(connection), true);
    }

    /**
     * Returns whether this pacer can be discarded. A pacer is kept for one second after its last activity, in case a
     * recent request gets a large response.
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

    /** Sets a timer for starting queued requests. A timer is needed because slots expire without any I/O event. */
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
                    // The response has turned out to be large, so count the request against the client's limit again.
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
