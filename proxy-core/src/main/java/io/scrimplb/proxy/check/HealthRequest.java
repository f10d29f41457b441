package io.scrimplb.proxy.check;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslHandler;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.exchange.RequestWriter;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ProxyProtocol;
import io.scrimplb.proxy.spec.SiteSpec;
import io.scrimplb.proxy.spec.StatusRange;
import io.scrimplb.proxy.tls.EndpointTls;
import io.scrimplb.proxy.tls.EndpointTlsException;
import io.scrimplb.proxy.transport.Dial;
import io.scrimplb.proxy.transport.Dialer;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.address.ProxyHeader;
import io.scrimplb.proxy.transport.loop.Deadline;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A single health check of an endpoint, on a dedicated connection. Confined to one event loop.
 *
 * <p>The result is reported as soon as it is known, which can be before the whole response has arrived. The rest is
 * still read, because closing early would make the application log an aborted connection for each check.
 */
public final class HealthRequest {
    private final Loop loop;
    private final CheckTarget target;
    private final Consumer<CheckResult> result;
    private boolean reported;
    private @Nullable Deadline deadline;
    private @Nullable Channel channel;
    private @Nullable HealthCall call;

    /**
     * Prepares a health check without starting it.
     *
     * @param result receives the result once, possibly before {@link #begin} returns. It is not called after {@link
     *     #abort}
     */
    public HealthRequest(Loop loop, CheckTarget target, Consumer<CheckResult> result) {
        this.loop = loop;
        this.target = target;
        this.result = result;
    }

    /** Starts the check. Must be called once, on the event loop. */
    public void begin(EventLoops loops) {
        Endpoint endpoint = target.endpoint();
        if (loops.dialer().lacksTunnel(endpoint.address())) {
            report(CheckResult.UNKNOWN);
            return;
        }
        if (endpoint.state().local() instanceof Responder responder) {
            ask(responder, loops.api());
            return;
        }
        EndpointTls tls = target.upstream().tls();
        if (tls == null && target.upstream().connection().protocol() == EndpointProtocol.HTTPS) {
            // TLS could not be set up for this upstream, so treat the check as inconclusive. The status output
            // already shows the TLS problem.
            report(CheckResult.UNKNOWN);
            return;
        }
        deadline = Deadline.start(loop, target.check().timeout(), this::timeOut);
        connect(loops, tls);
    }

    private void connect(EventLoops loops, @Nullable EndpointTls tls) {
        Duration timeout = target.check().timeout();
        Endpoint endpoint = target.endpoint();
        ChannelHandler handler = new ConnectedHandler();
        if (tls != null) {
            handler = tls.handlers(loop, endpoint.address(), timeout, handler, cause -> {
                EndpointTls retry = reported ? null : tls.retryAfter(cause);
                if (retry == null) {
                    connectFailed(cause);
                } else {
                    connect(loops, retry);
                }
            });
        }
        if (target.upstream().connection().proxyProtocol() != ProxyProtocol.NONE) {
            handler = Dialer.afterHeader(this::proxyHeader, handler);
        }
        ChannelFuture connecting = loops.dialer()
                .connect(
                        loop,
                        new Dial(
                                endpoint.address(),
                                timeout,
                                null,
                                endpoint.state().local()),
                        handler,
                        this::connectFailed);
        channel = connecting == null ? null : connecting.channel();
    }

    private void ask(Responder responder, SocketApi api) {
        InetAddress client = InetAddress.getLoopbackAddress();
        byte[] bytes = requestHeadOrEnd(client);
        if (bytes != null) {
            RequestHead head = new RequestHead();
            head.parse(bytes, bytes.length, new LimitSpec(bytes.length, Integer.MAX_VALUE, 1));
            deadline = Deadline.start(loop, target.check().timeout(), this::timeOut);
            call = new HealthCall(this, FilteredRequest.copyOf(head, client, site().secure()), loop.executor(), api);
            call.onClose(this::end);
            call.start(responder);
        }
    }

    /**
     * Returns the HTTP request to send, or null if this call has already finished the check. A connect-only check
     * passes at once, and an invalid path or host fails at once.
     */
    private byte @Nullable [] requestHeadOrEnd(InetAddress client) {
        String path = target.check().path().orElse(null);
        if (path == null || target.upstream().connection().protocol() == EndpointProtocol.RAW) {
            report(CheckResult.PASSED);
            end();
            return null;
        }
        byte[] head = RequestWriter.healthCheck(
                path,
                host(),
                site(),
                client,
                target.filters(),
                target.check().host().isPresent());
        if (head == null) {
            failed("the path or the host is not valid");
            end();
        }
        return head;
    }

