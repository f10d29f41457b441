package io.scrimplb.proxy.tcp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.health.Outcome;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.ProxyProtocol;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import io.scrimplb.proxy.transport.Dial;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.address.ProxyHeader;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.SweepableHandler;
import io.scrimplb.proxy.transport.relay.ByteRelay;
import io.scrimplb.proxy.transport.socket.KernelSocket;
import io.scrimplb.proxy.upstream.Attempt;
import io.scrimplb.proxy.upstream.ConnectRace;
import io.scrimplb.proxy.upstream.Upstream;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards a raw TCP connection. The session tries endpoints until it can connect to one, and buffers the client's data
 * meanwhile. It then hands both channels to a {@link ByteRelay}. Later changes end the session only if they take its access away.
 */
public final class TcpSession extends SweepableHandler implements ByteRelay.Events {
    private static final Logger log = LoggerFactory.getLogger(TcpSession.class);

    private final EventLoops loops;
    private final Loop loop;
    private final ProxyContext context;
    private final ListenerHandle listener;
    private final Attempt attempt;
    private final long startMillis = System.currentTimeMillis();
    private final long startNanos;
    private @Nullable Upstream upstream;
    private Duration connectTimeout = Duration.ZERO;
    private long tunnelIdle;
    private @Nullable InetSocketAddress endpointAddress;
    private @Nullable Channel client;
    private String protocol = "tcp";
    private @Nullable String host;
    private long connectNanos = -1;
    private long bytesIn;
    private long bytesOut;

    /** The {@link ProxyContext#accessChanges} under which the client was last admitted. */
    private long reviewedChanges;

    /** The pending attempts to connect to endpoints. */
    private final ConnectRace race = new ConnectRace();

    /** The most recent connection attempt, or the connection in use. */
    private @Nullable ChannelFuture connecting;

    private boolean ended;

    /** The task that retries routing. Null unless this session is waiting for a route update or an address list. */
    private @Nullable Runnable unrouted;

    /** Finds the session's application in a snapshot, by its port or its TLS server name. */
    private Function<Snapshot, @Nullable Upstream> lookUp = snapshot -> null;

    /** The snapshot in which the session last had its route. Null once it is connected. */
    private @Nullable Snapshot routedIn;

    /** Bytes that arrived before there was a connection to an endpoint. */
    private ByteBuf early = Unpooled.EMPTY_BUFFER;

    /**
     * Creates a session that starts when the channel becomes active. Call {@link #prepare} on the channel, and add the
     * session as its last handler.
     */
    public TcpSession(EventLoops loops, Loop loop, ProxyContext context, ListenerHandle listener) {
        this.loops = loops;
        this.loop = loop;
        this.startNanos = loop.nanoTime();
        this.context = context;
        this.listener = listener;
        this.attempt = new Attempt(loop, context.trials());
    }

    /** Sets the channel options for a session: no automatic reads, half-close, and a suitable receive buffer. */
    public static void prepare(Channel client) {
        client.config().setOption(ChannelOption.AUTO_READ, false);
        client.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        KernelSocket.limitReceiveBuffer(client);
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        begin(ctx.channel(), snapshot -> snapshot.session(listener));
    }

    /**
     * Starts a TLS passthrough session on an active channel. Must be called on the channel's event loop.
     *
     * @param name the server name in the ClientHello, or null
     * @param read all bytes received so far, which the session releases
     */
    public void passThrough(Channel from, @Nullable String name, ByteBuf read) {
        try {
            prepare(from);
        } catch (ChannelException e) {
            // The socket was just closed.
            log.debug("cannot set socket options: {}", e.getMessage());
            read.release();
            from.close();
            return;
        }
        protocol = "tls";
        host = name;
        early = loop.unshared(read);
        from.pipeline().addLast(this);
        begin(from, snapshot -> snapshot.passthrough(listener, name));
    }

