package io.scrimplb.proxy.exchange;

import io.netty.channel.ConnectTimeoutException;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.health.Outcome;
import io.scrimplb.proxy.http.ClientChain;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.http.SharedCaching;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.ProxyProtocol;
import io.scrimplb.proxy.tls.EndpointTlsException;
import io.scrimplb.proxy.transport.address.NetworkSet;
import io.scrimplb.proxy.transport.address.ProxyHeader;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import io.scrimplb.proxy.upstream.Attempt;
import io.scrimplb.proxy.upstream.ConnectRace;
import io.scrimplb.proxy.upstream.Upstream;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds an endpoint for one request. Decides which endpoint to try next, whether to reuse an idle connection, and when
 * to wait or give up. The {@link Exchange} makes the connections and reports the results to this class.
 */
public final class EndpointSearch {
    private static final Logger log = LoggerFactory.getLogger(EndpointSearch.class);

    /**
     * A pooled connection counts as fresh until it has been idle this long. Requests that cannot be retried use only
     * fresh connections. An older connection might be closed just as the request is sent, because some servers time out
     * after 5 seconds.
     */
    private static final long FRESH_NANOS = 2_000_000_000L;

    private final ExchangeResources resources;
    private final OutgoingRequest request;
    private final ExchangeRecord accounting;
    private final Attempt attempt;
    private final PortShortage ports;
    private final TreeRetryPolicy treeRetry;
    private final ConnectionSharing sharing = new ConnectionSharing();

    private @Nullable Upstream upstream;
    private @Nullable ClientPeer client;
    private Duration connectTimeout = Duration.ZERO;
    private LocalReply lastFailure = LocalReply.NO_ENDPOINT;

    /** Whether the request asked the endpoint to close the connection afterwards. */
    private boolean askedToClose;

    /** Whether the request requires a new connection instead of a pooled connection. */
    private boolean needsNew;

    private boolean expectsPooling;
    private boolean headAsksToClose;

    /** See {@link ConnectionSharing#allowsReuseAfter}. */
    private boolean hidesCookieOwner;

    /** Whether the request has already been retried on a new connection to the same endpoint. */
    private boolean reconnected;

    /** The connections that are being opened. */
    private final ConnectRace race = new ConnectRace();

    EndpointSearch(ExchangeResources resources, OutgoingRequest request, ExchangeRecord accounting) {
        this.resources = resources;
        this.request = request;
        this.accounting = accounting;
        this.attempt = new Attempt(resources.loop(), resources.context().trials());
        this.ports = new PortShortage(resources.loop());
        this.treeRetry = new TreeRetryPolicy(attempt, request);
    }

    /** Prepares to search among the endpoints of an upstream. */
    void begin(Upstream among, Duration timeout, ClientPeer from, ListenerHandle listener, boolean hasBody) {
        treeRetry.begin(listener.forParents(), hasBody);

        client = from;
        attempt.setOrigin(from.inet(), listener.version());
        upstream = among;
        attempt.setUpstream(among);
        connectTimeout = timeout;
        lastFailure = LocalReply.NO_ENDPOINT;
        reconnected = false;
        ports.forget();
    }

    /** Returns the state of the current attempt, which also counts previous attempts. */
    Attempt attempt() {
        return attempt;
    }

    /**
     * Returns whether connections start with a PROXY header. Such a connection serves only one request, because the
     * header identifies a specific client.
     */
    boolean sendsProxyHeader() {
        return upstream().connection().proxyProtocol() != ProxyProtocol.NONE;
    }

    /** Returns the PROXY header to send on a new connection, or null if none is needed. */
    public byte @Nullable [] connectionHeader() {
        return sendsProxyHeader()
                ? ProxyHeader.encode(upstream().connection().proxyProtocol(), client().addresses())
                : null;
    }

    /**
     * Decides whether to turn off keep-alive for this request to the endpoint. For example, a connection that starts
     * with one client's PROXY header cannot be reused for other clients.
     *
     * @param bound whether the endpoint connection is reserved for this client
     */
    boolean usesConnectionOnce(RequestHead head, boolean bound) {
        EndpointPolicy.Reuse reuse = upstream().endpointPolicy().reuse();
        boolean refusesIdle = upstream().connection().protocol() == EndpointProtocol.HTTP
                && (reuse == EndpointPolicy.Reuse.NEVER
                        || (reuse == EndpointPolicy.Reuse.IF_REPEATABLE && !request.repeatable()));
        needsNew = sendsProxyHeader() || (refusesIdle && !bound);
        askedToClose = (needsNew && !bound) || reuse == EndpointPolicy.Reuse.NEVER || head.hasUnusualBody();
        expectsPooling = !askedToClose && !bound && !head.upgrade;
        headAsksToClose = askedToClose && !head.upgrade;
        return askedToClose;
    }

    /** Returns whether the outgoing request contains {@code Connection: close}. */
    public boolean headAsksToClose() {
        return headAsksToClose;
    }

    /** Returns whether the endpoint connection is expected to return to the shared pool after this request. */
    public boolean expectsPooling() {
        return expectsPooling;
    }

