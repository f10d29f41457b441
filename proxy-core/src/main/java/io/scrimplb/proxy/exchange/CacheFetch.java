package io.scrimplb.proxy.exchange;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.scrimplb.proxy.cache.ApplicationCache;
import io.scrimplb.proxy.cache.Fill;
import io.scrimplb.proxy.cache.StoredBody;
import io.scrimplb.proxy.cache.StoredResponse;
import io.scrimplb.proxy.cache.policy.CacheRequest;
import io.scrimplb.proxy.cache.policy.StoragePolicy;
import io.scrimplb.proxy.cache.policy.StoredHead;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.MessageBody;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import io.scrimplb.proxy.transport.loop.AbstractSweepable;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.Sweepable;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import io.scrimplb.proxy.transport.relay.ByteRelay;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Fetches a response for the cache, as the client of an exchange of its own. It can thus outlive the request that has
 * started it, its leader. A response that may be stored goes into a {@link Fill}. Any other response is passed straight to
 * the leader, which then sets the pace. Confined to the leader's event loop.
 */
final class CacheFetch extends AbstractSweepable implements ClientStream {
    /** How long a refresh that nobody waits for may take for its head, and again for its body. */
    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(60);

    /** How long a reader of an overflowing body may read nothing while it keeps other readers waiting. */
    private static final long LAGGARD_NANOS = TimeUnit.SECONDS.toNanos(60);

    private static final List<HeaderEdit> WITHOUT_CONDITIONS = Stream.of(
                    "If-None-Match", "If-Modified-Since", "If-Range")
            .map(HeaderEdit::remove)
            .toList();

    private static final StoragePolicy.Pass TOO_LARGE = new StoragePolicy.Pass(CacheOutcome.TOO_LARGE, true);

    /** A corrected Location is right for everybody. The other header edits of a fetch, such as a sticky cookie, are not. */
    private static final Predicate<String> ONLY_FOR_LEADER = name -> !name.equals("location");

    /**
     * What a request is looking for.
     *
     * @param versions the versions of the application that it is meant for, or an empty set if any version will do
     */
    record Target(ApplicationCache cache, CacheRequest request, Set<String> versions) {}

    /** The request that has started a fetch. It is not called any more once it has {@linkplain #leave left}. */
    interface Leader extends EndpointStream {
        Exchange exchange();

        /** Announces that the response will be given directly to the {@link #exchange}. */
        void beginPassing(CacheOutcome reason);

        /** Answers with a stored body, under a head that must not be stored. */
        void serveAlone(StoredResponse response, CacheOutcome reason);

        /** Answers with the last copy and returns true, if there is one that may take the place of this status. */
        boolean serveLastCopy(int status);

        void fail(LocalReply reply);
    }

    private enum Phase {
        WAITING,
        STORING,
        PASSING,
        /** The fill has all that it will get. */
        FINISHED
    }

    private final Exchange.Pool exchanges;
    private final Loop loop;
    private final Target target;
    private final ApplicationCache cache;
    private final Fill fill;

    /** The leader's client. Only what does not change is read once the leader has left. */
    private final ClientStream client;

    private final ClientPeer peer;
    private final Object memoryOwner;
    private final AtomicBoolean checkScheduled = new AtomicBoolean();

    /** The stored response that is being refreshed, if any. */
    private @Nullable StoredResponse old;

    private @Nullable Leader leader;
    private @Nullable Exchange exchange;
    private Phase phase = Phase.WAITING;
    private boolean validates;

    /** Whether later requests gain from the response, even if nobody waits for it. */
    private boolean isRefresh;

    private long receivedBytes;

    private long phaseNanos;
    private long flowingNanos;

    CacheFetch(Exchange.Pool exchanges, Target target, Fill fill, Leader leader, @Nullable StoredResponse old) {
        this.exchanges = exchanges;
        this.loop = exchanges.resources().loop();
        this.target = target;
        this.cache = target.cache;
        this.fill = fill;
        this.leader = leader;
        this.client = leader.exchange().client();
        this.peer = client.peer();
        this.memoryOwner = client.holder().memoryOwner();
        this.old = old;
    }

