package io.scrimplb.proxy.exchange;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2Error;
import io.scrimplb.proxy.compress.CompressedCopies;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.exchange.ResponsePipeline.Step;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.LogFilter;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.health.Outcome;
import io.scrimplb.proxy.health.Responsiveness;
import io.scrimplb.proxy.http.BodyStart;
import io.scrimplb.proxy.http.ClientChain;
import io.scrimplb.proxy.http.ForwardedClient;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.MalformedBodyException;
import io.scrimplb.proxy.http.MessageBody;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.address.NetworkSet;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import io.scrimplb.proxy.transport.loop.MemoryLedger;
import io.scrimplb.proxy.upstream.Attempt;
import io.scrimplb.proxy.upstream.ConnectRace;
import io.scrimplb.proxy.upstream.PendingConnection;
import io.scrimplb.proxy.upstream.Upstream;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The state machine for one request and its response. It routes and forwards the request, and enforces timeouts.
 * Configuration changes do not affect a running exchange.
 *
 * <p>The {@link ClientStream} and {@link EndpointStream} report events to the exchange, and any event may end it.
 * Decisions are delegated to {@link FilterRunner}, {@link EndpointSearch} and {@link ExchangeProgress}. Everything runs
 * on one event loop. Finished exchanges are reused for other requests.
 */
public final class Exchange {
    /**
     * The maximum time to delay a request while waiting for the {@linkplain BodyStart first bytes of its body}. These
     * bytes are checked for signs of request smuggling. After a suspicious body, the endpoint connection is not reused.
     */
    private static final long BODY_START_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The state of the request's {@code Expect: 100-continue} (RFC 9110, 10.1.1). */
    private enum Expectation {
        /** The request has none, or the endpoint has sent {@code 100 Continue}. */
        NONE,
        OPEN,
        MET_BY_PROXY
    }

    private final Pool pool;
    private final ExchangeResources resources;
    private final RequestFacts facts = new RequestFacts();
    private final RoutedUrl url = new RoutedUrl(facts);
    private final OutgoingRequest request = new OutgoingRequest();
    private final ResponseWait wait = new ResponseWait();
    private final ExchangeProgress progress;
    private final ExchangeRecord accounting;
    private final EndpointSearch search;
    private final AccessReview review;

    private @Nullable ClientStream client;
    private @Nullable Snapshot snapshot;

    /** Whether the request's forwarding headers are trusted. */
    private boolean trusted;

    /**
     * The suspended request, or null if it is not suspended. A request can be suspended by a filter,
     * or until outdated routes have been refreshed.
     */
    private @Nullable HeldRequest held;

    /**
     * The exchange of a subrequest that a filter has sent, for example to an authentication server. It may already have
     * ended, so read it through {@link #runningSubrequest}.
     */
    private @Nullable Exchange subrequest;

    /**
     * Whether we are waiting for the start of the request body before choosing an endpoint. The first bytes are checked
     * for signs of request smuggling.
     */
    private boolean awaitsBody;

    private long awaitsBodySinceNanos;

    private Expectation expectation = Expectation.NONE;

    /** The connection or stream to the endpoint. Null until the request is sent, and null again after the response. */
    private @Nullable EndpointStream endpoint;

    /**
     * Whether the endpoint began to respond before it had been sent the whole request. If so, its connection cannot be
     * reused.
     */
    private boolean answeredEarly;

    /** Estimated heap use of the endpoint connection, or 0 until the request has been routed. */
    private int endpointBytes;

    /** Bytes of heap that were charged to the memory budget. */
    private long chargedBytes;

    private Exchange(Pool pool) {
        this.pool = pool;
        this.resources = pool.resources;
        this.accounting = new ExchangeRecord(resources);
        this.review = new AccessReview(resources.context(), facts, url);
        this.search = new EndpointSearch(resources, request, accounting);
        this.progress = new ExchangeProgress(search.attempt());
    }

    // ---- The request

    /**
     * Starts handling a request whose head has just been parsed.
     *
     * @param in the bytes following the head, from which the body is consumed
     * @param startNanos the {@link System#nanoTime()} at which the first byte of the request arrived
     */
    public void begin(ClientStream from, RequestHead head, ByteBuf in, long startNanos) {
        client = from;
        review.begin(now());
        useLatestSnapshot();
        endpoint = null;
        facts.take(head, resources.requestIds());
        progress.begin(now());
        accounting.begin(from, head, facts, startNanos, proxies());
        if (isFromLoadBalancer()) {
            respondUnchanged(head, in);
            return;
        }
        dispatch(filtersFor(head).begin(), head, in);
    }

    /**
     * Returns whether this request was forwarded to us by a load balancer. If so, the sender has already routed and
     * filtered it, and is responsible for its timeouts.
     */
    private boolean isFromLoadBalancer() {
        return client().listener().responder() != null;
    }

    private void respondUnchanged(RequestHead head, ByteBuf in) {
        request.begin(head, false);
        request.headBuffer().clear();
        head.copyTo(request.headBuffer());
        try {
            request.put(in, client().alloc());
        } catch (MalformedBodyException e) {
            reply(e.reply());
            return;
        }
        sendTo(Objects.requireNonNull(client().listener().responder()));
    }

    private void sendTo(Responder responder) {
        facts.responder = responder;
        endpointBytes = 0;
        send(Objects.requireNonNull(pool.responders).apply(this));
        charge();
    }

    private void useLatestSnapshot() {
        snapshot = resources.context().snapshot();
        trusted = client().peer().trusted(snapshot().trusted(client().listener()));
    }

    /** Resumes a suspended request. */
    private void resume(RequestFilter rest) {
        HeldRequest waited = Objects.requireNonNull(held);
        held = null;
        subrequest = null;
        if (waited.awaitsRoutes()) {
            useLatestSnapshot();
        }
        ClientStream from = client();
        try {
            dispatch(filtersFor(waited.head()).resume(waited, rest), waited.head(), Unpooled.EMPTY_BUFFER);
            if (client == from && awaitsBody) {
                from.advance();
                flushEndpoint();
            }
        } catch (RuntimeException e) {
            resources.reportUnexpectedFailure(e);
            if (client == from) {
                clientGone();
                from.cut(true);
            }
        }
    }

