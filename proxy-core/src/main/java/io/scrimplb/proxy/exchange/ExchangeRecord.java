package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.LogFilter;
import io.scrimplb.proxy.health.Responsiveness;
import io.scrimplb.proxy.http.ForwardedClient;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.routing.RouteTable;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import io.scrimplb.proxy.tls.TlsSession;
import io.scrimplb.proxy.transport.address.NetworkSet;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.upstream.Upstream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Measures an exchange and, when it ends, records it exactly once in the counters and the access log. Instances are
 * reused.
 */
public final class ExchangeRecord {
    private static final int ALL = 100;
    private static final int SERVER_ERROR = 500;

    private final ExchangeResources resources;
    private @Nullable ClientStream client;
    private final LoggedRequest request = new LoggedRequest();
    private @Nullable RequestFacts facts;
    /** The client's address. Behind a trusted proxy, this is the forwarded address. */
    private @Nullable InetAddress address;

    private boolean forwarded;

    private @Nullable RequestCounters counters;
    private @Nullable Upstream upstream;
    private @Nullable InetSocketAddress endpoint;
    private long startNanos;
    private long connectNanos;
    private long firstByteNanos;
    private long bytesInBefore;
    private long bytesOutBefore;

    /** The bytes of the client stream that have already been added to the application's usage counters. */
    private long countedIn;

    private long countedOut;
    private boolean counted;

    private ProxyContext.Activity activity = ProxyContext.Activity.REQUEST;

    private int status;
    private @Nullable ErrorCause failure;
    private boolean open;
    private boolean recorded;
    private boolean standsForVisitor;

    ExchangeRecord(ExchangeResources resources) {
        this.resources = resources;
    }

    /** @param trusted the networks whose {@code X-Forwarded-For} header is trusted */
    void begin(ClientStream from, RequestHead head, RequestFacts about, long start, NetworkSet trusted) {
        client = from;
        facts = about;
        counters = null;
        upstream = null;
        endpoint = null;
        startNanos = start;
        connectNanos = -1;
        firstByteNanos = -1;
        bytesInBefore = from.bytesInBeforeHead();
        bytesOutBefore = from.bytesOut();
        countedIn = bytesInBefore;
        countedOut = bytesOutBefore;
        counted = false;
        status = 0;
        failure = null;
        open = true;
        recorded = false;
        standsForVisitor = false;
        request.take(head, resources.context().accessLog().enabled());
        InetAddress peer = from.peer().inet();
        address = from.listener().responder() == null
                ? ForwardedClient.of(head, trusted, peer)
                : ForwardedClient.namedByLoadBalancer(head, peer);
        forwarded = !address.equals(peer);
        activity = resources.context().newRequest(head);
        resources.context().begun(resources.loop().index(), activity);
    }

    /** Records that the exchange has become a WebSocket or an event stream. */
    void markAsStream() {
        resources.context().begun(resources.loop().index(), ProxyContext.Activity.STREAM);
        resources.context().ended(resources.loop().index(), activity);
        activity = ProxyContext.Activity.STREAM;
    }

    /** Returns the client address forwarded by a trusted proxy, or null if the peer is the client. */
    @Nullable
    InetAddress forwardedClient() {
        return forwarded ? address : null;
    }

    /**
     * Returns the client's address. If the request came through a trusted proxy, this is the address that the proxy
     * reported.
     */
    InetAddress clientAddress() {
        return Objects.requireNonNull(address);
    }

    boolean isForwardedFor(Predicate<InetAddress> clients) {
        InetAddress named = forwardedClient();
        return named != null && clients.test(named);
    }

    /** Sets the counters and the upstream to which the request is attributed. */
    void attributeTo(@Nullable RequestCounters routeCounters, @Nullable Upstream routed) {
        counters = routeCounters;
        upstream = routed;
    }

    /** Returns the responsiveness of the application, or null unless this is a visitor's request for an application. */
    @Nullable
    Responsiveness responsiveness() {
        return upstream == null || (counters == null && !standsForVisitor) ? null : upstream.responsiveness();
    }

