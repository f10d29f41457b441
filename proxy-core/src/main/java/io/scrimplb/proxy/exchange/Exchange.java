package io.scrimplb.proxy.exchange;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.scrimplb.proxy.filter.LogFilter;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.health.Outcome;
import io.scrimplb.proxy.http.BodyStart;
import io.scrimplb.proxy.http.ForwardedClient;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.MalformedBodyException;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.transport.Footprint;
import io.scrimplb.proxy.transport.PausedTransfer;
import io.scrimplb.proxy.transport.RequestPacer;
import io.scrimplb.proxy.transport.TrustedNetworks;
import io.scrimplb.proxy.upstream.Attempt;
import io.scrimplb.proxy.upstream.Upstream;
import java.net.InetAddress;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One request and its response, from the parsed head to the last byte. Routes the request, forwards it at the speed of the
 * endpoint, checks the deadlines, and ends the exchange. Uses the same snapshot from beginning to end.
 *
 * <p>The {@link ClientStream} calls this class. The {@link EndpointSearch} finds the endpoint, and the {@link ResponseRelay} forwards
 * what comes back. All run on one event loop. An exchange that has ended is used again for another request.
 */
public final class Exchange {
    /** How long a head waits for the {@linkplain BodyStart start of its body}, which most clients send at once. */
    private static final long BODY_START_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final ExchangeResources resources;
    private final RequestFacts facts = new RequestFacts();
    private final OutgoingRequest request = new OutgoingRequest();
    private final ExchangeProgress progress = new ExchangeProgress();
    private final RequestPacer.Ticket ticket = new RequestPacer.Ticket(() -> client().isWritable(), this::resumeHeld);
    private final PausedTransfer paused;
    private final ExchangeRecord accounting;
    private final EndpointSearch search;
    private final ResponseRelay response;

    private @Nullable ClientStream client;
    private @Nullable Snapshot snapshot;

    /** Whether to believe the request's forwarding headers. */
    private boolean trusted;

    /** Set while the request waits for a filter, for valid routes or for the {@link RequestPacer}. */
    private @Nullable HeldRequest held;

    /** Whether the search for an endpoint waits for the start of the body, which decides whether the connection can be reused. */
    private boolean awaitsBody;

    private long awaitsBodySinceNanos;

    /** The connection or stream that serves the request; null before there is one and after the response. */
    private @Nullable EndpointStream endpoint;

    /** Bytes of heap for the connection to the endpoint; 0 until the request has a route. */
    private int endpointBytes;

    /** Bytes of heap that were charged to the memory budget. */
    private long chargedBytes;

    Exchange(ExchangeResources resources) {
        this.resources = resources;
        this.paused = new PausedTransfer(resources.loop());
        this.accounting = new ExchangeRecord(resources);
        this.search = new EndpointSearch(resources, this, request, accounting);
        this.response = new ResponseRelay(this, facts, request, search, progress, accounting);
    }

    // ---- The request

    /**
     * Starts with a request whose head was just parsed.
     *
     * @param in bytes after the head; the part that belongs to the body is consumed
     * @param startNanos when the first byte of the request arrived, as {@link System#nanoTime()}
     */
    public void begin(ClientStream from, RequestHead head, ByteBuf in, long startNanos) {
        client = from;
        useLatestSnapshot();
        endpoint = null;
        facts.take(head, resources.requestIds());
        progress.begin(now());
        accounting.begin(from, head, facts, startNanos, proxies());
        boolean mayStart = ticket.begin(from.pacer());
        FilterRunner runner = resources.filterRunner().of(this, from, snapshot(), head, facts, trusted);
        if (mayStart) {
            runner.begin(in);
        } else {
            runner.postpone();
            ticket.enqueue();
        }
    }

    /** Starts with a request of a filter, which has no body and needs no route. Its forwarding headers count. */
    void beginAt(Upstream upstream, ClientStream from, RequestHead head, boolean isQuestion) {
        client = from;
        snapshot = resources.context().snapshot();
        trusted = true;
        endpoint = null;
        facts.take(head, resources.requestIds());
        facts.logged = new LogFilter(false, 0);
        facts.isQuestion = isQuestion;
        progress.begin(now());
        accounting.begin(from, head, facts, now(), TrustedNetworks.NONE);
        accounting.counters(null, upstream);
        forward(upstream, head, Unpooled.EMPTY_BUFFER);
    }

    private void useLatestSnapshot() {
        snapshot = resources.context().snapshot();
        trusted = client().peer().trusted(snapshot().trusted(client().listener()));
    }

    private void resumeHeld() {
        if (held != null) {
            held.resume(passing -> null);
        }
    }