    private FilterRunner filtersFor(RequestHead head) {
        return pool.filters.setRequest(client(), accounting.forwardedClient(), snapshot(), head, facts, trusted);
    }

    /** Suspends, forwards or rejects the request, depending on what its filters have just decided. */
    private void dispatch(boolean passes, RequestHead head, ByteBuf in) {
        FilterRunner filters = pool.filters;
        HeldRequest waiting = filters.held();
        Upstream upstream = filters.upstream();
        LocalReply refusal = filters.reply();
        accounting.attributeTo(filters.counters(), upstream);
        filters.clear();
        if (waiting != null) {
            hold(waiting);
        } else if (passes && upstream != null) {
            url.remember(head, client().listener(), snapshot());
            forward(upstream, head, in);
        } else {
            // Discard the body of the rejected request. If all of it has already arrived, the connection can serve
            // another request.
            request.begin(head, true);
            reply(request.skip(in, client().alloc()) ? Objects.requireNonNull(refusal) : LocalReply.BAD_BODY);
        }
    }

    private void hold(HeldRequest waiting) {
        held = waiting;
        waiting.onResume(this::resume);
        request.begin(waiting.head(), true);
        charge();
        SubrequestStream subrequestStream = waiting.subrequestStream();
        if (subrequestStream != null) {
            // Start the subrequest in a separate task, because all exchanges on an event loop share buffers that this
            // request is still using.
            resources.loop().executor().execute(() -> resources.runGuarded(() -> ask(waiting, subrequestStream)));
        }
    }

    private void ask(HeldRequest waiting, SubrequestStream subrequestStream) {
        if (held != waiting) {
            return;
        }
        // A path query has the client's headers, so it goes only where the client's request may go.
        boolean isPathQuery = subrequestStream.isPathQuery();
        Upstream upstream = subrequestStream.findUpstream(
                isPathQuery ? snapshot() : resources.context().snapshot());
        RequestHead head = upstream == null
                ? null
                : subrequestStream.begin(resources.loop().tick());
        if (upstream != null && head != null) {
            subrequest = pool.take();
            if (isPathQuery) {
                subrequest.url.remember(waiting.head(), client().listener(), snapshot());
            }
            subrequest.beginSubrequest(upstream, subrequestStream, head);
        }
    }

    /**
     * Starts a request that a filter makes, for example to an authentication server. The request has no body and goes
     * straight to {@code upstream} without being routed. The proxy built it, so its forwarding headers are trusted.
     */
    private void beginSubrequest(Upstream upstream, SubrequestStream from, RequestHead head) {
        client = from;
        snapshot = resources.context().snapshot();
        trusted = true;
        endpoint = null;
        facts.take(head, resources.requestIds());
        facts.logged = LogFilter.OFF;
        facts.isPathQuery = from.isPathQuery();
        // The answer decides whether a client is admitted.
        facts.isProtected = true;
        progress.begin(now());
        accounting.begin(from, head, facts, now(), NetworkSet.NONE);
        accounting.attributeTo(null, upstream);
        forward(upstream, head, Unpooled.EMPTY_BUFFER);
    }

    /**
     * Starts the request with which the cache fetches a response for {@code leader}. That request has passed the filters, and
     * this one takes over their decisions.
     *
     * @param conditions further changes to the request headers
     */
    void beginFetch(ClientStream from, Exchange leader, RequestHead head, List<HeaderEdit> conditions) {
        Upstream upstream = leader.search.upstream();
        client = from;
        snapshot = leader.snapshot();
        trusted = leader.trusted;
        endpoint = null;
        facts.take(head, resources.requestIds());
        facts.inherit(leader.facts, head, resources.requestIds());
        conditions.forEach(facts.requestEdits::put);
        facts.location.remember(head, from.peer().secure() || (trusted && ForwardedClient.usedHttps(head)), null);
        progress.begin(now());
        accounting.begin(from, head, facts, now(), proxies());
        accounting.attributeTo(null, upstream);
        url.remember(head, from.listener(), snapshot());
        forward(upstream, head, Unpooled.EMPTY_BUFFER);
    }

    /**
     * Returns the exchange of the subrequest that a filter is waiting for, or null if there is none. A finished
     * subrequest is never returned, because its exchange object may already have been reused for another client.
     */
    private @Nullable Exchange runningSubrequest() {
        return subrequest != null && held != null && subrequest.client == held.subrequestStream() ? subrequest : null;
    }

    /** Sends the request to an endpoint of its route, or to its responder. */
    private void forward(Upstream upstream, RequestHead head, ByteBuf in) {
        ClientStream from = client();
        Responder responder = facts.responder;
        // If the upstream is configured for HTTP/1.1, frame the body for that protocol right away. In all other cases,
        // leave the choice of framing until the body is sent.
        request.begin(head, responder == null && upstream.connection().protocol() == EndpointProtocol.HTTP);
        request.limit(facts);
        expectation = facts.expectsContinue ? Expectation.OPEN : Expectation.NONE;
        // Internal lookups, such as asking which file a URL maps to, must not disturb the round-robin order of real
        // requests. Run these lookups on a copy of the upstream.
        Upstream among = facts.isPathQuery ? upstream.copy() : upstream;
        search.begin(among, snapshot().connectTimeout(upstream), from.peer(), from.listener(), head.hasBody());
        EndpointStream cached =
                facts.cache == null ? null : Objects.requireNonNull(pool.cache).intercept(this, head);
        if (cached != null) {
            endpoint = cached;
            request.markSent(now());
            charge();
            // Like a reply of the proxy's own, this may end the exchange.
            cached.send(request);
            return;
        }
        search.describe(head, proxies());
        search.sharing().begin(head, from.origin(accounting.forwardedClient()), facts.isProtected);
        facts.recordForwarding(from.listener().forParents(), upstream, accounting.clientAddress(), trusted);
        facts.addScriptContext(head, from.peer(), upstream);
        try {
            boolean oneRequest = search.usesConnectionOnce(head, facts.connectionLogin || from.bound() != null);
            RequestWriter.write(head, from.peer(), trusted, facts, oneRequest, request.headBuffer());
            request.put(in, from.alloc());
        } catch (MalformedBodyException e) {
            reply(e.reply());
            return;
        }
        if (responder != null) {
            sendTo(responder);
            return;
        }
        boolean encrypted = upstream.connection().protocol() == EndpointProtocol.HTTPS;
        endpointBytes = Footprint.SOCKET + (encrypted ? Footprint.TLS : 0);
        charge();
        awaitsBody = request.bodyStart() == BodyStart.UNKNOWN && !head.expectsContinue && !search.headAsksToClose();
        if (awaitsBody) {
            awaitsBodySinceNanos = now();
        } else {
            findEndpoint();
        }
    }