    /** Lets a request of the proxy's own count towards the application's {@link #responsiveness}. */
    void countAsVisitor() {
        standsForVisitor = true;
    }

    /** Returns the requested path without its query. */
    String path() {
        return request.pathWithoutQuery();
    }

    /** Returns the heap used by the parts of the request head that are retained until the exchange ends. */
    int keptBytes() {
        RequestFacts about = facts;
        return request.capacity() + (about == null ? 0 : about.keptBytes());
    }

    void startConnecting(InetSocketAddress to) {
        endpoint = to;
        connectNanos = -1;
    }

    void connected(InetSocketAddress to, long nanos) {
        endpoint = to;
        connectNanos = nanos;
    }

    /** Records that the request reuses an existing connection. */
    void reused(InetSocketAddress by) {
        endpoint = by;
        connectNanos = 0;
    }

    /** Records the arrival of the endpoint's final response head. */
    void responded(int withStatus) {
        replied(withStatus);
        RequestCounters requests = counters;
        if (requests != null) {
            Loop loop = resources.loop();
            requests.responded(loop.index(), firstByteNanos, loop.now());
        }
    }

    /** Records a response generated by the proxy. */
    void replied(int withStatus) {
        status = withStatus;
        firstByteNanos = resources.loop().now() - startNanos;
    }

    /**
     * Records that the endpoint failed, even though the client may have received a success status. The metrics count
     * the request as a 5xx. The access log still shows the status that was actually sent.
     */
    void failed(ErrorCause cause) {
        failure = cause;
    }

    /**
     * Updates the usage counters while the exchange is still open, because a download or WebSocket may last for days.
     */
    void updateUsage() {
        ClientStream stream = client;
        Upstream to = upstream;
        if (stream != null && to != null && counters != null) {
            countUsage(stream, to.counters());
        }
    }

    private void countUsage(ClientStream stream, ApplicationCounters usage) {
        int loop = resources.loop().index();
        if (!counted) {
            counted = true;
            usage.request(loop);
        }
        long in = Math.max(0, stream.bytesIn() - countedIn);
        long out = Math.max(0, stream.bytesOut() - countedOut);
        countedIn += in;
        countedOut += out;
        usage.transferred(loop, in, out);
    }

    /** Counts and logs the exchange, unless that has been done, and releases it. A second call does nothing. */
    void end(@Nullable ErrorCause ending, int retries) {
        if (!open) {
            return;
        }
        open = false;
        try {
            if (recorded) {
                updateUsage();
            } else {
                record(ending, retries);
            }
        } finally {
            // Mark the exchange as ended even if logging fails, or it would count as active forever.
            resources.context().ended(resources.loop().index(), activity);
            client = null;
            facts = null;
            address = null;
            request.drop();
            upstream = null;
            counters = null;
        }
    }

    /** Counts and logs the exchange, whose outcome may be certain before it ends. A second call does nothing. */
    void record(@Nullable ErrorCause ending, int retries) {
        ClientStream stream = client;
        // The requests that read a fetch of the cache are recorded instead.
        RequestFacts about = facts;
        if (recorded || stream == null || about == null || about.isFetch) {
            return;
        }
        recorded = true;
        ErrorCause cause = ending == null ? failure : ending;
        int loop = resources.loop().index();
        long total = resources.loop().now() - startNanos;
        RequestCounters requests = counters;
        Upstream to = upstream;
        ApplicationCounters application = to == null ? resources.context().unattributed() : to.counters();
        if (requests != null) {
            requests.finished(
                    loop,
                    failure == null ? status : SERVER_ERROR,
                    total,
                    resources.loop().now());
            countUsage(stream, application);
            if (failure != null
                    || status >= SERVER_ERROR
                    || cause == ErrorCause.RESPONSE_CUT
                    || cause == ErrorCause.NO_ANSWER) {
                application.failed(loop);
            }
        }
        if (cause != null) {
            application.countError(loop, cause);
        }
        if (about.cacheOutcome != null) {
            application.countCacheOutcome(loop, about.cacheOutcome);
        }
        log(stream, cause, total, retries);
    }

