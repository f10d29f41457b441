package io.scrimplb.proxy.exchange;

import io.netty.buffer.ByteBuf;
import io.scrimplb.proxy.cache.ApplicationCache;
import io.scrimplb.proxy.cache.BodyCursor;
import io.scrimplb.proxy.cache.Fill;
import io.scrimplb.proxy.cache.ObjectStore;
import io.scrimplb.proxy.cache.StoredBody;
import io.scrimplb.proxy.cache.StoredResponse;
import io.scrimplb.proxy.cache.Variants;
import io.scrimplb.proxy.cache.policy.Answer;
import io.scrimplb.proxy.cache.policy.CacheRequest;
import io.scrimplb.proxy.cache.policy.StoredHead;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.MalformedBodyException;
import io.scrimplb.proxy.http.MessageBody;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.http.TrailerFields;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import io.scrimplb.proxy.transport.socket.HostSilence;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Lets the cache act as the endpoint of an exchange. The request gets a stored response, reads one that is being fetched,
 * or starts a {@link CacheFetch} and becomes its leader.
 *
 * <p>Like {@link ResponderStream}, it works in separate event loop tasks, called turns. Only a hit that is sent in one
 * piece is answered at once, because that is the common case and cannot wait for anything.
 */
final class CacheStream implements CacheFetch.Leader {
    /** How long a request that may be personal waits for another one, unless the URL is known to be public. */
    private static final long PERSONAL_PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A body of unknown length that grows by less between two sweeps is a slow page, rather than a large download. */
    private static final int TRICKLE_BYTES = 32 * 1024;

    /** A request may wait for a second fetch if the first one is overdue, or turns out to be another variant. */
    private static final int MAX_WAITS = 2;

    /** The status that stands for an application which does not answer. */
    private static final int AWAY = 503;

    /** Number of bytes that a turn may send before it yields to other connections on the loop. */
    private static final int TURN_BYTES = 256 * 1024;

    /** Estimated heap use of this object, the key, and the index of a copied head. */
    private static final int OWN_BYTES = 1536;

    private final Exchange.Pool exchanges;
    private final ExchangeResources resources;
    private final CacheFetch.Target target;
    private final ApplicationCache cache;
    private final CacheRequest request;
    private final MessageBody framing = new MessageBody();
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final Runnable turn = this::turn;

    /** Null once the response has completed or been aborted. */
    private @Nullable Exchange exchange;

    /** The stored response that the next turn sends, and what to report about it. */
    private @Nullable StoredResponse chosen;

    private CacheOutcome outcome = CacheOutcome.HIT;

    /** The fetch that this request has started, and its fill. */
    private @Nullable CacheFetch fetch;

    private Fill.@Nullable Reader reader;
    private @Nullable StoredBody pinned;

    /** Null until the head of a stored response has been sent. */
    private @Nullable BodyCursor cursor;

    private int waitsLeft = MAX_WAITS;
    private long waitsSinceNanos;

    /** The length of the fill at the last sweep, or -1; and whether it had hardly grown since the sweep before. */
    private long sweptBytes = -1;

    private boolean trickles;
    private boolean isPassing;
    private boolean clientReads = true;

    private CacheStream(Exchange.Pool exchanges, Exchange exchange, CacheFetch.Target target) {
        this.exchanges = exchanges;
        this.resources = exchanges.resources();
        this.exchange = exchange;
        this.target = target;
        this.cache = target.cache();
        this.request = target.request();
    }

    /** Returns the stream for a request, or null if the cache has nothing to offer it or to learn from it. */
    static @Nullable CacheStream open(Exchange.Pool exchanges, Exchange exchange, CacheFetch.Target target) {
        CacheRequest request = target.request();
        StoredResponse stored = target.cache().variants(request.url()).find(request);
        if (stored == null && !request.fetchesAll()) {
            CacheStatus.reportPass(exchange.facts(), CacheOutcome.PARTIAL);
            return null;
        }
        CacheStream stream = new CacheStream(exchanges, exchange, target);
        if (stored != null && stored.lifetime().isFresh(stream.now())) {
            stream.choose(stored, CacheOutcome.HIT);
        }
        return stream;
    }

    private void wake() {
        if (scheduled.compareAndSet(false, true)) {
            try {
                resources.loop().executor().execute(turn);
            } catch (RejectedExecutionException stopped) {
                // The loop has closed its connections, so nobody is waiting.
            }
        }
    }