    /** Forwards more of the request body. Does nothing until the request has an endpoint. */
    public void forwardBody(ByteBuf in) {
        if (awaitsBody && in.isReadable()) {
            ClientStream from = client();
            request.inspect(in);
            findEndpoint();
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
            sendBody(to, request.nextPart(in, client().alloc(), now()));
            if (request.dataBytes() > before || request.done()) {
                progress.advanced(now());
            }
            charge();
        } catch (MalformedBodyException e) {
            fail(e.reply());
        }
    }

    /**
     * Tells the endpoint that the request body is complete, after the client has ended its stream. Has no effect before
     * the request has been sent to an endpoint.
     *
     * @param trailers the trailer lines to forward, each ending in CRLF; may be empty
     */
    public void endBody(byte[] trailers) {
        EndpointStream to = endpoint;
        if (to != null && request.awaitsEnd()) {
            sendBody(to, request.lastPart(trailers, client().alloc(), now()));
            progress.advanced(now());
        }
    }

    private void sendBody(EndpointStream to, @Nullable ByteBuf part) {
        boolean done = request.done();
        boolean last = done && request.trailers().length == 0;
        if (part != null) {
            to.sendBody(part, last);
        }
        if (done && (part == null || !last)) {
            to.endBody(request.trailers());
        }
    }

    /** Returns whether the request body has been read completely. */
    public boolean requestDone() {
        return request.done();
    }

    /**
     * Returns whether to send the response although the client has shut down its sending side. Ordinary clients may do
     * that after a complete request, but a load balancer does so only to abort.
     */
    public boolean survivesHalfClose() {
        return request.isDiscarding() || (request.done() && !isFromLoadBalancer());
    }

    /**
     * Records that the client has shut down its sending side. That is all that we see when an HTTP/1.1 client gives up, but
     * the exchange goes on, in case the client still reads.
     */
    public void onHalfClose() {
        wait.markVisitorLeft();
        recordIfVisitorFailed();
    }

    /** Returns whether the endpoint currently cannot accept more of the request body. */
    public boolean endpointIsFull() {
        EndpointStream to = endpoint;
        return to != null && (!to.isWritable() || request.hasReachedDiscardLimit());
    }

    public void flushEndpoint() {
        EndpointStream to = endpoint;
        if (to != null) {
            to.flush();
        }
    }

    /** Resumes forwarding the request body when the endpoint becomes writable. */
    public void onEndpointWritable() {
        progress.advanced(now());
        client().advance();
        flushEndpoint();
    }

    /**
     * Returns whether an HTTP/1.1 endpoint must be told to close its connection, so that it cannot take an unread part of
     * the body for a request. NTLM needs its connection, but anybody can claim to use it, so the application must have
     * asked for it.
     */
    public boolean bodyEndsConnection() {
        return request.bodyStart() != BodyStart.HARMLESS
                || (facts.bodyMayBypassFilters && !(facts.connectionLogin && search.offersConnectionLogin()));
    }

    public RequestFacts facts() {
        return facts;
    }

    /** Returns the object that decides which endpoint and connection this request uses. */
    public EndpointSearch search() {
        return search;
    }

    ExchangeRecord record() {
        return accounting;
    }

    /** Returns a new copy of the head of a routed request. */
    RequestHead routedHead() {
        return url.head();
    }

    boolean isTrusted() {
        return trusted;
    }

    /** Restarts the timeout for an endpoint that sends nothing. */
    void markProgress() {
        progress.advanced(now());
    }

    OutgoingRequest request() {
        return request;
    }

    /** Returns a copy of the request head, together with the client's address and whether the client uses TLS. */
    RequestInfo describe(RequestHead head) {
        boolean secure = isFromLoadBalancer()
                ? ForwardedClient.usedHttps(head)
                : client().peer().secure();
        return FilteredRequest.copyOf(head, accounting.clientAddress(), secure);
    }

    // ---- Finding an endpoint

    private void findEndpoint() {
        BoundConnections.Connection bound = facts.isPathQuery ? null : search.takeBound(client().bound());
        if (bound == null) {
            tryNextEndpoint();
        } else {
            facts.connectionLogin = true;
            send(pool.connector(EndpointProtocol.HTTP).reuse(bound, this));
        }
    }

    /**
     * Tries the next endpoint. If none is left and no connection is being opened, the request is either queued or
     * answered with the error of its last failed attempt.
     */
    private void tryNextEndpoint() {
        Endpoint next = search.attempt().pickNext();
        if (next != null) {
            use(next);
        } else if (!search.isConnecting() && !search.awaitPort(this::useAgain)) {
            LocalReply failure = search.waitOrGiveUp(latestUpstream(), this::recheckQueued);
            if (failure != null) {
                reply(failure);
            }
        }
    }

    /** Returns the application as of the latest snapshot, or null if the request must not follow it there. */
    private @Nullable Upstream latestUpstream() {
        return url.follow(search.upstream(), resources.context().snapshot());
    }