    private void log(ClientStream stream, @Nullable ErrorCause cause, long total, int retries) {
        RequestFacts about = facts;
        InetAddress from = address;
        if (about == null || from == null || about.isPathQuery) {
            return;
        }
        Upstream to = upstream;
        RequestCounters requests = counters;
        String application = to == null ? null : to.name();
        boolean slow = to != null && requests != null && requests.isSlow(firstByteNanos < 0 ? total : firstByteNanos);
        RequestSeverity severity = to == null
                ? RequestSeverity.withoutApplication(status, about.isUnrouted ? ErrorCause.UNKNOWN_HOST : cause)
                : RequestSeverity.of(status, cause, slow);
        AccessLog log =
                resources.context().accessLog().receiver(application, severity, isChosen(about.logged, severity));
        if (log == null) {
            return;
        }
        log.write(new AccessRecord(
                System.currentTimeMillis() - TimeUnit.NANOSECONDS.toMillis(total),
                application,
                stream.listener().name(),
                stream.listener().port(),
                request.host(),
                request.method(),
                request.path(),
                request.protocol(),
                status,
                stream.bytesIn() - bytesInBefore,
                stream.bytesOut() - bytesOutBefore,
                from,
                endpoint,
                connectNanos,
                firstByteNanos,
                total,
                retries,
                cause,
                about.requestId(),
                request.userAgent(),
                request.referer(),
                tlsVersion(stream),
                about.user == null ? null : about.user.name(),
                about.cacheOutcome));
    }

    private static boolean isChosen(LogFilter by, RequestSeverity severity) {
        if (severity == RequestSeverity.FAILED || severity == RequestSeverity.UNROUTED) {
            return by.failures();
        }
        return by.percent() == ALL
                || (by.percent() > 0 && ThreadLocalRandom.current().nextInt(ALL) < by.percent());
    }

    /**
     * Counts and logs a request that was refused before an {@code Exchange} was created for it.
     *
     * @param startNanos the {@link System#nanoTime()} at which the request's first byte arrived
     * @param bytesOut size of the reply
     */
    public static void refused(
            ExchangeResources resources,
            ClientStream stream,
            String protocol,
            LocalReply reply,
            String requestId,
            long startNanos,
            int bytesOut) {
        int loop = resources.loop().index();
        long total = resources.loop().now() - startNanos;
        ErrorCause cause = reply.cause();
        ApplicationCounters usage = resources.context().unattributed();
        usage.request(loop);
        usage.transferred(loop, stream.bytesIn() - stream.bytesInBeforeHead(), bytesOut);
        if (cause != null) {
            usage.countError(loop, cause);
        }
        RouteTable table = resources.context().snapshot().routes(stream.listener());
        if (table != null) {
            table.unrouted()
                    .finished(loop, reply.status(), total, resources.loop().now());
        }
        AccessLog log = resources
                .context()
                .accessLog()
                .receiver(null, RequestSeverity.withoutApplication(reply.status(), cause), true);
        if (log == null) {
            return;
        }
        log.write(new AccessRecord(
                System.currentTimeMillis() - TimeUnit.NANOSECONDS.toMillis(total),
                null,
                stream.listener().name(),
                stream.listener().port(),
                null,
                null,
                null,
                protocol,
                reply.status(),
                stream.bytesIn() - stream.bytesInBeforeHead(),
                bytesOut,
                stream.peer().inet(),
                null,
                -1,
                -1,
                total,
                0,
                cause,
                requestId,
                null,
                null,
                tlsVersion(stream),
                null,
                null));
    }

    private static @Nullable String tlsVersion(ClientStream stream) {
        TlsSession tls = stream.peer().tls();
        return tls == null ? null : tls.version();
    }
}