    private void begin(Channel client, Function<Snapshot, @Nullable Upstream> lookUp) {
        context.begun(loop.index(), ProxyContext.Activity.STREAM);
        this.client = client;
        loop.addToSweep(this);
        loop.memory().charge(Footprint.EXCHANGE);
        this.lookUp = lookUp;
        route(client);
    }

    private void route(Channel client) {
        unrouted = context.routesExpired(loop.tick()) ? () -> route(client) : null;
        if (unrouted != null) {
            return;
        }
        reviewedChanges = context.accessChanges();
        Snapshot snapshot = context.snapshot();
        Upstream to = lookUp.apply(snapshot);
        if (to == null) {
            end(ErrorCause.NO_APPLICATIONS);
            client.close();
            return;
        }
        InetSocketAddress from = ClientAddresses.of(client).client();
        if (from != null && to.awaitsList(from.getAddress(), host)) {
            unrouted = () -> route(client);
            return;
        }
        upstream = to;
        routedIn = snapshot;
        to.counters().request(loop.index());
        attempt.setUpstream(to);
        connectTimeout = snapshot.connectTimeout(to);
        tunnelIdle = snapshot.deadlines(to).tunnelIdle();
        attempt.setOrigin(from == null ? null : from.getAddress(), listener.version());
        if (to.balancer().reads() && from != null) {
            attempt.describe(new BalancedSession(from.getAddress()));
        }
        connectNext(client, to, ErrorCause.NO_ENDPOINT);
    }

    /**
     * Connects to the next endpoint. Access rules are rechecked first, because they may have changed while the session
     * was queued.
     *
     * @param failure the error to report if no endpoint is left
     */
    private void connectNext(Channel client, Upstream to, ErrorCause failure) {
        InetSocketAddress from = ClientAddresses.of(client).client();
        if (!to.admits(from == null ? null : from.getAddress(), host)) {
            end(ErrorCause.NOT_ALLOWED);
            client.close();
            return;
        }
        Endpoint endpoint = attempt.pickNext();
        if (endpoint != null) {
            connect(client, to, endpoint);
        } else if (race.isEmpty() && !attempt.waitForEndpoint(this::recheck)) {
            end(failure);
            client.close();
        }
    }

    /**
     * Called while the session waits for an endpoint. Connects if an endpoint has become available, or ends the session
     * if the wait has timed out or its application has lost the route.
     */
    private void recheck() {
        Channel from = client;
        Upstream before = upstream;
        if (ended || from == null || before == null) {
            return;
        }
        if (attempt.hasWaited()) {
            end(ErrorCause.NO_ENDPOINT);
            return;
        }
        Snapshot latest = context.snapshot();
        Upstream now = listener.forParents() ? followForParent(before, latest) : lookUp.apply(latest);
        if (now == null || !latest.isCurrent(now, before.name()) || !now.takesOverFrom(before)) {
            end(ErrorCause.NO_ENDPOINT);
        } else if (attempt.recheck(now)) {
            upstream = now;
            goOn(from, now);
        }
    }

    /**
     * A port for parents is closed while its application has no endpoint, and does not tell what the client asked for. So
     * the application must keep all its routes for clients.
     */
    @SuppressWarnings("ReferenceEquality")
    private @Nullable Upstream followForParent(Upstream application, Snapshot latest) {
        if (routedIn == null || (latest != routedIn && !latest.keepsSessionRoutes(application.name(), routedIn))) {
            return null;
        }
        routedIn = latest;
        return latest.upstreams().get(application.name());
    }