    private void recheckQueued() {
        Upstream latest = latestUpstream();
        LocalReply failure = search.reasonToStopWaiting(latest, this::clientChain);
        if (failure != null) {
            reply(failure);
        } else if (latest != null && search.takeTurn(latest)) {
            tryNextEndpoint();
        }
    }

    private ClientChain clientChain() {
        InetAddress address = accounting.clientAddress();
        return client() instanceof SubrequestStream
                ? ClientChain.of(address)
                : new ClientChain(address, snapshot().visitors(client().listener(), address, url.head()), proxy -> {});
    }

    private void use(Endpoint chosen) {
        if (facts.isPathQuery && !chosen.mayChangePath()) {
            search.attempt().end(Outcome.ABANDONED);
            reply(LocalReply.of(DestinationCheck.ANSWER_STATUS));
            return;
        }
        if (chosen.state().local() instanceof Responder responder) {
            search.reused(chosen);
            sendTo(responder);
            return;
        }
        EndpointStream idle =
                search.needsNewConnection() ? null : connector().reuse(chosen, this, search.maxIdleNanos());
        if (idle == null) {
            connect(chosen);
        } else {
            search.reused(chosen);
            send(idle);
        }
    }

    private void useAgain(Endpoint chosen) {
        search.attempt().repeatWith(chosen);
        use(chosen);
    }

    private void connect(Endpoint chosen) {
        ConnectRace.Entrant entrant = search.connecting(chosen);
        entrant.setPending(connector().connect(search.upstream(), chosen, this, search.connectTimeout()));
    }

    private Connector connector() {
        return pool.connector(search.upstream().connection().protocol());
    }

    /** Sends the request on a connection that has just been opened. */
    public void connected(EndpointStream connection) {
        search.connected(connection);
        send(connection);
    }

    /** Continues with the next endpoint after a connection could not be opened. */
    public void connectFailed(EndpointState to, Throwable cause) {
        search.connectFailed(to, cause);
        tryNextEndpoint();
    }

    /** Sends the request to the endpoint that was found. */
    private void send(EndpointStream to) {
        endpoint = to;
        progress.advanced(now());
        request.markSent(now());
        to.send(request);
        to.flush();
        // Start forwarding the request body. If awaitsBody is set, we were called from forwardBody(), which will
        // forward the body itself.
        if (!request.done() && !awaitsBody) {
            client().advance();
            to.flush();
        }
    }

    // ---- The response

    /** Forwards an interim response (1xx). Some applications send many of them to show that they are still working. */
    public void onInterimResponse(ResponseHead head) {
        progress.countInterim();
        if (head.status == 100) {
            // Some clients take a second 100 for the final response.
            if (expectation == Expectation.MET_BY_PROXY) {
                return;
            }
            expectation = Expectation.NONE;
        }
        if (facts.atLeastHttp11 && !isPreflight()) {
            facts.responseEdits.dropReserved(head.lines);
            client().sendInterim(head);
            written();
        }
    }

    /** Returns whether the client is holding its body back until it receives {@code 100 Continue}. */
    private boolean awaitsContinue() {
        return expectation == Expectation.OPEN && !request.done() && !request.moreSent();
    }

    /**
     * Returns whether to send {@code 100 Continue} on behalf of the endpoint. Some servers ignore the expectation and
     * wait for the body, while the client waits for them. A responder or a child load balancer sends its own.
     */
    private boolean isContinueDue(long nowNanos) {
        Endpoint chosen = search.attempt().endpoint();
        return awaitsContinue()
                && !progress.responseStarted()
                && facts.responder == null
                && (chosen == null || !chosen.isChild())
                && nowNanos - request.endNanos() > deadlines().expectContinue();
    }

    private void sendContinue() {
        expectation = Expectation.MET_BY_PROXY;
        ResponseHead head = resources.responseHead();
        head.setContinue();
        client().sendInterim(head);
        written();
        flushResponse();
    }

    private boolean isPreflight() {
        return facts.rewritten != null && facts.rewritten.isPreflight();
    }

    /**
     * Forwards the head of the final response.
     *
     * @param body configured by this method to read the response body
     */
    public void onResponseHead(ResponseHead head, MessageBody body) {
        if (head.status < 300 && client().mustUpgrade()) {
            fail(LocalReply.BAD_RESPONSE);
            return;
        }
        DeclineReason declined = search.declined(head, facts.responseEdits);
        if (declined != null && !progress.hasInterims()) {
            dropEndpoint();
            search.recordDecline(declined, head.status);
            tryNextEndpoint();
            return;
        }
        facts.responseEdits.dropReserved(head.lines);
        facts.responseEdits.selectStatus(head.status);
        search.setCookie(head, facts.responseEdits);
        if (facts.location.mayChange(head, facts.responseEdits, search.attempt().endpoint())) {
            facts.pipeline(resources).add(facts.location);
        }
        countAnswer(head);
        facts.connectionLogin |= head.connectionLogin;
        if (endpoint != null) {
            search.responded(head, endpoint);
        }
        startResponse(head, body);
    }

    /** Forwards a response head that comes from the {@link Interceptor}, so that there is no endpoint to learn about. */
    void onInterceptedHead(ResponseHead head, MessageBody body) {
        facts.responseEdits.dropReserved(head.lines);
        facts.responseEdits.selectStatus(head.status);
        startResponse(head, body);
    }

    /**
     * Forwards the head of a response whose whole body is at hand, so that a compressed copy of it can be used.
     *
     * @return the body that belongs to the head as it was sent
     */
    byte[] withCopies(CompressedCopies body, Runnable forwardHead) {
        ResponsePipeline stages = facts.stages;
        if (stages != null) {
            stages.offer(body);
        }
        forwardHead.run();
        return stages == null ? body.original() : stages.chosenCopy(body);
    }