    private void turn() {
        scheduled.set(false);
        resources.loop().tick();
        respond();
        resources.loop().memory().enforce();
    }

    private void respond() {
        try {
            advance();
        } catch (Throwable e) {
            if (exchange == null) {
                resources.reportUnexpectedFailure(e);
            } else {
                exchange.extensionFailed(e);
            }
        }
        if (exchange != null) {
            exchange.charge();
            exchange.flushResponse();
        }
    }

    private void advance() {
        if (exchange == null || isPassing) {
            return;
        }
        if (cursor == null && chosen == null) {
            if (reader == null) {
                lookUp();
            } else {
                checkFill(reader);
            }
        }
        StoredResponse response = chosen;
        if (exchange != null && response != null) {
            chosen = null;
            sendHead(exchange, response);
        }
        StoredBody whole =
                reader == null || cursor == null ? null : reader.fill().storedBody();
        if (cursor != null && whole != null) {
            // A slow client must not hold the memory that the next fetch needs.
            int sent = (int) cursor.position();
            cursor = new BodyCursor(whole.content(), sent, whole.length() - sent);
            holdInsteadOfFill(whole);
        }
        if (cursor != null) {
            sendBody(cursor);
        }
    }

    // ---- Finding a response

    private void lookUp() {
        Variants variants = cache.variants(request.url());
        StoredResponse old = variants.find(request);
        if (old != null && old.lifetime().isFresh(now())) {
            choose(old, CacheOutcome.HIT);
            return;
        }
        Upstream latest = latestUpstream();
        if (latest.endpoints().isEmpty() && chooseLastCopy(AWAY)) {
            return;
        }
        // With nothing stored, only the application can answer a condition. Without an endpoint, each request waits in
        // the
        // application's queue, as it would without a cache.
        boolean expectsPass = old == null && (variants.lastPass(request) != null || request.hasConditions());
        boolean mayShare = request.fetchesAll()
                && waitsLeft > 0
                && !expectsPass
                && !latest.endpoints().isEmpty()
                && (old == null || !old.lifetime().isZero());
        Fill fill = cache.fillFor(request, mayShare, now());
        waitsLeft--;
        waitsSinceNanos = now();
        reader = fill.join(this::wake);
        if (reader == null) {
            wake();
            return;
        }
        if (fill.isFetchedBy(request)) {

            fetch = new CacheFetch(exchanges, target, fill, this, old);
            fetch.start(Objects.requireNonNull(exchange), mayShare);
        }
        Fill.Reader waiting = reader;
        if (waiting != null && chosen == null) {
            checkFill(waiting);
        }
    }

    /** Decides whether to read a fill, to keep waiting for it, or to do without it. */
    private void checkFill(Fill.Reader waiting) {
        Fill fill = waiting.fill();
        boolean leads = fill.isFetchedBy(request);
        StoredResponse response = fill.response();
        if (waiting.isCut() && leads) {
            fail(LocalReply.UPSTREAM_RESET);
        } else if (waiting.isCut()) {
            if (!chooseLastCopy(AWAY)) {
                fetchAlone();
            }
        } else if (response == null) {
            awaitHead(fill, leads);
        } else if (!leads && !response.head().audience().includes(request)) {
            lookUpAgain();
        } else if (!leads && response.lifetime().isZero()) {
            fetchAlone();
        } else if (response.isComplete()) {
            choose(response, leads ? CacheOutcome.REVALIDATED : CacheOutcome.COLLAPSED);
        } else if (!leads && fill.isOverflowing()) {
            fetchAlone();
        } else if (leads || response.length() >= 0 || fill.isComplete() || trickles) {
            // Otherwise the body may still overflow, and its readers would then have to keep pace with each other.
            chosen = response;
            outcome = leads ? CacheOutcome.STORED : CacheOutcome.COLLAPSED;
        }
    }

    private void fetchAlone() {
        waitsLeft = 0;
        lookUpAgain();
    }

    private void lookUpAgain() {
        sweptBytes = -1;
        trickles = false;
        leaveFill();
        wake();
    }

