package io.scrimplb.proxy.exchange;

import io.netty.channel.ConnectTimeoutException;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.health.Outcome;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.http.SharedCaching;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.HealthSpec;
import io.scrimplb.proxy.spec.ProxyProtocol;
import io.scrimplb.proxy.tls.EndpointTlsException;
import io.scrimplb.proxy.transport.ConnectFailures;
import io.scrimplb.proxy.transport.ProxyHeader;
import io.scrimplb.proxy.transport.TrustedNetworks;
import io.scrimplb.proxy.upstream.Attempt;
import io.scrimplb.proxy.upstream.ConnectRace;
import io.scrimplb.proxy.upstream.Upstream;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a connection for one request. Takes an idle connection to the endpoint that the balancer picks, or opens one. If that fails,
 * tries the next endpoint, until none is left. The result goes to the exchange: {@link Exchange#send} or {@link Exchange#reply}.
 */
public final class EndpointSearch {
    private static final Logger log = LoggerFactory.getLogger(EndpointSearch.class);

    /**
     * Idle time after which a connection is not used for a request that cannot be repeated, because the endpoint may be closing the
     * connection at this moment. Less than the shortest idle timeout in common use (5 s).
     */
    private static final long FRESH_NANOS = 2_000_000_000L;

    private final ExchangeResources resources;
    private final Exchange exchange;
    private final OutgoingRequest request;
    private final ExchangeRecord accounting;
    private final Attempt attempt;
    private final PortShortage ports;
    private final TreeRetryPolicy treeRetry;

    private @Nullable Upstream upstream;
    private @Nullable ClientPeer client;
    private Duration connectTimeout = Duration.ZERO;
    private LocalReply lastFailure = LocalReply.NO_ENDPOINT;

    /** Whether the request told the endpoint to close the connection afterwards. */
    private boolean askedToClose;

    /** Whether the request must not take an idle connection. */
    private boolean needsNew;

    private boolean expectsPooling;
    private boolean headAsksToClose;
    private boolean hasBody;

    /** Whether the request was already repeated on a new connection to the same endpoint. */
    private boolean reconnected;

    /** The connections that are being opened. */
    private final ConnectRace race = new ConnectRace();

    EndpointSearch(ExchangeResources resources, Exchange exchange, OutgoingRequest request, ExchangeRecord accounting) {
        this.resources = resources;
        this.exchange = exchange;
        this.request = request;
        this.accounting = accounting;
        this.attempt = new Attempt(resources.loop(), resources.context().trials());
        this.ports = new PortShortage(resources.loop());
        this.treeRetry = new TreeRetryPolicy(attempt, request);
    }

    /** Sets the endpoints to choose from. */
    void begin(Upstream among, Duration timeout, ClientPeer from, ListenerHandle listener, boolean hasBody) {
        treeRetry.begin(listener.forParents(), hasBody);
        this.hasBody = hasBody;
        client = from;
        attempt.from(from.inet(), listener.version());
        upstream = among;
        attempt.of(among);
        connectTimeout = timeout;
        lastFailure = LocalReply.NO_ENDPOINT;
        reconnected = false;
        ports.forget();
    }

    /** The current attempt, and the count of earlier ones. */
    Attempt attempt() {
        return attempt;
    }

    /** Whether connections start with a PROXY header. Such a connection serves one request, since the header names its client. */
    boolean sendsProxyHeader() {
        return upstream().connection().proxyProtocol() != ProxyProtocol.NONE;
    }

    /** The PROXY header that a new connection has to start with; null for none. */
    public byte @Nullable [] connectionHeader() {
        return sendsProxyHeader()
                ? ProxyHeader.encode(upstream().connection().proxyProtocol(), client().addresses())
                : null;
    }

    /**
     * Decides whether to tell the endpoint to close the connection after the request. That is the case if its PROXY header names this
     * client, if the endpoint might take the body for another request, or if the application's settings ask for it.
     *
     * @param bound whether the client keeps its connection to the endpoint
     */
    boolean usesConnectionOnce(RequestHead head, boolean bound) {
        HealthSpec.Reuse reuse = upstream().health().reuse();
        boolean refusesIdle = upstream().connection().protocol() == EndpointProtocol.HTTP
                && (reuse == HealthSpec.Reuse.NEVER
                        || (reuse == HealthSpec.Reuse.IF_REPEATABLE && !request.repeatable()));
        needsNew = sendsProxyHeader() || (refusesIdle && !bound);
        askedToClose = (needsNew && !bound) || reuse == HealthSpec.Reuse.NEVER || head.hasUnusualBody();
        expectsPooling = !askedToClose && !bound && !head.upgrade;
        headAsksToClose = askedToClose && !head.upgrade;
        return askedToClose;
    }

    /** Whether the head of the request has the line {@code Connection: close}. */
    public boolean headAsksToClose() {
        return headAsksToClose;
    }

    /** Whether the head of the request leaves the connection open for the requests of other clients. */
    public boolean expectsPooling() {
        return expectsPooling;
    }

    public boolean hasBody() {
        return hasBody;
    }

    /**
     * Returns a key that identifies the client, for comparison with {@code equals}. Unrelated clients can share an IP
     * address, so the key normally represents the client's connection. Behind a trusted proxy, one connection carries
     * many clients, so the key is the forwarded address.
     */
    public Object sender() {
        // The address is a byte array that belongs to one connection, and arrays are compared by identity.
        return Objects.requireNonNullElse(exchange.forwardedClient(), client().address());
    }

    /** Gives the request to an endpoint. Prefers the connection that is bound to the client's, on which it may be logged in. */
    void start(@Nullable BoundConnections bound, RequestFacts facts) {
        EndpointStream kept = facts.isQuestion ? null : takeBound(bound);
        if (kept == null) {
            next();
        } else {
            facts.connectionLogin = true;
            exchange.send(kept);
        }
    }

    /**
     * Releases a connection after a complete response.
     *
     * @param reusable whether it can take another request
     * @param login whether the client is logged in on it, so that it must not serve others
     */
    void giveBack(EndpointStream connection, boolean reusable, boolean login, ClientStream to) {
        boolean another = reusable && !askedToClose;
        if (another && login) {
            BoundConnections.Connection bound = connection.bind();
            if (bound != null) {
                to.bind(bound);
            }
        } else {
            connection.release(another && !sendsProxyHeader());
        }
    }

    private @Nullable EndpointStream takeBound(@Nullable BoundConnections bound) {
        if (bound == null) {
            return null;
        }
        for (Endpoint endpoint : upstream().endpoints()) {
            BoundConnections.Connection kept = bound.take(endpoint.state());
            if (kept != null) {
                attempt.first(endpoint);
                accounting.reused(endpoint.address());
                return kept.serveAgain(exchange);
            }
        }
        return null;
    }

    /** Tries the next endpoint. If none is left and no connection is being opened, replies with the last failure. */
    void next() {
        Endpoint endpoint = attempt.next();
        if (endpoint != null) {
            use(endpoint);
        } else if (race.isEmpty() && !ports.await(connectTimeout, this::useAgain)) {
            waitOrGiveUp();
        }
    }

    private void waitOrGiveUp() {
        Upstream latest =
                resources.context().snapshot().upstreams().get(upstream().name());
        if (latest != null) {
            attempt.compareWith(latest);
        }
        if (treeRetry.waitsAtParent()) {
            exchange.reply(DeclineReason.FOR_NOW.mark(LocalReply.NO_ENDPOINT));
        } else if (!attempt.waitForEndpoint(this::recheck)) {
            giveUp(lastFailure == LocalReply.NO_ENDPOINT ? unavailable() : lastFailure);
        }
    }

    private void giveUp(LocalReply failure) {
        exchange.reply(treeRetry.reply(failure));
    }

    /** As {@link TreeRetryPolicy#read}. */
    @Nullable
    DeclineReason declined(ResponseHead head, HeaderEdits edits) {
        return treeRetry.read(head, edits);
    }

    /** Goes on after a child has given the request back with this status. */
    void afterDecline(DeclineReason reason, int status) {
        lastFailure = reason.reply(status);
        if (reason == DeclineReason.UNANSWERED) {
            attempt.end(Outcome.RESET);
        } else {
            attempt.declined(reason == DeclineReason.FOR_NOW);
        }
        next();
    }

    /** Goes on if the application now has an endpoint. It may have come with a later snapshot. */
    private void recheck() {
        if (attempt.hasWaited()) {
            giveUp(unavailable());
            return;
        }
        Upstream before = upstream();
        Upstream now = resources.context().snapshot().upstreams().get(before.name());
        if (now == null || !now.takesOverFrom(before)) {
            giveUp(LocalReply.NO_ENDPOINT);
            return;
        }
        // A maintenance may have begun since the request passed the filters.
        FilterChain filters = now.filters();
        LocalReply closed = filters == null || filters == before.filters()
                ? null
                : filters.maintenanceReply(Objects.requireNonNullElse(exchange.forwardedClient(), client().inet()));
        if (closed != null) {
            exchange.reply(closed);
        } else if (attempt.recheck(now)) {
            upstream = now;
            next();
        }
    }

    private LocalReply unavailable() {
        if (attempt.isFull()) {
            return LocalReply.OVERLOADED;
        }
        return upstream().hasFailedToStart() ? LocalReply.START_FAILED : LocalReply.NO_ENDPOINT;
    }

    private void use(Endpoint endpoint) {
        if (exchange.facts().isQuestion && !endpoint.mayChangePath()) {
            attempt.end(Outcome.ABANDONED);
            exchange.reply(LocalReply.of(DestinationCheck.ANSWER_STATUS));
            return;
        }
        long maxIdleNanos = request.repeatable() ? EndpointConnections.ANY_AGE : FRESH_NANOS;
        EndpointStream idle = needsNew ? null : connections().reuse(endpoint, exchange, maxIdleNanos);
        if (idle == null) {
            connect(endpoint);
        } else {
            ports.forget();
            stopOthers();
            accounting.reused(endpoint.address());
            exchange.send(idle);
        }
    }

    private void useAgain(Endpoint endpoint) {
        attempt.again(endpoint);
        use(endpoint);
    }

    private void connect(Endpoint endpoint) {
        accounting.connecting(endpoint.address());
        ConnectRace.Entrant entrant = race.enter(endpoint, resources.loop().now());
        entrant.by(connections().connect(upstream(), endpoint, exchange, connectTimeout));
    }

    /** A connection that names its client in a PROXY header is of no use to others. */
    private void stopOthers() {
        if (!race.isEmpty()) {
            race.stop(!sendsProxyHeader());
        }
    }

    /** A new connection is ready. */
    public void connected(EndpointStream connection) {
        ConnectRace.Entrant first = race.end(connection.endpoint());
        if (first != null) {
            long tookNanos = resources.loop().now() - first.begunNanos();
            attempt.connected(first.endpoint(), tookNanos);
            accounting.connected(first.endpoint().address(), tookNanos);
        }
        stopOthers();
        ports.forget();
        exchange.send(connection);
    }

    /** Opening a connection failed. */
    public void connectFailed(EndpointState to, Throwable cause) {
        ConnectRace.Entrant failed = race.end(to);
        if (failed != null) {
            attempt.connectFailed(failed.endpoint(), cause);
            ports.connectFailed(failed.endpoint(), ConnectFailures.noLocalPort(cause));
            log.debug("no connection to {}: {}", failed.endpoint(), cause.toString());
        }
        lastFailure = cause instanceof ConnectTimeoutException
                ? LocalReply.CONNECT_TIMEOUT
                : cause instanceof EndpointTlsException ? LocalReply.UPSTREAM_TLS : LocalReply.CONNECT_FAILED;
        next();
    }

    /** Called at every sweep while no endpoint has the request. Tries a further endpoint if connecting takes long. */
    void sweep(long nowNanos) {
        if (attempt.isWaiting()) {
            recheck();
            return;
        }
        ConnectRace.Entrant last = race.last();
        if (last != null && attempt.isSlow(last.endpoint(), nowNanos - last.begunNanos(), race.size())) {
            next();
        }
    }

    /** The connection ended before a response, and the request may be sent again. */
    void lost(EndpointStream connection) {
        Endpoint endpoint = attempt.endpoint();
        if (endpoint != null && !reconnected && (connection.reused() || connection.untouched())) {
            // The endpoint probably closed an idle connection just as the request was sent. That is no fault.
            reconnected = true;
            attempt.again(endpoint);
            connect(endpoint);
        } else {
            lastFailure = LocalReply.UPSTREAM_RESET;
            attempt.end(Outcome.RESET);
            next();
        }
    }

    /** Tells the balancer about the request, if its policy depends on it. */
    void describe(RequestHead head, TrustedNetworks trusted) {
        if (upstream().balancer().reads()) {
            attempt.describe(new BalancedRequest(head, client().inet(), trusted));
        }
    }

    /** Sets the cookie that keeps the client on the endpoint, if the balancing policy wants that. */
    void setCookie(ResponseHead head, HeaderEdits response) {
        String cookie = attempt.cookie();
        if (cookie != null
                && upstream().policy() instanceof BalancePolicy.Sticky sticky
                && SharedCaching.makePrivate(head, response)) {
            boolean secure = sticky.cookie().isSecure(client().secure());
            response.put(HeaderEdit.add("Set-Cookie", secure ? cookie + "; Secure" : cookie));
        }
    }

    /**
     * Logs an invalid response, at most once a minute for each application and fault. Only the application's owner can fix it.
     *
     * @param fault what is wrong, as a constant text
     * @param excerpt the invalid bytes; may be empty
     */
    void logBadResponse(String fault, String excerpt) {
        Endpoint endpoint = attempt.endpoint();
        if (upstream().counters().shouldLogFault(fault, resources.loop().now())) {
            log.warn(
                    "refused a response of {} at {}, which is not valid HTTP: {}{}; correct the application",
                    upstream().name(),
                    endpoint == null ? "?" : endpoint.shown(),
                    fault,
                    excerpt.isEmpty() ? "" : ": \"" + excerpt + "\"");
        } else {
            log.debug("invalid response from {}: {}: {}", endpoint, fault, excerpt);
        }
    }

    /** Stops connecting. */
    void abandon() {
        attempt.stopWaiting();
        race.stop(false);
        ports.cancel();
    }

    /** The exchange has ended. */
    void reset() {
        abandon();
        attempt.reset();
        upstream = null;
        client = null;
    }

    private ClientPeer client() {
        return Objects.requireNonNull(client, "the exchange has no upstream");
    }

    Upstream upstream() {
        return Objects.requireNonNull(upstream, "the exchange has no upstream");
    }

    private EndpointConnections connections() {
        return resources.connections(upstream().connection().protocol());
    }
}