    private void startResponse(ResponseHead head, MessageBody body) {
        responded(head.status);
        if (head.lines.contentLength == HeaderLines.NO_LENGTH) {
            search.attempt().openEnded(head.isEventStream());
            if (head.isEventStream()) {
                accounting.markAsStream();
            }
        }
        MessageBody framing = body;
        if (facts.stages != null) {
            try {
                framing = facts.stages.head(head, body, facts.responseEdits, facts.isHead);
            } catch (Throwable e) {
                extensionFailed(e);
                return;
            }
            charge();
        }
        progress.startResponse(allowPause(head));
        EndpointStream from = endpoint;
        answeredEarly = !request.done() || from == null || !from.isSent();
        request.drop();
        client().sendHead(head, facts, framing, request.done());
        written();
    }

    /** Quick static files, redirects and errors do not count, because they stay quick when the pages behind them hang. */
    void countAnswer(ResponseHead head) {
        Responsiveness application = accounting.responsiveness();
        if (wait.isLong()) {
            if (head.status < 500) {
                wait.markAnswered();
            }
        } else if (application != null && application.isWatched() && head.status < 300 && !head.hasLastModified()) {
            application.countQuickPage(accounting.path());
        }
    }

    private @Nullable PauseAllowance allowPause(ResponseHead head) {
        long length = head.lines.contentLength;
        Channel connection = client().holder().clientChannel();
        if (connection == null || (length != HeaderLines.NO_LENGTH && length < PauseAllowance.MIN_RESPONSE_BYTES)) {
            return null;
        }
        PauseAllowance allowance = new PauseAllowance(
                resources, client().listener(), connection, deadlines().tunnelIdle());
        client().allowPause(allowance);
        return allowance;
    }

    /**
     * Forwards part of the response body.
     *
     * @param part the data, which this method releases
     * @param last whether this part completes the response, including any trailers
     */
    public void onResponseBody(ByteBuf part, boolean last) {
        ResponsePipeline stages = facts.stages;
        if (stages != null && stages.transforms()) {
            transform(stages, part, Step.CONTINUE);
            return;
        }
        client().sendBody(part, last);
        written();
    }

    /**
     * Returns the client's channel if the response body may be written to it directly, bypassing {@link #onResponseBody}.
     * Returns null otherwise.
     */
    public @Nullable Channel bypass() {
        return facts.stages != null && facts.stages.transforms() ? null : client().plainChannel();
    }

    /** Returns the client if the response body may be sent to it straight from a file, otherwise null. */
    @Nullable
    ClientStream fileTarget() {
        return bypass() != null && client().maySendFile() ? client() : null;
    }

    /** Counts body bytes that were written directly to the {@link #bypass} channel. */
    public void bypassed(int bytes) {
        client().countOut(bytes);
        written();
    }

    /** Transforms part of the body and sends the result. Returns false if the exchange has ended. */
    private boolean transform(ResponsePipeline stages, ByteBuf part, Step step) {
        ByteBuf output;
        try {
            output = stages.transform(part, step);
        } catch (Throwable e) {
            extensionFailed(e);
            return false;
        }
        charge();
        if (output != null) {
            client().sendBody(output, false);
        }
        written();
        return facts.stages == stages;
    }

    private void written() {
        progress.advanced(now());
        followClient();
    }

    /** Pauses reading from the endpoint if the client is not writable. */
    private void followClient() {
        EndpointStream from = endpoint;
        if (from != null && !client().isWritable()) {
            from.setReading(false);
        }
    }

    /** Flushes any response transformations, such as compression, and sends all buffered data to the client. */
    public void flushResponse() {
        ClientStream to = client();
        ResponsePipeline stages = facts.stages;
        if (stages != null && stages.needsFlush()) {
            transform(stages, Unpooled.EMPTY_BUFFER, Step.FLUSH);
        }
        to.flush();
        // Pause reading from the endpoint if the flush has filled the client's socket buffer.
        followClient();
    }

    /**
     * Completes the response.
     *
     * @param reusable whether the endpoint accepts another request on the connection
     * @param trailers trailer lines that were not sent with the body, each ending in CRLF; may be empty
     */
    public void onResponseEnd(EndpointStream connection, boolean reusable, byte[] trailers) {
        endpoint = null;
        search.attempt().end(Outcome.ANSWERED);
        search.giveBack(connection, reusable && request.done() && !answeredEarly, facts.connectionLogin, client());
        byte[] passed = isPreflight() ? new byte[0] : trailers;
        ResponsePipeline stages = facts.stages;
        if (stages == null || !stages.transforms()) {
            client().endResponse(passed);
            finish(null);
        } else if (transform(stages, Unpooled.EMPTY_BUFFER, Step.FINISH)) {
            ByteBuf lastChunk = stages.framing().end(passed, client().alloc());
            if (lastChunk != null) {
                client().sendBody(lastChunk, true);
            }
            client().endResponse(stages.framing().trailers());
            finish(null);
        }
    }

    /**
     * Handles a 101 response, after which bytes are relayed unchanged in both directions.
     *
     * @param afterHead the bytes following the response head, which the caller releases
     * @return null if the upgrade is accepted, otherwise a constant string that describes the error
     */
    public @Nullable String upgraded(ResponseHead head, EndpointStream connection, ByteBuf afterHead) {
        String fault = UpgradedExchange.fault(head, facts, request.done() && connection.isSent());
        if (fault != null) {
            return fault;
        }
        facts.responseEdits.dropReserved(head.lines);
        facts.responseEdits.selectStatus(head.status);
        responded(head.status);
        search.attempt().openEnded(true);
        accounting.markAsStream();
        request.drop();
        endpoint = null;
        ClientStream from = client();
        UpgradedExchange upgrade =
                new UpgradedExchange(from, search.upstream().name(), search.attempt(), accounting, review);
        from.upgraded(head, upgrade, connection, afterHead, deadlines().tunnelIdle());
        return null;
    }

    private void responded(int status) {
        wait.end();
        search.attempt().responded(status, request.endNanos(), client().peer().inet());
        accounting.responded(status);
    }