    /** Stops waiting for a fetch if there is another response, or if the fetch takes too long. */
    private void awaitHead(Fill fill, boolean leads) {
        Variants variants = cache.variants(request.url());
        StoredResponse stored = variants.find(request);
        StoredResponse old = variants.findLastCopy(request, now());
        if (stored != null && stored.lifetime().isFresh(now())) {
            choose(stored, CacheOutcome.HIT);
        } else if (old != null && latestUpstream().isAway()) {
            choose(old, CacheOutcome.LAST_COPY);
        } else if (old != null && coversWait(old.lifetime(), fill, leads)) {
            choose(old, CacheOutcome.STALE);
        } else if (!leads
                && stored == null
                && request.isPersonal()
                && now() - waitsSinceNanos >= PERSONAL_PATIENCE_NANOS) {
            fetchAlone();
        } else if (!leads && (fill.isOverdue(now()) || (stored == null && variants.lastPass(request) != null))) {
            lookUpAgain();
        }
    }

    private boolean coversWait(StoredHead.Lifetime old, Fill refresh, boolean leads) {
        return old.allowsBackgroundRefresh(now())
                || (!leads && old.coversRefresh(now()))
                || now() - refresh.wantedNanos() >= Fill.PATIENCE_NANOS;
    }

    /** The copy is looked up anew, so that maintenance, a deploy or a purge during the wait comes first. */
    private boolean chooseLastCopy(int status) {
        StoredResponse old = cache.variants(request.url()).findLastCopy(request, now());
        if (old == null || !old.lifetime().coversStatus(status, now())) {
            return false;
        }
        choose(old, CacheOutcome.LAST_COPY);
        return true;
    }

    private void choose(StoredResponse response, CacheOutcome why) {
        chosen = response;
        outcome = why;
        holdInsteadOfFill(response.body());
    }

    private void holdInsteadOfFill(StoredBody body) {
        pinned = body;
        body.pin(resources.loop());
        leaveFill();
    }

    private void leaveFill() {
        if (reader != null) {
            reader.leave();
            reader = null;
        }
        if (fetch != null) {
            fetch.leave();
            fetch = null;
        }
    }

    private Upstream latestUpstream() {
        Upstream routed = Objects.requireNonNull(exchange).search().upstream();
        return resources.context().snapshot().upstreams().getOrDefault(routed.name(), routed);
    }

    // ---- Sending a stored response

    private void sendHead(Exchange to, StoredResponse response) {
        Answer answer = request.hasConditions()
                ? Answer.of(response.head(), request, response.isComplete() ? response.length() : -1)
                : null;
        HeadBuffer out = resources.storedHead();
        out.clear();
        out.put(
                answer == null
                        ? response.encodedHead()
                        : StoredResponse.encode(answer.statusLine(), answer.headers(), answer.length()));
        CacheStatus.report(to.facts(), outcome, response.lifetime(), now(), out);
        out.putCrlf();
        ResponseHead head = resources.responseHead();
        String fault = head.parse(out.array(), out.length());
        if (fault != null) {
            throw new IllegalStateException("a stored head is invalid: " + fault);
        }
        if (outcome.kind() != CacheOutcome.Kind.HIT || outcome == CacheOutcome.COLLAPSED) {
            to.countAnswer(head);
        }
        if (!response.isComplete()) {
            cursor = Objects.requireNonNull(reader).cursor();
            to.onInterceptedHead(head, framing);
        } else if (answer != null) {
            cursor =
                    new BodyCursor(response.body().content(), (int) answer.first(), (int) Math.max(0, answer.length()));
            to.onInterceptedHead(head, framing);
        } else {
            byte[] content = to.withCopies(response.body().copies(), () -> to.onInterceptedHead(head, framing));
            cursor = new BodyCursor(content, 0, content.length);
        }
    }

    private void sendBody(BodyCursor from) {
        // Ask before reading, because another thread may add the last bytes at any time.
        Fill.Reader filling = reader;
        boolean isComplete = filling == null
                || (filling.fill().isComplete() && filling.fill().storedBody() == null);
        if (filling != null && filling.fill().isOverflowing()) {
            Objects.requireNonNull(exchange).facts().cacheOutcome = CacheOutcome.TOO_LARGE;
        }
        int sentBytes = 0;
        while (exchange != null && clientReads && !framing.done() && sentBytes < TURN_BYTES && from.hasNext()) {
            ByteBuf piece = from.next(resources.loop());
            sentBytes += piece.readableBytes();
            forward(frame(piece));
        }
        if (exchange == null) {
            return;
        }
        if (framing.awaitsEnd() && isComplete && !from.hasNext()) {
            forward(framing.end(TrailerFields.NONE, TightAllocator.INSTANCE));
        } else if (framing.done()) {
            forward(null);
        } else if (filling != null && filling.isCut()) {
            exchange.fail(filling.isDropped() ? LocalReply.CLIENT_TIMEOUT : LocalReply.UPSTREAM_RESET);
        } else if (clientReads && from.hasNext()) {
            // Netty polls the sockets before running a scheduled task, so schedule() gives other connections a turn.
            var unused = resources.loop().executor().schedule(this::wake, 0, TimeUnit.NANOSECONDS);
        }
        if (filling != null && sentBytes > 0) {
            filling.reportProgress();
        }
    }