    public ConnectionSharing sharing() {
        return sharing;
    }

    /**
     * Releases a connection after a complete response.
     *
     * @param reusable whether the connection can serve another request
     * @param login whether the client has authenticated on the connection, so that it must not be shared
     */
    void giveBack(EndpointStream connection, boolean reusable, boolean login, ClientStream to) {
        boolean another = reusable && !askedToClose;
        if (another && login) {
            BoundConnections.Connection bound = connection.bind();
            if (bound != null) {
                to.bind(bound, accounting.forwardedClient());
            }
        } else {
            if (sharing.isPersonal()) {
                connection.reserveFor(sharing);
            }
            connection.release(another && !sendsProxyHeader() && !hidesCookieOwner);
        }
    }

    /**
     * Starts an attempt on an endpoint connection that is reserved for this client. Reserved connections are tried
     * first, because the client may have logged in on them with a scheme such as NTLM.
     *
     * @return the connection, or null if none is usable
     */
    BoundConnections.@Nullable Connection takeBound(@Nullable BoundConnections bound) {
        if (bound == null) {
            return null;
        }
        for (Endpoint endpoint : upstream().endpoints()) {
            BoundConnections.Connection kept = bound.take(endpoint.state(), accounting.forwardedClient());
            if (kept != null) {
                attempt.beginWith(endpoint);
                accounting.reused(endpoint.address());
                return kept;
            }
        }
        return null;
    }

    /** Records what the head of a response means for its connection. */
    void responded(ResponseHead head, EndpointStream connection) {
        hidesCookieOwner = !sharing.allowsReuseAfter(head);
        if (head.connectionLogin) {
            connection.endpoint().recordConnectionLogin();
        }
    }

    /** Returns whether the application has asked a client for a login such as NTLM. */
    boolean offersConnectionLogin() {
        return upstream().endpoints().stream()
                .anyMatch(endpoint -> endpoint.state().offersConnectionLogin());
    }

    /** Returns whether a connection is being opened. */
    boolean isConnecting() {
        return !race.isEmpty();
    }

    /**
     * Schedules another connection attempt if connecting failed because this machine ran out of local ports. Returns
     * whether an attempt was scheduled.
     */
    boolean awaitPort(Consumer<Endpoint> tryAgain) {
        return ports.await(connectTimeout, tryAgain);
    }

    /**
     * Queues the request, if possible, because no endpoint is available.
     *
     * @param latest the result of {@link RoutedUrl#follow}
     * @return null if the request was queued, otherwise the error reply for the client
     */
    @Nullable
    LocalReply waitOrGiveUp(@Nullable Upstream latest, Runnable wakeUp) {
        if (latest != null) {
            attempt.compareWith(latest);
        }
        if (treeRetry.waitsAtParent()) {
            return DeclineReason.FOR_NOW.mark(LocalReply.NO_ENDPOINT);
        }
        if (attempt.waitForEndpoint(wakeUp)) {
            return null;
        }
        // A parent load balancer is notified at once, because it may have another child to try.
        if (!treeRetry.isFromParent() && attempt.waitForWithdrawal(wakeUp)) {
            return null;
        }
        return treeRetry.reply(lastFailure == LocalReply.NO_ENDPOINT ? unavailable() : lastFailure);
    }

    /**
     * Checks whether a child load balancer has handed the request back so that it can be retried elsewhere. See {@link
     * TreeRetryPolicy#read}.
     */
    @Nullable
    DeclineReason declined(ResponseHead head, HeaderEdits edits) {
        return treeRetry.read(head, edits);
    }

    /** Records that a child load balancer has declined the request with the given status. */
    void recordDecline(DeclineReason reason, int status) {
        lastFailure = reason.reply(status);
        if (reason == DeclineReason.UNANSWERED) {
            attempt.end(Outcome.RESET);
        } else {
            attempt.declined(reason == DeclineReason.FOR_NOW);
        }
    }

    /**
     * Returns the error reply for a queued request that must stop waiting, or null if the request may keep waiting.
     *
     * @param latest the result of {@link RoutedUrl#follow}
     */
    @Nullable
    LocalReply reasonToStopWaiting(@Nullable Upstream latest, Supplier<ClientChain> from) {
        if (latest != null && attempt.hasWaitedForWithdrawal(latest)) {
            return lastFailure;
        }
        if (attempt.hasWaited()) {
            return treeRetry.reply(unavailable());
        }
        if (latest == null) {
            return treeRetry.reply(LocalReply.NO_ENDPOINT);
        }
        // Check for maintenance mode again, because it may have been enabled while the request was waiting.
        FilterChain filters = latest.filters();
        return filters == null || filters == upstream().filters() ? null : filters.maintenanceReply(from.get());
    }

    /**
     * Returns whether an endpoint is now available for this queued request. If so, the request is removed from the
     * queue.
     */
    boolean takeTurn(Upstream latest) {
        boolean found = attempt.recheck(latest);
        if (found) {
            upstream = latest;
        }
        return found;
    }