    /**
     * Fails the exchange because the response is invalid. The caller must close the connection or stream.
     *
     * @param fault a constant string that describes the error
     * @param excerpt the invalid bytes (see {@link io.scrimplb.proxy.transport.MessageExcerpt}); may be empty
     */
    public void failBadResponse(@Nullable String fault, String excerpt) {
        search.logBadResponse(String.valueOf(fault), excerpt);
        endpoint = null;
        fail(LocalReply.BAD_RESPONSE);
    }

    /**
     * Handles an endpoint connection that closed before the response was complete. Retries the request if that is safe.
     */
    public void endpointLost(EndpointStream connection) {
        endpoint = null;
        if (progress.responseStarted() || (progress.hasInterims() && facts.atLeastHttp11)) {
            fail(LocalReply.UPSTREAM_RESET);
        } else if (connection.answering()) {
            failBadResponse("the connection was closed in the middle of the response header", "");
        } else if (!request.mayResend(connection.untouched())) {
            fail(LocalReply.UPSTREAM_RESET);
        } else {
            Endpoint again = search.lost(connection);
            if (again == null) {
                tryNextEndpoint();
            } else {
                connect(again);
            }
        }
    }

    /** Handles an HTTP/2 stream that the endpoint reset before the response was complete. */
    public void endpointReset(EndpointStream stream, Http2Error code) {
        ClientStream to = client();
        if (!to.takesReset() || (stream.untouched() && request.mayResend(true))) {
            endpointLost(stream);
            return;
        }
        endpoint = null;
        if (code == Http2Error.CANCEL) {
            // A CANCEL from the endpoint need not mean that it is faulty: a gRPC server sends one when the deadline
            // chosen by the client expires. Do not count it as a failure.
            search.attempt().end(Outcome.ABANDONED);
        } else if (!progress.responseStarted()) {
            accounting.failed(ErrorCause.UPSTREAM_RESET);
        }
        end(progress.responseStarted() ? ErrorCause.RESPONSE_CUT : ErrorCause.UPSTREAM_RESET);
        to.reset(code);
    }

    /**
     * Records a gRPC status that indicates a server error. Must be called after the response head and before the
     * response ends.
     */
    public void callFailed() {
        search.attempt().failedAfterHead(client().peer().inet());
        accounting.failed(ErrorCause.GRPC_ERROR);
    }

    /** Resumes reading the response when the client becomes writable. */
    public void onClientWritable() {
        progress.advanced(now());
        EndpointStream from = endpoint;
        if (from != null) {
            from.setReading(true);
        }
    }

    // ---- Deadlines and memory

    /** Checks the deadlines. Called at every sweep of the event loop. */
    public void sweep(long nowNanos) {
        accounting.updateUsage();
        if (isFromLoadBalancer()) {
            return;
        }
        Exchange asking = runningSubrequest();
        if (asking != null && asking.client instanceof SubrequestStream subrequestStream) {
            LocalReply exceeded = subrequestStream.exceededLimit(nowNanos);
            if (exceeded == null) {
                asking.sweep(nowNanos);
            } else {
                asking.fail(exceeded);
            }
            return;
        }
        if (held != null && held.awaitsRoutes() && !resources.context().routesExpired(nowNanos)) {
            held.resume(passing -> null);
        }
        if (awaitsBody && nowNanos - awaitsBodySinceNanos > BODY_START_NANOS) {
            awaitsBody = false;
            findEndpoint();
            return;
        }
        trackWait(nowNanos);
        EndpointStream from = endpoint;
        if (from == null) {
            if (search.attempt().isWaiting()) {
                recheckQueued();
            } else if (search.isSlow(nowNanos)) {
                tryNextEndpoint();
            }
            return;
        }
        from.sweep();
        search.attempt().updateAge(nowNanos);
        if (endIfRevoked(nowNanos) || resendIfUnresponsive(from)) {
            return;
        }
        if (isContinueDue(nowNanos)) {
            sendContinue();
            return;
        }
        LocalReply overdue = progress.overdue(nowNanos, deadlines(), client(), from, request, awaitsContinue());
        if (overdue != null) {
            fail(overdue);
        }
    }

    /** Measures how long the visitor has been waiting for the application. The time of an upload does not count. */
    private void trackWait(long nowNanos) {
        Responsiveness application = accounting.responsiveness();
        if (application == null || progress.responseStarted() || held != null || awaitsBody || facts.wantsEvents) {
            return;
        }
        EndpointStream to = endpoint;
        if (to == null || request.done() || !to.isWritable()) {
            wait.sweep(
                    application,
                    accounting.clientAddress(),
                    facts.wantsPage,
                    search.attempt().isWaiting(),
                    nowNanos);
            recordIfVisitorFailed();
        } else {
            wait.end();
        }
    }

    private void recordIfVisitorFailed() {
        if (wait.hasFailedVisitor()) {
            accounting.record(ErrorCause.NO_ANSWER, search.attempt().retries());
        }
    }

    /** Ends the request if its client would no longer be admitted, and returns whether it did. */
    private boolean endIfRevoked(long nowNanos) {
        ClientStream to = client();
        LocalReply refusal = to instanceof SubrequestStream || facts.isFetch
                ? null
                : review.refusal(to, search.upstream().name(), nowNanos);
        if (refusal == null) {
            return false;
        }
        dropEndpoint();
        search.attempt().end(Outcome.ABANDONED);
        if (progress.responseStarted()) {
            end(ErrorCause.NOT_ALLOWED);
            to.cut(true);
        } else {
            reply(refusal);
        }
        return true;
    }