    /** Goes on with a request that has waited. */
    void resume(HeldRequest waited, RequestFilter rest) {
        held = null;
        if (waited.awaitsRoutes()) {
            useLatestSnapshot();
        }
        ClientStream from = client();
        try {
            resources
                    .filterRunner()
                    .of(this, from, snapshot(), waited.head(), facts, trusted)
                    .resume(waited, rest);
            if (client == from && awaitsBody) {
                from.advance();
                flushEndpoint();
            }
        } catch (RuntimeException e) {
            resources.unexpectedFailure(e);
            if (client == from) {
                clientGone();
                from.cut(true);
            }
        }
    }

    /** Sets what the request counts for. */
    void counts(@Nullable RequestCounters counters, @Nullable Route route) {
        accounting.counters(counters, route == null ? null : route.upstream());
    }

    /** The request has to wait before it is forwarded. */
    void hold(HeldRequest waiting) {
        held = waiting;
        request.begin(waiting.head(), true);
        charge();
    }

    /** Does not forward the request, but replies to it. The connection can stay open if the whole body has arrived. */
    void refuse(LocalReply own, RequestHead head, ByteBuf in) {
        request.begin(head, true);
        reply(request.skip(in, client().alloc()) ? own : LocalReply.BAD_BODY);
    }

    /** Sends the request to an endpoint of its route, or to its responder. */
    void forward(Upstream upstream, RequestHead head, ByteBuf in) {
        ClientStream from = client();
        Responder responder = facts.responder;
        // The endpoint may turn out to speak either version of HTTP. The body then gets its chunks when it is sent.
        request.begin(head, responder == null && upstream.connection().protocol() == EndpointProtocol.HTTP);
        request.limit(facts);
        // A question must not use up an endpoint's turn, or the requests that follow would all go to the other
        // endpoints.
        Upstream among = facts.isQuestion ? upstream.copy() : upstream;
        search.begin(among, snapshot().connectTimeout(upstream), from.peer(), from.listener(), head.hasBody());
        search.describe(head, proxies());
        facts.inTree(from, upstream, forwardedClient(), trusted);
        try {
            boolean oneRequest = search.usesConnectionOnce(head, facts.connectionLogin || from.bound() != null);
            RequestWriter.write(head, from.peer(), trusted, facts, oneRequest, request.headBuffer());
            request.put(in, from.alloc());
        } catch (MalformedBodyException e) {
            reply(e.reply());
            return;
        }
        if (responder != null) {
            InetAddress address =
                    ForwardedClient.of(head, proxies(), from.peer().inet());
            send(new ResponderStream(
                    resources, this, responder, request, address, from.peer().secure()));
            charge();
            return;
        }
        boolean encrypted = upstream.connection().protocol() == EndpointProtocol.HTTPS;
        endpointBytes = Footprint.SOCKET + (encrypted ? Footprint.TLS : 0);
        charge();
        awaitsBody = request.bodyStart() == BodyStart.UNKNOWN && !head.expectsContinue && !search.headAsksToClose();
        if (awaitsBody) {
            awaitsBodySinceNanos = now();
        } else {
            search.start(from.bound(), facts);
        }
    }

    /** Forwards more of the request's body. Does nothing until an endpoint takes the request. */
    public void forwardBody(ByteBuf in) {
        if (awaitsBody && in.isReadable()) {
            ClientStream from = client();
            request.inspect(in);
            search.start(from.bound(), facts);
            if (client != from) {
                return;
            }
            awaitsBody = false;
        }
        EndpointStream to = endpoint;
        if (to == null) {
            return;
        }
        try {
            long before = request.dataBytes();
            request.forward(in, to, client().alloc(), now());
            if (request.dataBytes() > before || request.done()) {
                progress.advanced(now());
            }
            charge();
        } catch (MalformedBodyException e) {
            fail(e.reply());
        }
    }

    /**
     * Ends a body that ends with the client's stream. Does nothing until an endpoint takes the request.
     *
     * @param trailers allowed trailer lines, each with its CRLF; may be empty
     */
    public void endBody(byte[] trailers) {
        EndpointStream to = endpoint;
        if (to != null && request.awaitsEnd()) {
            request.end(trailers, to, client().alloc(), now());
            progress.advanced(now());
        }
    }

    /** Whether the request's body has been read to its end. */
    public boolean requestDone() {
        return request.done();
    }

    /** Whether the endpoint takes no more of the request's body at the moment. */
    public boolean endpointIsFull() {
        EndpointStream to = endpoint;
        return to != null && !to.isWritable();
    }

    public void flushEndpoint() {
        EndpointStream to = endpoint;
        if (to != null) {
            to.flush();
        }
    }