    /**
     * Sends the request.
     *
     * @param isShared whether other requests may wait for the response
     */
    void start(Exchange ofLeader, boolean isShared) {
        List<HeaderEdit> conditions = new ArrayList<>();
        if (old != null && target.request.fetchesAll()) {
            List<HeaderEdit> validators = old.head().validators();
            validates = !validators.isEmpty();
            conditions.addAll(WITHOUT_CONDITIONS);
            conditions.addAll(validators);
        }
        isRefresh = isShared && old != null;
        phaseNanos = loop.now();
        flowingNanos = phaseNanos;
        if (old != null) {
            old.body().pin(loop);
        }
        loop.addToSweep(this);
        exchange = exchanges.take();
        try {
            exchange.beginFetch(this, ofLeader, target.request.head(), conditions);
        } catch (RuntimeException e) {
            abort();
            throw e;
        }
    }

    /** Called when the leader no longer needs the fetch. */
    void leave() {
        leader = null;
        if (exchange != null && isRefresh) {
            // Visitors get the old copy, so only this request can show that the application hangs.
            exchange.record().countAsVisitor();
        }
        checkSoon();
    }

    void resume() {
        if (exchange != null) {
            exchange.onClientWritable();
        }
    }

    /** Looks at the readers in a later task. May be called from any thread. */
    private void checkSoon() {
        if (checkScheduled.compareAndSet(false, true)) {
            try {
                loop.executor().execute(() -> exchanges.resources().runGuarded(this::check));
            } catch (RejectedExecutionException stopped) {
                // The loop has aborted this fetch.
            }
        }
    }

    private void check() {
        checkScheduled.set(false);
        if (exchange != null && !isWanted(loop.tick())) {
            abort();
        } else if (phase == Phase.STORING && isWritable()) {
            resume();
        }
    }

    private boolean isWanted(long nowNanos) {
        // The first refresh has the application's own timeout, so that even a very slow page is renewed.
        boolean isFirst = phase == Phase.WAITING && fill.wantedNanos() == fill.beganNanos();
        boolean hasTime = isFirst || nowNanos - phaseNanos < REFRESH_NANOS;
        return switch (phase) {
            case WAITING, STORING -> fill.hasReaders() || (isRefresh && hasTime && !fill.isOverflowing());
            case PASSING -> leader != null;
            case FINISHED -> fill.isComplete();
        };
    }

    // ---- The response

    @Override
    public void sendInterim(ResponseHead head) {
        if (leader != null) {
            leader.exchange().onInterimResponse(head);
        }
    }

    @Override
    public void sendHead(ResponseHead head, RequestFacts facts, MessageBody body, boolean mayPersist) {
        body.expectContentOf(head, facts.isHead);
        Endpoint from = Objects.requireNonNull(exchange).search().attempt().endpoint();
        if (leader != null && from != null) {
            leader.exchange().record().reused(from.address());
        }
        StoredResponse refreshed = old;
        forgetOld();
        List<HttpHeader> headers =
                facts.responseEdits.applyTo(head.lines.toList(line -> head.passes(line, null)), ONLY_FOR_LEADER);
        if (refreshed != null && validates && head.status == 304) {
            confirm(refreshed, StoragePolicy.updatedHeaders(refreshed.head(), headers), from, facts);
        } else if (leader == null
                ? refreshed != null && refreshed.lifetime().coversStatus(head.status, loop.now())
                : leader.serveLastCopy(head.status)) {
            finish();
        } else {
            storeOrPass(head, body, judge(head.status, head.statusLine(), headers, from), facts);
        }
        checkSoon();
    }

    private void storeOrPass(ResponseHead head, MessageBody body, StoragePolicy.Verdict verdict, RequestFacts facts) {
        long length = body.done() ? 0 : head.lines.contentLength;
        if (verdict instanceof StoragePolicy.Store store && fill.begin(new StoredResponse(store.head(), length))) {
            phase = Phase.STORING;
            phaseNanos = loop.now();
            giveEditsToLeader(facts, ONLY_FOR_LEADER);
            return;
        }
        StoragePolicy.Pass pass = verdict instanceof StoragePolicy.Pass known ? known : TOO_LARGE;
        // A passing shortage of memory says nothing about the next response.
        boolean isShortage = verdict instanceof StoragePolicy.Store
                && length <= cache.store().maxBodyBytes();
        if (target.request.fetchesAll() && head.status != 304 && !isShortage) {
            cache.pass(fill, pass);
        }
        giveEditsToLeader(facts, name -> true);
        if (leader != null) {
            leader.beginPassing(pass.reason());
        }
        finish();
        phase = Phase.PASSING;
        if (leader != null) {
            leader.exchange().countAnswer(head);
            leader.exchange().onInterceptedHead(head, body);
        }
    }