    /**
     * Resends the request elsewhere if its endpoint is unresponsive, and if that is safe. The request fails
     * only as a last resort, when its endpoint is both unreachable and no longer configured.
     *
     * @return true if the request was resent or has failed, false if it keeps waiting
     */
    private boolean resendIfUnresponsive(EndpointStream from) {
        if (progress.responseStarted() || progress.hasInterims() || from.answering()) {
            return false;
        }
        Attempt attempt = search.attempt();
        if (request.done()) {
            attempt.recordWait(request.endNanos());
        }
        boolean gone = attempt.needsHostCheck() && attempt.isHostGone(from.hostSilence());
        if (request.mayResend(false) && (gone || attempt.isRetryDue(request.endNanos())) && attempt.hasBetter()) {
            dropEndpoint();
            attempt.end(Outcome.TIMEOUT);
            tryNextEndpoint();
            return true;
        }
        // An unreachable host may recover, so give up only if the endpoint has also been removed from the
        // configuration.
        if (gone && from.endpoint().retired()) {
            fail(LocalReply.UPSTREAM_TIMEOUT);
            return true;
        }
        return false;
    }

    /**
     * Fails the request if it comes from a banned client behind a trusted proxy. The proxy's connection also carries
     * other clients, so it cannot simply be closed.
     */
    public void endForwarded(Predicate<InetAddress> banned) {
        if (accounting.isForwardedFor(banned)) {
            fail(LocalReply.BANNED);
        }
    }

    /** Returns the number of request bytes waiting to be sent to the endpoint. */
    public long unsentBytes() {
        EndpointStream to = endpoint;
        return to == null ? 0 : to.unsentBytes();
    }

    /** See {@link EndpointStream#heldBytes}. */
    public long heldBytes() {
        EndpointStream to = endpoint;
        return to == null ? 0 : to.heldBytes();
    }

    /** Returns the client address that a trusted proxy or load balancer has reported, or null if there is none. */
    public @Nullable InetAddress forwardedClient() {
        return accounting.forwardedClient();
    }

    /** See {@link EndpointStream#stalledBytes}. */
    public long stalledBytes() {
        return endpoint == null ? 0 : endpoint.stalledBytes();
    }

    /** Returns the heap used by this exchange, including its endpoint connection. */
    public long heapBytes() {
        HeldRequest waiting = held;
        EndpointStream to = endpoint;
        Exchange asking = runningSubrequest();
        return Footprint.EXCHANGE
                + (asking == null ? 0 : asking.heapBytes())
                + endpointBytes
                + (to == null ? 0 : to.codecBytes())
                + (facts.stages == null ? 0 : facts.stages.heldBytes())
                + request.keptBytes()
                + url.keptBytes()
                + accounting.keptBytes()
                + (waiting == null ? 0 : waiting.heapBytes());
    }

    /** Reports this exchange's current {@link #heapBytes} to the memory budget. A finished exchange reports 0. */
    void charge() {
        long bytes = client == null ? 0 : heapBytes();
        resources.loop().memory().charge(bytes - chargedBytes);
        chargedBytes = bytes;
    }

    /** Aborts the exchange to stay within the memory budget. The caller must close the client connection. */
    public void evict() {
        dropEndpoint();
        if (!progress.responseStarted()) {
            accounting.replied(LocalReply.MEMORY_LIMIT.status());
            client().reply(ResponsePipeline.edited(LocalReply.MEMORY_LIMIT, facts.responseEdits), facts, false);
        }
        end(ErrorCause.MEMORY_LIMIT);
    }

    // ---- Completion

    /** Aborts the exchange because the client's connection or stream has closed. */
    public void clientGone() {
        wait.markVisitorLeft();
        dropEndpoint();
        end(wait.hasFailedVisitor() ? ErrorCause.NO_ANSWER : ErrorCause.CLIENT_ABORTED);
    }

    /**
     * Fails the exchange after a response stage or responder threw an exception. This does not count against the
     * endpoint.
     */
    void extensionFailed(Throwable cause) {
        resources.logFailure(cause);
        search.attempt().end(Outcome.ABANDONED);
        fail(LocalReply.INTERNAL_ERROR);
    }

    /** Sends an error reply, or aborts the response if it has already started. */
    void fail(LocalReply reply) {
        dropEndpoint();
        if (!progress.responseStarted()) {
            reply(reply);
            return;
        }
        boolean byClient = reply.cause() == ErrorCause.CLIENT_TIMEOUT || reply.cause() == ErrorCause.BANNED;
        ClientStream to = client();
        // RESPONSE_CUT counts against the endpoint's health, so a client must not be able to cause it.
        boolean badBody = reply.cause() == ErrorCause.BAD_REQUEST || reply.cause() == ErrorCause.BODY_TOO_LARGE;
        end(byClient || badBody ? reply.cause() : ErrorCause.RESPONSE_CUT);
        to.cut(byClient);
    }

    /** Sends a response generated by the proxy and ends the exchange. */
    private void reply(LocalReply reply) {
        // Decide whether the connection may stay open. It must close after an invalid request, because it is unclear
        // where the next request would start.
        boolean mayPersist =
                request.done() && reply.cause() != ErrorCause.BAD_REQUEST && reply.cause() != ErrorCause.LISTENER_GONE;
        LocalReply filtered = filtered(reply);
        accounting.replied(filtered.status());
        client().reply(filtered, facts, mayPersist);
        finish(filtered.cause());
    }

    private LocalReply filtered(LocalReply reply) {
        try {
            LocalReply edited = ResponsePipeline.edited(withAffordableBody(reply), facts.responseEdits);
            return facts.stages == null ? edited : facts.stages.reply(edited, facts.prefersJson, facts.requestId());
        } catch (Throwable e) {
            resources.logFailure(e);
            return ResponsePipeline.edited(LocalReply.INTERNAL_ERROR, facts.responseEdits);
        }
    }

    /**
     * Adds the application's error page, but avoids large bodies while buffer memory is exhausted. The budget is enforced
     * after each read, but failed connections or timeouts can end thousands of requests without any read in between.
     */
    private LocalReply withAffordableBody(LocalReply reply) {
        MemoryLedger memory = resources.loop().memory();
        if (!memory.areBuffersFull()) {
            return facts.errorPages == null ? reply : facts.errorPages.page(reply, facts.prefersJson);
        }
        return reply.isLarge() && memory.areBuffersOverdrawn() ? LocalReply.MEMORY_LIMIT : reply;
    }