    /**
     * Builds the PROXY protocol header for a health check. A check has no real client, but servers such as gunicorn
     * reject a header without addresses, so the proxy gives its own address.
     */
    private byte[] proxyHeader(Channel open) {
        InetSocketAddress own = ownAddress(open);
        InetSocketAddress listener = new InetSocketAddress(own.getAddress(), site().port());
        return ProxyHeader.encode(
                target.upstream().connection().proxyProtocol(), new ClientAddresses(own, listener, false));
    }

    /**
     * Returns the local address of the connection. A connection through a tunnel may have no local address, in which
     * case the loopback address is used.
     */
    private InetSocketAddress ownAddress(Channel open) {
        return open.localAddress() instanceof InetSocketAddress own && own.getPort() != 0
                ? own
                : new InetSocketAddress(InetAddress.getLoopbackAddress(), site().port());
    }

    private SiteSpec site() {
        return target.upstream().endpointPolicy().site();
    }

    /** Cancels the check without reporting a result. */
    public void abort() {
        reported = true;
        end();
    }

    private void connectFailed(Throwable cause) {
        Prober.Result failure = Prober.Result.of(cause);
        if (cause instanceof EndpointTlsException) {
            report(CheckResult.failed("TLS: " + cause.getMessage()));
        } else if (failure.blamesEndpoint()) {
            CheckResult.Kind kind = failure.isSilent() ? CheckResult.Kind.LATE : CheckResult.Kind.REFUSED;
            report(new CheckResult(kind, ConnectFailures.reason(cause)));
        } else {
            report(CheckResult.UNKNOWN);
        }
        end();
    }

    /** Reports the result based on the status of the endpoint's final response. */
    void answered(int status) {
        HealthCheckSpec check = target.check();
        if (check.expectedStatus().stream().anyMatch(range -> range.contains(status))) {
            report(CheckResult.PASSED);
        } else {
            String expected =
                    check.expectedStatus().stream().map(StatusRange::toString).collect(Collectors.joining(", "));
            report(CheckResult.failed(request() + " returned " + status + " instead of " + expected));
        }
    }

    /** Reports an invalid or missing response. Does nothing after {@link #answered}. */
    void failed(String fault) {
        report(CheckResult.failed(request() + ": " + fault));
    }

    private void timeOut() {
        report(new CheckResult(
                CheckResult.Kind.LATE,
                request() + ": no response within " + target.check().timeout().toMillis() + " ms"));
        end();
    }

    private void report(CheckResult found) {
        if (!reported) {
            reported = true;
            result.accept(found);
        }
    }

    private void end() {
        if (call != null) {
            call.end();
        }
        Deadline pending = deadline;
        deadline = null;
        if (pending != null) {
            pending.cancel();
        }
        Channel open = channel;
        channel = null;
        if (open != null) {
            open.close();
        }
    }

    private String request() {
        return target.check().path().map(path -> "GET " + path).orElse("connect");
    }

    private String host() {
        return target.check()
                .host()
                .or(site()::host)
                .orElseGet(() -> Endpoint.label(target.endpoint().address()));
    }

    /** Waits for the connection, then installs the handler for its protocol. */
    private final class ConnectedHandler extends ChannelInboundHandlerAdapter {
        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            channel = ctx.channel();
            if (reported) {
                // The check ended while its Unix socket was being connected.
                end();
                return;
            }
            byte[] head = requestHeadOrEnd(ownAddress(ctx.channel()).getAddress());
            if (head == null) {
                return;
            }
            EndpointProtocol protocol = target.upstream().connection().protocol();
            String path = target.check().path().orElseThrow();
            SslHandler ssl = ctx.pipeline().get(SslHandler.class);
            boolean http2 = protocol == EndpointProtocol.H2C
                    || (ssl != null && ApplicationProtocolNames.HTTP_2.equals(ssl.applicationProtocol()));
            ctx.pipeline()
                    .addLast(
                            http2
                                    ? new H2HealthHandler(HealthRequest.this, head, host(), path, ssl != null)
                                    : new H1HealthHandler(HealthRequest.this, head));
            ctx.fireChannelActive();
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            ctx.fireChannelInactive();
            // After a failed handshake, the check may have gone on with another connection.
            if (ctx.channel() == channel) {
                end();
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            failed("the connection broke");
            end();
        }
    }
}