    private StoragePolicy.Verdict judge(
            int status, String statusLine, List<HttpHeader> headers, @Nullable Endpoint from) {
        if (!target.request.fetchesAll()) {
            return new StoragePolicy.Pass(CacheOutcome.PARTIAL, false);
        }
        // A request that has waited in the queue may have been answered by a newer deployment, or through a child.
        boolean isMeant = from != null
                && !from.isChild()
                && (target.versions.isEmpty() || target.versions.contains(from.version()));
        if (!isMeant) {
            return new StoragePolicy.Pass(CacheOutcome.OTHER_VERSION, true);
        }
        var arrival = new StoragePolicy.Arrival(fill.beganNanos(), loop.now(), Instant.now());
        return StoragePolicy.judge(target.request, status, statusLine, headers, arrival);
    }

    /** Handles a 304 for the stored response (RFC 9111, 4.3.4). */
    private void confirm(StoredResponse stored, List<HttpHeader> headers, @Nullable Endpoint from, RequestFacts facts) {
        StoredHead head = stored.head();
        StoragePolicy.Verdict verdict = judge(head.status(), head.statusLine(), headers, from);
        giveEditsToLeader(facts, ONLY_FOR_LEADER);
        if (verdict instanceof StoragePolicy.Store store) {
            StoredResponse confirmed = new StoredResponse(store.head(), stored.body());
            cache.put(fill, confirmed);
            fill.begin(confirmed);
            fill.complete(stored.body());
        } else if (verdict instanceof StoragePolicy.Pass pass) {
            cache.pass(fill, pass);
            if (leader != null) {
                var own = new StoredHead(head.status(), head.statusLine(), headers, head.audience(), head.lifetime());
                leader.serveAlone(new StoredResponse(own, stored.body()), pass.reason());
            }
        }
        finish();
    }

    private void giveEditsToLeader(RequestFacts facts, Predicate<String> names) {
        for (int i = 0; leader != null && i < facts.responseEdits.count(); i++) {
            if (names.test(facts.responseEdits.get(i).name())) {
                leader.exchange().facts().responseEdits.put(facts.responseEdits.get(i));
            }
        }
    }

    @Override
    public void sendBody(ByteBuf part, boolean last) {
        receivedBytes += part.readableBytes();
        if (phase == Phase.PASSING && leader != null) {
            leader.exchange().onResponseBody(part, last);
            return;
        }
        try {
            if (phase == Phase.STORING) {
                store(part);
            }
        } finally {
            part.release();
        }
    }

    private void store(ByteBuf part) {
        flowingNanos = loop.now();
        // Store the response before a reader has all of it, so that the reader's next request finds it.
        if (receivedBytes == Objects.requireNonNull(fill.response()).length()) {
            complete(fill.appendLast(part));
            return;
        }
        boolean wasOverflowing = fill.isOverflowing();
        fill.append(part);
        if (!wasOverflowing && fill.isOverflowing()) {
            cache.pass(fill, TOO_LARGE);
        }
    }

    /** @param content the whole body, or null if it has overflowed */
    private void complete(byte @Nullable [] content) {
        StoredBody body = content == null ? null : cache.newBody(fill, content);
        if (body != null) {
            cache.put(
                    fill,
                    new StoredResponse(Objects.requireNonNull(fill.response()).head(), body));
        }
        fill.complete(body);
        finish();
    }

    /** Trailers that the head has not announced are not stored (RFC 9111, 3.1). */
    @Override
    public void endResponse(byte[] trailers) {
        if (phase == Phase.STORING) {
            complete(fill.isOverflowing() ? null : fill.content());
        } else if (phase == Phase.PASSING && leader != null) {
            leader.exchange().onResponseEnd(leader, false, trailers);
        }
    }