    private @Nullable ByteBuf frame(ByteBuf piece) {
        try {
            return framing.take(piece, TightAllocator.INSTANCE);
        } catch (MalformedBodyException e) {
            throw new IllegalStateException("a stored body is not chunked", e);
        } finally {
            piece.release();
        }
    }

    private void forward(@Nullable ByteBuf part) {
        if (part != null) {
            Objects.requireNonNull(exchange).onResponseBody(part, framing.done());
        }
        if (exchange != null && framing.done()) {
            exchange.onResponseEnd(this, false, TrailerFields.NONE);
        }
    }

    private long now() {
        return resources.loop().now();
    }

    // ---- For the fetch

    @Override
    public Exchange exchange() {
        return Objects.requireNonNull(exchange, "the leader has left");
    }

    @Override
    public void beginPassing(CacheOutcome reason) {
        isPassing = true;
        Objects.requireNonNull(reader).leave();
        reader = null;
        CacheStatus.reportPass(exchange().facts(), reason);
    }

    @Override
    public void serveAlone(StoredResponse response, CacheOutcome reason) {

        choose(response, reason);
        wake();
    }

    @Override
    public boolean serveLastCopy(int status) {
        boolean found = status >= 500 && cursor == null && chosen == null && !isPassing && chooseLastCopy(status);
        if (found) {
            wake();
        }
        return found;
    }

    @Override
    public void fail(LocalReply reply) {
        if (!serveLastCopy(reply.status())) {
            if (cursor == null && !isPassing) {
                CacheStatus.reportPass(exchange().facts(), CacheOutcome.FAILED);
            }
            exchange().fail(reply);
        }
    }

    // ---- For the exchange

    @Override
    public void send(OutgoingRequest unused) {
        if (chosen != null && chosen.length() <= ObjectStore.SMALL_BYTES) {
            respond();
        } else {
            request.detach();
            wake();
        }
    }

    /** While the request waits, the deadlines of the fetch apply instead of its own. */
    @Override
    public void sweep() {
        if (exchange != null && reader != null && cursor == null) {
            long bytes = reader.fill().response() == null ? -1 : reader.fill().length();
            trickles = sweptBytes >= 0 && bytes - sweptBytes < TRICKLE_BYTES;
            sweptBytes = bytes;
            exchange.markProgress();
            wake();
        }
    }

    @Override
    public void setReading(boolean on) {
        boolean resumes = on && !clientReads;
        clientReads = on;
        if (on && isPassing && fetch != null) {
            fetch.resume();
        } else if (resumes) {
            wake();
        }
    }

    @Override
    public void release(boolean reusable) {
        abandon();
    }

    @Override
    public void abandon() {
        exchange = null;
        leaveFill();
        if (pinned != null) {
            pinned.unpin();
            pinned = null;
        }
    }

    @Override
    public long codecBytes() {
        return OWN_BYTES + request.bytes() + (pinned == null ? 0 : pinned.readerBytes());
    }

    /** The request must not be retried elsewhere, because the fetch does that. */
    @Override
    public boolean answering() {
        return true;
    }

    @Override
    public boolean reused() {
        return true;
    }

    @Override
    public EndpointState endpoint() {
        throw new IllegalStateException("the cache is not an endpoint of an upstream");
    }

    @Override
    public HostSilence hostSilence() {
        return HostSilence.NONE;
    }

    // A request with a body never gets here.

    @Override
    public void sendBody(ByteBuf part, boolean last) {
        part.release();
    }

    @Override
    public void endBody(byte[] trailers) {}

    @Override
    public void flush() {}

    @Override
    public boolean isSent() {
        return true;
    }

    @Override
    public long unsentBytes() {
        return 0;
    }

    @Override
    public long heldBytes() {
        return 0;
    }

    @Override
    public boolean isWritable() {
        return true;
    }
}