    private void finish(@Nullable ErrorCause cause) {
        ClientStream to = client();
        boolean requestRead = request.done();
        end(cause);
        to.exchangeEnded(requestRead);
    }

    /** Records the exchange in the counters and the access log, and releases this object for reuse. */
    private void end(@Nullable ErrorCause cause) {
        awaitsBody = false;
        request.drop();
        accounting.end(cause, search.attempt().retries());
        search.attempt().end(Outcome.of(cause));
        search.reset();
        wait.end();
        progress.end();
        ClientStream from = client();
        client = null;
        snapshot = null;
        facts.drop();
        url.clear();
        endpointBytes = 0;
        charge();
        from.forgetExchange();
        pool.giveBack(this);
    }

    /** Aborts the request at its endpoint, or cancels the wait for a filter or an endpoint. */
    private void dropEndpoint() {
        EndpointStream to = endpoint;
        HeldRequest waiting = held;
        Exchange asking = runningSubrequest();
        endpoint = null;
        held = null;
        subrequest = null;
        if (asking != null) {
            resources.runGuarded(asking::clientGone);
        }
        if (to != null) {
            to.abandon();
        } else if (waiting != null) {
            resources.runGuarded(waiting::abandon);
        } else {
            search.abandon();
        }
    }

    /** Returns the proxies whose forwarding headers are trusted for this request. */
    NetworkSet proxies() {
        return trusted ? snapshot().trusted(client().listener()) : NetworkSet.NONE;
    }

    private long now() {
        return resources.loop().now();
    }

    ClientStream client() {
        return Objects.requireNonNull(client, "the exchange has ended");
    }

    /** Returns the timeouts of the request's application. Only valid after the request has been forwarded. */
    private Snapshot.Deadlines deadlines() {
        return isFromLoadBalancer() ? snapshot().deadlines() : snapshot().deadlines(search.upstream());
    }

    Snapshot snapshot() {
        return Objects.requireNonNull(snapshot, "the exchange has ended");
    }

    /** May answer a request that has passed its filters, in place of an endpoint. This is how the cache is attached. */
    public interface Interceptor {
        /** Returns the stream that answers the request, or null to let it go to an endpoint. */
        @Nullable
        EndpointStream intercept(Exchange exchange, RequestHead head);
    }

    /** Provides endpoint connections for one protocol. Each instance is confined to one event loop. */
    public interface Connector {
        /**
         * Takes a connection from the pool.
         *
         * @param maxIdleNanos the maximum time for which the connection may have been idle
         * @return the connection, or null if none is available
         */
        @Nullable
        EndpointStream reuse(Endpoint endpoint, Exchange exchange, long maxIdleNanos);

        /**
         * Reuses a connection reserved for this client by {@link EndpointStream#bind}, for example for NTLM
         * authentication. Only HTTP/1.1 supports this, so the default implementation throws.
         */
        default EndpointStream reuse(BoundConnections.Connection bound, Exchange exchange) {
            throw new UnsupportedOperationException();
        }

        /**
         * Opens a connection, and then calls {@link Exchange#connected} or {@link Exchange#connectFailed}. The call is
         * asynchronous unless the attempt fails immediately.
         */
        PendingConnection connect(Upstream upstream, Endpoint endpoint, Exchange exchange, Duration timeout);
    }

    /** Creates and reuses the exchanges of one event loop. Only used on that loop. */
    public static final class Pool {
        /** Maximum number of finished exchanges pooled for reuse. */
        private static final int MAX_SPARE_EXCHANGES = 256;

        /** An exchange that has grown beyond this size is not pooled. */
        private static final int MAX_SPARE_BYTES = 6 * 1024;

        /** The pool may use at most an eighth of this event loop's heap budget. */
        private static final int SPARE_PART = 8;

        private final ExchangeResources resources;
        private final FilterRunner filters;
        private final Map<EndpointProtocol, Connector> connectors = new EnumMap<>(EndpointProtocol.class);
        private final ArrayDeque<Exchange> spare = new ArrayDeque<>();
        private final long maxSpare;
        private @Nullable Function<Exchange, EndpointStream> responders;
        private @Nullable Interceptor cache;

        public Pool(Loop loop, ProxyContext context) {
            this.resources = new ExchangeResources(loop, context);
            this.filters = new FilterRunner(resources);
            this.maxSpare = Math.min(
                    MAX_SPARE_EXCHANGES, loop.memory().budget().share(Area.HEAP) / SPARE_PART / MAX_SPARE_BYTES);
        }

        public ExchangeResources resources() {
            return resources;
        }

        /** Sets how to connect to endpoints that use a protocol. Call before the first exchange. */
        public void setConnector(EndpointProtocol protocol, Connector by) {
            connectors.put(protocol, by);
        }

        /**
         * Sets the factory for streams that lead to a {@link Responder} instead of an endpoint. Call before the first
         * exchange.
         */
        public void setResponders(Function<Exchange, EndpointStream> open) {
            responders = open;
        }

        /** Sets where the requests go for which a filter has chosen the cache. Call before the first exchange. */
        public void setCache(Interceptor gate) {
            cache = gate;
        }

        private Connector connector(EndpointProtocol protocol) {
            Connector found = connectors.get(protocol);
            if (found == null) {
                throw new IllegalStateException("connections to " + protocol + " endpoints are not supported");
            }
            return found;
        }

        /** Returns a pooled or new exchange. The caller must call {@link Exchange#begin} immediately. */
        public Exchange take() {
            Exchange exchange = spare.pollLast();
            return exchange == null ? new Exchange(this) : exchange;
        }

        private void giveBack(Exchange exchange) {
            if (spare.size() < maxSpare && exchange.heapBytes() <= MAX_SPARE_BYTES) {
                spare.addLast(exchange);
            }
        }
    }

    /** Returns the key for the client's share of memory; see {@link ClientAddresses#clientKey}. */
    public long clientKey() {
        return ClientAddresses.clientKey(client().peer().inet());
    }
}