    private void connect(Channel client, Upstream to, Endpoint endpoint) {
        endpointAddress = endpoint.address();
        race.enter(endpoint, loop.now());
        ChannelInboundHandlerAdapter begin = new ChannelInboundHandlerAdapter() {
            @Override
            public void handlerAdded(ChannelHandlerContext ctx) {
                ctx.channel().config().setAutoRead(false);
            }

            @Override
            public void channelActive(ChannelHandlerContext ctx) {
                loop.tick();
                ConnectRace.Entrant first = race.end(endpoint.state());
                if (first == null) {
                    // This connection is no longer needed: the client has disconnected, or a parallel attempt to
                    // another endpoint connected first.
                    endpoint.state().connected(loop.now());
                    ctx.close();
                    return;
                }
                race.stop(true);
                routedIn = null;
                endpointAddress = endpoint.address();
                connectNanos = loop.now() - first.begunNanos();
                attempt.connected(endpoint, connectNanos);
                // Make 'connecting' refer to the channel that has just connected. The field holds the most recently
                // started attempt, which may be a parallel attempt to another endpoint.
                connecting = ctx.newSucceededFuture();
                try {
                    join(client, ctx.channel());
                } catch (RuntimeException e) {
                    abandon(e);
                }
            }
        };
        ProxyProtocol proxyProtocol =
                endpoint.isChild() ? ProxyProtocol.V2 : to.connection().proxyProtocol();
        byte[] header = proxyProtocol == ProxyProtocol.NONE
                ? null
                : ProxyHeader.encode(proxyProtocol, ClientAddresses.of(client));
        connecting = loops.dialer()
                .connect(
                        loop,
                        new Dial(
                                endpoint.address(),
                                connectTimeout,
                                header,
                                endpoint.state().local(),
                                ClientAddresses.clientKey(client),
                                header == null && !to.hasAllowList()),
                        begin,
                        cause -> {
                            if (race.end(endpoint.state()) != null) {
                                attempt.connectFailed(endpoint, cause);
                                goOn(client, to);
                            }
                        });
    }

    private void goOn(Channel client, Upstream to) {
        try {
            connectNext(client, to, ErrorCause.CONNECT_FAILED);
        } catch (RuntimeException e) {
            abandon(e);
        }
    }

    /**
     * Ends the session after an unexpected exception. Its channels are closed by the next periodic call to {@code
     * sweep}.
     */
    private void abandon(Throwable cause) {
        end(ErrorCause.CONNECT_FAILED);
        log.debug("a session could not start: {}", String.valueOf(cause));
    }

    private void join(Channel client, Channel endpoint) {
        if (!client.isActive()) {
            endpoint.close();
            end(ErrorCause.CLIENT_ABORTED);
            return;
        }
        client.pipeline().remove(this);
        attempt.openEnded(false);
        ByteBuf read = early;
        early = Unpooled.EMPTY_BUFFER;
        new ByteRelay(loop, client, endpoint, tunnelIdle, this).start(read, Unpooled.EMPTY_BUFFER);
        loop.removeFromSweep(this);
        connecting = null;
    }

    @Override
    public void sweep(long nowNanos) {
        if (ended) {
            if (closeChannels()) {
                loop.removeFromSweep(this);
            }
            return;
        }
        if (unrouted != null) {
            unrouted.run();
            return;
        }
        if (attempt.isWaiting()) {
            recheck();
            return;
        }
        ConnectRace.Entrant last = race.last();
        if (last != null
                && client != null
                && upstream != null
                && attempt.isSlow(last.endpoint(), nowNanos - last.begunNanos(), race.size())) {
            goOn(client, upstream);
        }
    }

    /** Closes the channels that are still open. Returns whether all are closed. */
    private boolean closeChannels() {
        Channel from = client;
        if (from != null && from.isOpen()) {
            from.close();
        }
        ChannelFuture to = connecting;
        if (to != null && to.channel().isOpen()) {
            to.channel().close();
        }
        return (from == null || !from.isOpen()) && (to == null || !to.channel().isOpen());
    }

    private void releaseEarly() {
        early.release();
        early = Unpooled.EMPTY_BUFFER;
    }

    @Override
    public @Nullable Channel clientChannel() {
        return client;
    }

    @Override
    public long heapBytes() {
        return 2 * Footprint.SOCKET + Footprint.EXCHANGE;
    }

    @Override
    public long keptBytes() {
        return Footprint.EXCHANGE;
    }

    @Override
    public boolean isBusy() {
        return !ended;
    }

    @Override
    public void evict() {
        end(ErrorCause.MEMORY_LIMIT);
        closeChannels();
        releaseEarly();
        loop.removeFromSweep(this);
    }