    /** The endpoint takes more of the request again. */
    public void endpointWritable() {
        progress.advanced(now());
        client().advance();
        flushEndpoint();
    }

    /** The client takes no more of the response, so the rest of it stays in the connection to the endpoint. */
    void responseWaits(Channel endpointChannel, long remainingBytes) {
        ticket.responseWaits();
        paused.begin(client().holder(), endpointChannel, remainingBytes);
    }

    /** The client takes more of the response again. */
    public void clientWritable() {
        progress.advanced(now());
        EndpointStream from = endpoint;
        if (from != null) {
            ticket.responseMoves();
            paused.end();
            from.setReading(true);
        }
    }

    /** The client's connection or stream has ended. */
    public void clientGone() {
        paused.abandon();
        dropEndpoint();
        end(ErrorCause.CLIENT_ABORTED);
    }

    /** Checks the deadlines. Called at every sweep of the event loop. */
    public void sweep(long nowNanos) {
        accounting.lasts();
        if (held != null
                && held.awaitsRoutes()
                && !ticket.isQueued()
                && !resources.context().routesExpired(nowNanos)) {
            resumeHeld();
        }
        if (awaitsBody && nowNanos - awaitsBodySinceNanos > BODY_START_NANOS) {
            awaitsBody = false;
            search.start(client().bound(), facts);
            return;
        }
        EndpointStream from = endpoint;
        if (from == null) {
            search.sweep(nowNanos);
            return;
        }
        search.attempt().age(nowNanos);
        if (leftEndpoint(from)) {
            return;
        }
        LocalReply overdue = progress.overdue(nowNanos, deadlines(), client(), from, request, facts.expectsContinue);
        if (overdue != null) {
            fail(overdue);
        }
    }

    /** Ends the exchange if a trusted proxy has forwarded it for a banned client. */
    public void endForwarded(Predicate<InetAddress> banned) {
        if (accounting.isForwardedFor(banned)) {
            fail(LocalReply.BANNED);
        }
    }

    @Nullable
    InetAddress forwardedClient() {
        return accounting.forwardedClient();
    }

    /** Number of bytes of the request that wait for the endpoint. */
    public long unsentBytes() {
        EndpointStream to = endpoint;
        return to == null ? 0 : to.unsentBytes();
    }

    /** See {@link EndpointStream#heldBytes}. */
    public long heldBytes() {
        EndpointStream to = endpoint;
        return to == null ? 0 : to.heldBytes();
    }

    /** Calls {@code action} for the connection to the endpoint, if the exchange has one for itself. */
    public void forEachEndpoint(Consumer<Channel> action) {
        Channel own = endpoint == null ? null : endpoint.ownChannel();
        if (own != null) {
            action.accept(own);
        }
    }

    /** Bytes of heap that the exchange takes, with its connection to an endpoint. */
    public long heapBytes() {
        HeldRequest waiting = held;
        EndpointStream to = endpoint;
        return Footprint.EXCHANGE
                + endpointBytes
                + (to == null ? 0 : to.codecBytes())
                + (facts.stages == null ? 0 : facts.stages.heldBytes())
                + request.keptBytes()
                + accounting.keptBytes()
                + (waiting == null ? 0 : waiting.heapBytes());
    }

    /** Charges the memory budget with the change of {@link #heapBytes}. An exchange that has ended gives all back. */
    void charge() {
        long bytes = client == null ? 0 : heapBytes();
        resources.loop().memory().charge(bytes - chargedBytes);
        chargedBytes = bytes;
    }

    /** Ends the exchange to keep the memory budget. The caller closes the client's connection. */
    public void evict() {
        dropEndpoint();
        if (!progress.responseStarted()) {
            accounting.replied(LocalReply.MEMORY_LIMIT.status());
            client().reply(ResponsePipeline.edited(LocalReply.MEMORY_LIMIT, facts.responseEdits), facts, false);
        }
        end(ErrorCause.MEMORY_LIMIT);
    }

    /** What is known about the request. */
    public RequestFacts facts() {
        return facts;
    }

    /** Chooses the endpoint. New connections report to it. */
    public EndpointSearch search() {
        return search;
    }

    /** Takes what the endpoint answers. */
    public ResponseRelay response() {
        return response;
    }

    /** Sends the request to the endpoint that was found. */
    void send(EndpointStream to) {
        endpoint = to;
        progress.advanced(now());
        request.sendTo(to, now());
        // If awaitsBody is set, this was called from forwardBody(), which sends the body when this returns.
        if (!request.done() && !awaitsBody) {
            client().advance();
            to.flush();
        }
    }