    private LocalReply unavailable() {
        if (attempt.isFull()) {
            return LocalReply.OVERLOADED;
        }
        return upstream().hasFailedToStart() ? LocalReply.START_FAILED : LocalReply.NO_ENDPOINT;
    }

    boolean needsNewConnection() {
        return needsNew;
    }

    /** Returns the maximum idle time of a pooled connection that this request may use. */
    long maxIdleNanos() {
        return request.repeatable() ? Long.MAX_VALUE : FRESH_NANOS;
    }

    /** Records that the request has taken an idle connection. */
    void reused(Endpoint endpoint) {
        ports.forget();
        stopOthers();
        accounting.reused(endpoint.address());
    }

    Duration connectTimeout() {
        return connectTimeout;
    }

    /** Records that a connection is about to be opened. */
    ConnectRace.Entrant connecting(Endpoint endpoint) {
        accounting.startConnecting(endpoint.address());
        return race.enter(endpoint, resources.loop().now());
    }

    /**
     * Stops waiting for this request's other connection attempts. They normally finish in the background for other
     * requests to use. With the PROXY protocol, connections cannot be shared, so the attempts are cancelled.
     */
    private void stopOthers() {
        if (!race.isEmpty()) {
            race.stop(!sendsProxyHeader());
        }
    }

    /**
     * Records that a new connection has been established, and stops waiting for the request's other connection
     * attempts.
     */
    void connected(EndpointStream connection) {
        ConnectRace.Entrant first = race.end(connection.endpoint());
        if (first != null) {
            long tookNanos = resources.loop().now() - first.begunNanos();
            attempt.connected(first.endpoint(), tookNanos);
            accounting.connected(first.endpoint().address(), tookNanos);
        }
        stopOthers();
        ports.forget();
    }

    /**
     * Records a failed connection attempt. If no other endpoint can be reached, the client receives the error for this
     * failure.
     */
    void connectFailed(EndpointState to, Throwable cause) {
        ConnectRace.Entrant failed = race.end(to);
        if (failed != null) {
            attempt.connectFailed(failed.endpoint(), cause);
            ports.connectFailed(failed.endpoint(), ConnectFailures.noLocalPort(cause));
            log.debug("no connection to {}: {}", failed.endpoint(), cause.toString());
        }
        lastFailure = cause instanceof ConnectTimeoutException
                ? LocalReply.CONNECT_TIMEOUT
                : cause instanceof EndpointTlsException ? LocalReply.UPSTREAM_TLS : LocalReply.CONNECT_FAILED;
    }

    /** Returns whether connecting takes so long that another endpoint should be tried at the same time. */
    boolean isSlow(long nowNanos) {
        ConnectRace.Entrant last = race.last();
        return last != null && attempt.isSlow(last.endpoint(), nowNanos - last.begunNanos(), race.size());
    }

    /**
     * Records that the endpoint closed the connection without responding.
     *
     * @return the same endpoint to retry it on a new connection, or null to move on to another endpoint
     */
    @Nullable
    Endpoint lost(EndpointStream connection) {
        Endpoint endpoint = attempt.endpoint();
        if (endpoint != null && !reconnected && (connection.reused() || connection.untouched())) {
            // Retry the same endpoint once, without counting a failure. It probably closed an idle connection just as
            // the request was sent.
            reconnected = true;
            attempt.repeatWith(endpoint);
            return endpoint;
        }
        lastFailure = LocalReply.UPSTREAM_RESET;
        attempt.end(Outcome.RESET);
        return null;
    }

    /** Passes the request to the balancer if its policy needs request data. */
    void describe(RequestHead head, NetworkSet trusted) {
        if (upstream().balancer().reads()) {
            attempt.describe(new BalancedRequest(head, client().inet(), trusted));
        }
    }

    /** Adds the sticky cookie to the response if the balancing policy requires it. */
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
     * Warns that an application sent an invalid response. The same warning is logged at most once a minute per
     * application.
     *
     * @param fault a fixed description of the error
     * @param excerpt the invalid bytes; may be empty
     */
    void logBadResponse(String fault, String excerpt) {
        Endpoint endpoint = attempt.endpoint();
        if (upstream().counters().shouldLogFault(fault, resources.loop().now())) {
            log.warn(
                    "rejected a response from {} at {} because the response is not valid HTTP: {}{}; fix the application",
                    upstream().name(),
                    endpoint == null ? "?" : endpoint.shown(),
                    fault,
                    excerpt.isEmpty() ? "" : ": \"" + excerpt + "\"");
        } else {
            log.debug("invalid response from {}: {}: {}", endpoint, fault, excerpt);
        }
    }

    /** Cancels all connection attempts and stops waiting for an endpoint. */
    void abandon() {
        attempt.stopWaiting();
        race.stop(false);
        ports.cancel();
    }

    /** Clears the state after the exchange has ended. */
    void reset() {
        abandon();
        attempt.reset();
        sharing.clear();
        upstream = null;
        client = null;
    }

    private ClientPeer client() {
        return Objects.requireNonNull(client, "the exchange has no upstream");
    }

    Upstream upstream() {
        return Objects.requireNonNull(upstream, "the exchange has no upstream");
    }
}