    @Override
    public long heldBytes() {
        return early.readableBytes();
    }

    @Override
    public void drain() {}

    @Override
    public void abort() {
        end(ErrorCause.CONNECT_FAILED);
        closeChannels();
    }

    /**
     * Buffers client data that arrives before the endpoint is connected. This can happen although reading is paused,
     * because the epoll transport delivers all pending data when the client half-closes.
     */
    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        if (ended) {
            bytes.release();
        } else {
            early = Unpooled.wrappedBuffer(early, loop.unshared(bytes));
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        releaseEarly();
        if (client != null) {
            end(ErrorCause.CLIENT_ABORTED);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        ctx.close();
    }

    @Override
    public void received(int bytes) {
        bytesIn += bytes;
        counters().transferred(loop.index(), bytes, 0);
        listener.counters().received(loop.index(), bytes);
    }

    @Override
    public void sent(int bytes) {
        bytesOut += bytes;
        counters().transferred(loop.index(), 0, bytes);
        listener.counters().sent(loop.index(), bytes);
    }

    @Override
    public void updateUsage(long nowNanos) {
        attempt.updateAge(nowNanos);
    }

    /** Asks the application that has the port or name now, and the session's own, which may have moved. */
    @Override
    public boolean isRevoked(long nowNanos) {
        long changes = context.accessChanges();
        if (changes == reviewedChanges || client == null || upstream == null) {
            return false;
        }
        InetSocketAddress from = ClientAddresses.of(client).client();
        if (from == null) {
            return false;
        }
        Snapshot latest = context.snapshot();
        List<Upstream> refusing = Stream.of(
                        lookUp.apply(latest), latest.upstreams().get(upstream.name()))
                .filter(to -> to != null && !to.admits(from.getAddress(), host))
                .toList();
        if (refusing.isEmpty()) {
            reviewedChanges = changes;
        }
        return refusing.stream().anyMatch(to -> !to.awaitsList(from.getAddress(), host));
    }

    @Override
    public void ended(ByteRelay.Ending ending) {
        end(ending.cause());
    }

    private void end(@Nullable ErrorCause cause) {
        if (ended) {
            return;
        }
        ended = true;
        try {
            ChannelFuture pending = connecting;
            race.stop(false);
            if (pending != null) {
                pending.cancel(false);
            }
            account(cause);
        } finally {
            // Remove this session from the counts of active sessions even if the code above throws. Nothing else would
            // remove it later.
            attempt.end(connectNanos < 0 ? Outcome.ABANDONED : Outcome.ANSWERED);
            attempt.reset();
            context.ended(loop.index(), ProxyContext.Activity.STREAM);
        }
    }

    private ApplicationCounters counters() {
        Upstream to = upstream;
        return to == null ? context.unattributed() : to.counters();
    }

    private void account(@Nullable ErrorCause cause) {
        Upstream to = upstream;
        if (cause != null) {
            counters().countError(loop.index(), cause);
            if (to != null && !cause.isByClient()) {
                to.counters().failed(loop.index());
            }
        }
        RequestSeverity severity = RequestSeverity.of(0, cause, false);
        AccessLog receiver = context.accessLog().receiver(to == null ? null : to.name(), severity, true);
        if (receiver != null && client != null) {
            InetSocketAddress from = ClientAddresses.of(client).client();
            if (from != null) {
                receiver.write(accessRecord(to, from, cause));
            }
        }
    }

    private AccessRecord accessRecord(@Nullable Upstream to, InetSocketAddress from, @Nullable ErrorCause cause) {
        return new AccessRecord(
                startMillis,
                to == null ? null : to.name(),
                listener.name(),
                listener.port(),
                host,
                null,
                null,
                protocol,
                0,
                bytesIn,
                bytesOut,
                from.getAddress(),
                endpointAddress,
                connectNanos,
                -1,
                loop.nanoTime() - startNanos,
                attempt.retries(),
                cause,
                null,
                null,
                null,
                null,
                null,
                null);
    }
}