    @Override
    public void flush() {
        if (leader != null && phase != Phase.STORING) {
            leader.exchange().flushResponse();
        } else if (phase == Phase.STORING) {
            fill.wakeReaders();
        }
    }

    @Override
    public void reply(LocalReply reply, RequestFacts facts, boolean mayPersist) {
        fail(reply);
    }

    @Override
    public void cut(boolean clientStalls) {
        fail(clientStalls ? LocalReply.CLIENT_TIMEOUT : LocalReply.UPSTREAM_RESET);
    }

    private void fail(LocalReply reply) {
        Leader waiting = fill.isComplete() ? null : leader;
        finish();
        if (waiting != null) {
            waiting.fail(reply);
        }
    }

    /** Lets go of the fill. Unless it is complete, its readers have to do without it. */
    private void finish() {
        phase = Phase.FINISHED;
        cache.forget(fill);
        fill.fail();
    }

    @Override
    public void forgetExchange() {
        exchange = null;
        loop.removeFromSweep(this);
        forgetOld();
    }

    private void forgetOld() {
        if (old != null) {
            old.body().unpin();
            old = null;
        }
    }

    @Override
    public void exchangeEnded(boolean requestRead) {}

    @Override
    public void upgraded(
            ResponseHead head, ByteRelay.Events upgrade, EndpointStream endpoint, ByteBuf afterHead, long idleNanos) {
        throw new IllegalStateException("a fetch cannot be upgraded");
    }

    // ---- The client, as the exchange sees it

    private boolean isPassing() {
        return phase == Phase.PASSING && leader != null;
    }

    @Override
    public boolean isWritable() {
        return isPassing() ? client.isWritable() : phase != Phase.STORING || !fill.mustPause(this::checkSoon);
    }

    @Override
    public long pendingMark() {
        return isPassing() ? client.pendingMark() : 0;
    }

    @Override
    public long bytesTaken() {
        return isPassing() ? client.bytesTaken() : receivedBytes;
    }

    @Override
    public long bytesTransmitted() {
        return isPassing() ? client.bytesTransmitted() : receivedBytes;
    }

    @Override
    public long bytesIn() {
        return 0;
    }

    @Override
    public long bytesOut() {
        return receivedBytes;
    }

    @Override
    public ListenerHandle listener() {
        return client.listener();
    }

    @Override
    public ClientPeer peer() {
        return peer;
    }

    @Override
    public Sweepable holder() {
        return this;
    }

    @Override
    public ByteBufAllocator alloc() {
        return TightAllocator.INSTANCE;
    }

    @Override
    public void advance() {}

    // ---- Deadlines and memory

    @Override
    public void sweep(long nowNanos) {
        if (!isWanted(nowNanos)) {
            abort();
        } else if (phase == Phase.STORING && !isWritable()) {
            // The readers have deadlines of their own.
            if (nowNanos - flowingNanos > LAGGARD_NANOS) {
                fill.dropLaggards();
            }
        } else if (exchange != null) {
            flowingNanos = nowNanos;
            exchange.sweep(nowNanos);
        }
    }

    /** A refresh that nobody waits for must not delay a shutdown. */
    @Override
    public void drain() {
        isRefresh &= !exchanges.resources().context().draining();
    }

    @Override
    public void abort() {
        if (exchange != null) {
            exchange.clientGone();
        }
        fail(LocalReply.MEMORY_LIMIT);
    }

    @Override
    public @Nullable Channel clientChannel() {
        return isPassing() ? client.holder().clientChannel() : null;
    }

    @Override
    public Object memoryOwner() {
        return memoryOwner;
    }

    @Override
    public long heapBytes() {
        long window = phase == Phase.STORING && fill.isOverflowing() ? Fill.WINDOW_BYTES : 0;
        return exchange == null
                ? 0
                : exchange.heapBytes()
                        + target.request.bytes()
                        + window
                        + (old == null ? 0 : old.body().readerBytes());
    }

    @Override
    public long heldBytes() {
        return exchange == null ? 0 : exchange.heldBytes();
    }

    @Override
    public long stalledBytes() {
        return exchange == null ? 0 : exchange.stalledBytes();
    }

    @Override
    public long progressMark() {
        return receivedBytes;
    }

    @Override
    public boolean isBusy() {
        return true;
    }
}