    /**
     * Takes the request back from an endpoint whose host is gone, or after the application's timeout for retries. Nothing else is a reason,
     * because the endpoint may be working at it. Returns whether the exchange has left the endpoint.
     */
    private boolean leftEndpoint(EndpointStream from) {
        if (progress.responseStarted() || progress.hasInterims() || from.answering()) {
            return false;
        }
        Attempt attempt = search.attempt();
        attempt.waiting(request.endNanos(), request.done(), from.reused());
        boolean gone = attempt.doubtsHost() && attempt.isHostGone(from.hostSilence());
        if (request.mayResend(false) && (gone || attempt.isRetryDue(request.endNanos())) && attempt.hasBetter()) {
            dropEndpoint();
            attempt.end(Outcome.TIMEOUT);
            search.next();
            return true;
        }
        // While the endpoint is in the spec, its host may come back and answer.
        if (gone && from.endpoint().retired()) {
            fail(LocalReply.UPSTREAM_TIMEOUT);
            return true;
        }
        return false;
    }

    // ---- The end

    /** A response stage or a responder has thrown. No endpoint is to blame. */
    void extensionFailed(Throwable cause) {
        resources.logFailure(cause);
        search.attempt().end(Outcome.ABANDONED);
        fail(LocalReply.INTERNAL_ERROR);
    }

    /** Replies with an error. If the response has begun, cuts it off instead. */
    void fail(LocalReply reply) {
        dropEndpoint();
        if (!progress.responseStarted()) {
            reply(reply);
            return;
        }
        boolean byClient = reply.cause() == ErrorCause.CLIENT_TIMEOUT || reply.cause() == ErrorCause.BANNED;
        ClientStream to = client();
        end(byClient ? reply.cause() : ErrorCause.RESPONSE_CUT);
        to.cut(byClient);
    }

    /** Replies with a response of the proxy itself, and ends the exchange. */
    void reply(LocalReply reply) {
        // After an invalid request nobody knows where the next one begins.
        boolean mayPersist =
                request.done() && reply.cause() != ErrorCause.BAD_REQUEST && reply.cause() != ErrorCause.LISTENER_GONE;
        LocalReply filtered = filtered(reply);
        accounting.replied(filtered.status());
        client().reply(filtered, facts, mayPersist);
        finish(filtered.cause());
    }

    private LocalReply filtered(LocalReply reply) {
        try {
            LocalReply paged = facts.errorPages == null ? reply : facts.errorPages.page(reply, facts.prefersJson);
            LocalReply edited = ResponsePipeline.edited(paged, facts.responseEdits);
            return facts.stages == null ? edited : facts.stages.reply(edited, facts);
        } catch (Throwable e) {
            resources.logFailure(e);
            return ResponsePipeline.edited(LocalReply.INTERNAL_ERROR, facts.responseEdits);
        }
    }

    void finish(@Nullable ErrorCause cause) {
        ClientStream to = client();
        boolean requestRead = request.done();
        end(cause);
        to.exchangeEnded(requestRead);
    }

    /** Counts and logs the exchange, and makes it free for another request. */
    void end(@Nullable ErrorCause cause) {
        awaitsBody = false;
        ticket.end(cause == null);
        paused.end();
        request.drop();
        accounting.end(cause, search.attempt().retries());
        search.attempt().end(Outcome.of(cause));
        search.reset();
        ClientStream from = client();
        client = null;
        snapshot = null;
        facts.drop();
        endpointBytes = 0;
        charge();
        from.forget(this);
        resources.giveBack(this);
    }

    /** The endpoint's stream has ended, or belongs to somebody else now. */
    void forgetEndpoint() {
        endpoint = null;
        paused.end();
    }

    /** Stops the request at its endpoint, or stops waiting for one. */
    void dropEndpoint() {
        EndpointStream to = endpoint;
        HeldRequest waiting = held;
        endpoint = null;
        held = null;
        if (to != null) {
            to.abandon();
        } else if (waiting != null) {
            resources.guarded(waiting::abandon);
        } else {
            search.abandon();
        }
    }

    /** The proxies whose forwarding headers count for this request. */
    private TrustedNetworks proxies() {
        return trusted ? snapshot().trusted(client().listener()) : TrustedNetworks.NONE;
    }

    RequestPacer.Ticket ticket() {
        return ticket;
    }

    @Nullable
    EndpointStream endpoint() {
        return endpoint;
    }

    long now() {
        return resources.loop().now();
    }

    ClientStream client() {
        return Objects.requireNonNull(client, "the exchange has ended");
    }

    /** Those of the request's application. Only after it was forwarded. */
    Snapshot.Deadlines deadlines() {
        return snapshot().deadlines(search.upstream());
    }

    Snapshot snapshot() {
        return Objects.requireNonNull(snapshot, "the exchange has ended");
    }
}
