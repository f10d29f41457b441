package io.scrimplb.proxy.listener;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.RouteTable;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.tcp.TcpSession;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.HandshakeResult;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import io.scrimplb.proxy.tls.CertificateTable;
import io.scrimplb.proxy.tls.ClientHello;
import io.scrimplb.proxy.tls.ClientHelloReader;
import io.scrimplb.proxy.tls.OnDemandCertificates;
import io.scrimplb.proxy.tls.ServerCertificate;
import io.scrimplb.proxy.tls.TlsContextFactory;
import io.scrimplb.proxy.tls.TlsRecordDecoder;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.SweepableHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the host name from the TLS ClientHello and sets up the connection for that host. The name determines the
 * certificate, whether a client certificate is requested, and whether TLS is passed through. A name without a
 * certificate gets an unrecognized_name alert.
 *
 * <p>A client may later reuse the connection for another host (RFC 9113, 9.1.1). If that host needs passthrough or
 * client certificates, the proxy answers 421 to force a new connection.
 */
final class ClientHelloHandler extends SweepableHandler {
    private static final Logger log = LoggerFactory.getLogger(ClientHelloHandler.class);

    private static final LocalReply CLEAR_TEXT =
            LocalReply.badRequest("this port expects https, but the request was sent in clear text");

    private static final int ALERT_RECORD = 21;
    private static final int FATAL = 2;
    private static final int DECODE_ERROR = 50;
    private static final int UNRECOGNIZED_NAME = 112;
    private static final int NO_APPLICATION_PROTOCOL = 120;

    /** Limits what a client may send while its certificate is being issued: the ClientHello and any early data. */
    private static final int MAX_WAITING_BYTES = 64 * 1024;

    private final LoopResources resources;
    private final Loop loop;
    private final ListenerHandle listener;
    private final ClientHelloReader reader = new ClientHelloReader();
    private @Nullable Channel channel;

    /** The part of the ClientHello that came in earlier reads. */
    private @Nullable ByteBuf gathered;

    private boolean awaitsCertificate;
    private boolean over;
    private long beginNanos;

    ClientHelloHandler(LoopResources resources, ListenerHandle listener) {
        this.resources = resources;
        this.loop = resources.loop();
        this.listener = listener;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        channel = ctx.channel();
        loop.share(ctx.channel());
    }

    /** Starts the handshake timeout. Any PROXY header has already been read. */
    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        beginNanos = loop.tick();
        loop.addToSweep(this);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        loop.removeFromSweep(this);
        releaseGathered();
    }

    private void releaseGathered() {
        ByteBuf held = gathered;
        gathered = null;
        if (held != null) {
            held.release();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        if (over) {
            bytes.release();
            return;
        }
        ByteBuf before = gathered;
        if (before != null) {
            before.writeBytes(bytes);
            bytes.release();
            bytes = before;
        }
        if (awaitsCertificate) {
            if (bytes.readableBytes() > MAX_WAITING_BYTES) {
                over = true;
                refuse(ctx, HandshakeResult.MALFORMED, DECODE_ERROR);
            }
            return;
        }
        ClientHelloReader.State state = reader.read(bytes);
        if (state == ClientHelloReader.State.INCOMPLETE) {
            if (before == null) {
                // Copy the partial ClientHello, because the event loop reuses its read buffer. ClientHelloReader limits
                // how large the copy can get.
                gathered = ctx.alloc().directBuffer(bytes.readableBytes()).writeBytes(bytes);
                bytes.release();
            }
            return;
        }
        gathered = null;
        over = true;
        loop.removeFromSweep(this);
        switch (state) {
            case COMPLETE -> serve(ctx, reader.hello(), bytes);
            case CLEAR_TEXT -> {
                bytes.release();
                count(HandshakeResult.CLEAR_TEXT);
                ctx.pipeline().remove(this);
                answerClearText(ctx.channel());
            }
            case FOREIGN -> {
                bytes.release();
                count(HandshakeResult.MALFORMED);
                ctx.close();
            }
            default -> {
                bytes.release();
                refuse(ctx, HandshakeResult.MALFORMED, DECODE_ERROR);
            }
        }
    }

    private void serve(ChannelHandlerContext ctx, ClientHello hello, ByteBuf bytes) {
        Snapshot snapshot = resources.context().snapshot();
        CertificateTable table = snapshot.certificates();
        boolean challenge = hello.isAcmeChallenge();
        InetSocketAddress local = ClientAddresses.of(ctx.channel()).local();
        ServerCertificate certificate = challenge
                ? table.challenge(hello.serverName())
                : table.find(hello, local == null ? null : local.getAddress());
        if (!(challenge && certificate != null) && BannedConnections.isBanned(ctx.channel(), resources.context())) {
            bytes.release();
            resources.context().unattributed().countError(loop.index(), ErrorCause.BANNED);
            ctx.close();
            return;
        }
        // Answer a CA's challenge even if the host normally uses TLS passthrough.
        if (!(challenge && certificate != null) && passThrough(ctx, snapshot, hello, bytes)) {
            return;
        }
        if (challenge && certificate == null
                || !challenge && !hello.protocols().isEmpty() && !supportsOfferedProtocol(hello, table)) {
            // Refuse the handshake if none of the client's ALPN protocols can be served (RFC 7301, 3.2).
            bytes.release();
            refuse(ctx, HandshakeResult.NO_PROTOCOL, NO_APPLICATION_PROTOCOL);
            return;
        }
        RouteTable routes = snapshot.routes(listener);
        if (!challenge && routes != null) {
            logIfUnrouted(ctx.channel(), hello.serverName(), certificate, routes);
        }
        if (certificate == null) {
            bytes.release();
            refuse(ctx, HandshakeResult.NO_CERTIFICATE, UNRECOGNIZED_NAME);
            return;
        }
        boolean asks = !challenge && routes != null && needsClientCertificate(routes, hello.serverName(), certificate);
        String host = Objects.requireNonNullElse(hello.serverName(), "");
        OnDemandCertificates onDemand = certificate.onDemand(host);
        SslHandler engine;
        try {
            engine = onDemand == null
                    ? certificate.newHandler(ctx.alloc(), asks)
                    : onDemand.newHandler(host, ctx.alloc(), asks);
            if (engine == null && onDemand != null) {
                CompletableFuture<Void> issued = onDemand.issue(host, ClientAddresses.clientKey(ctx.channel()), asks);
                if (issued != null) {
                    awaitCertificate(ctx, issued, bytes);
                    return;
                }
            }
        } catch (RuntimeException | Error e) {
            bytes.release();
            throw e;
        }
        if (engine == null) {
            bytes.release();
            refuse(ctx, HandshakeResult.NO_CERTIFICATE, UNRECOGNIZED_NAME);
            return;
        }
        loop.memory().charge(Footprint.TLS + Footprint.ofHandshake(engine));
        TlsRecordDecoder records = new TlsRecordDecoder();
        // Disable Netty's handshake timer. The event loop's periodic check enforces the timeout without needing a timer
        // per connection.
        engine.setHandshakeTimeoutMillis(0);
        ChannelPipeline pipeline = ctx.pipeline();
        // Collects complete TLS records. Given half a record, the TLS handler could hold on to a read buffer that other
        // connections need.
        pipeline.addLast(records);
        // Encrypts and decrypts.
        pipeline.addLast(engine);
        // Watches the handshake, then adds the handler for the decrypted connection.
        pipeline.addLast(new ClientHandshake(resources, listener, records, engine, reader, asks, beginNanos));
        ctx.fireChannelRead(bytes);
        ctx.fireChannelReadComplete();
        if (!ctx.isRemoved()) {
            pipeline.remove(this);
        }
    }

    /**
     * Logs a handshake for a name that has neither a certificate nor a route, such as a mistyped domain. The client will
     * give up before it sends a request that could be logged.
     */
    private void logIfUnrouted(
            Channel client, @Nullable String name, @Nullable ServerCertificate certificate, RouteTable routes) {
        if (name == null
                || (certificate != null && certificate.isFor(name))
                || !routes.list(name).isEmpty()) {
            return;
        }
        AccessLog receiver = resources.context().accessLog().receiver(null, RequestSeverity.UNROUTED, true);
        InetSocketAddress from = ClientAddresses.of(client).client();
        if (receiver != null && from != null) {
            receiver.write(AccessRecord.ofUnknownServerName(listener.name(), listener.port(), name, from.getAddress()));
        }
    }

    /** Suspends the handshake. The connection remains subject to the handshake timeout and the memory budget. */
    private void awaitCertificate(ChannelHandlerContext ctx, CompletableFuture<Void> issued, ByteBuf bytes) {
        gathered = ctx.alloc().directBuffer(bytes.readableBytes()).writeBytes(bytes);
        awaitsCertificate = true;
        over = false;
        loop.addToSweep(this);
        var unused = issued.whenCompleteAsync((done, failure) -> resume(ctx, failure), ctx.executor());
        bytes.release();
    }

    /** Processes the ClientHello again, because the configuration may have changed during the wait. */
    private void resume(ChannelHandlerContext ctx, @Nullable Throwable failure) {
        ByteBuf bytes = gathered;
        if (over || bytes == null || !ctx.channel().isActive()) {
            return;
        }
        if (failure != null) {
            exceptionCaught(ctx, failure);
            return;
        }
        gathered = null;
        over = true;
        loop.removeFromSweep(this);
        try {
            serve(ctx, reader.hello(), bytes);
        } catch (RuntimeException | Error e) {
            exceptionCaught(ctx, e);
        }
    }

    /** A client that sends no server name may be asking for any IP address in the server's certificate. */
    private static boolean needsClientCertificate(
            RouteTable routes, @Nullable String serverName, ServerCertificate certificate) {
        if (serverName != null) {
            return routes.needsClientCertificate(serverName);
        }
        for (InetAddress address : certificate.addresses()) {
            String host = NetUtil.toAddressString(address);
            if (routes.needsClientCertificate(host.contains(":") ? "[" + host + "]" : host)) {
                return true;
            }
        }
        return routes.needsClientCertificate("");
    }

    /** Starts relaying the connection without decryption. Returns false if the host does not use passthrough. */
    private boolean passThrough(ChannelHandlerContext ctx, Snapshot snapshot, ClientHello hello, ByteBuf bytes) {
        if (snapshot.passthrough(listener, hello.serverName()) == null) {
            return false;
        }
        ctx.pipeline().remove(this);
        new TcpSession(resources.loops(), loop, resources.context(), listener)
                .passThrough(ctx.channel(), hello.serverName(), bytes);
        return true;
    }

    private static boolean supportsOfferedProtocol(ClientHello hello, CertificateTable table) {
        return !Collections.disjoint(hello.protocols(), TlsContextFactory.clientProtocols(table.http2()));
    }

    /**
     * Sends a fatal alert (RFC 8446, 6) and closes the connection. The record is built by hand because no TLS engine
     * exists yet.
     *
     * @param alert the alert code
     */
    private void refuse(ChannelHandlerContext ctx, HandshakeResult result, int alert) {
        log.debug("refused {}: {}", ctx.channel(), result);
        count(result);
        byte[] record = {ALERT_RECORD, 3, 3, 0, 2, FATAL, (byte) alert};
        ctx.channel().writeAndFlush(Unpooled.wrappedBuffer(record)).addListener(ChannelFutureListener.CLOSE);
    }

    /** Sends a plaintext error to a client that used plain HTTP, and closes the connection. */
    private void answerClearText(Channel open) {
        resources.context().unattributed().countError(loop.index(), ErrorCause.BAD_REQUEST);
        byte[] reply = resources.h1().refusal(CLEAR_TEXT);
        listener.counters().sent(loop.index(), reply.length);
        open.write(Unpooled.wrappedBuffer(reply));
        LingeringClose.start(
                loop, open, true, resources.context().snapshot().deadlines().clientIdle(), null);
    }

    private void count(HandshakeResult result) {
        listener.counters().countHandshake(loop.index(), result);
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        if (!over) {
            over = true;
            // A client that sent nothing is probably a TCP health check, so do not count it as an aborted handshake.
            if (gathered != null) {
                count(HandshakeResult.ABORTED);
            }
        }
        ctx.fireChannelInactive();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (cause instanceof IOException) {
            log.debug("{} failed before its TLS handshake: {}", ctx.channel(), cause.toString());
        } else {
            resources.h1().reportUnexpectedFailure(cause);
        }
        ctx.close();
    }

    @Override
    public void sweep(long nowNanos) {
        if (nowNanos - beginNanos > resources.context().snapshot().deadlines().clientHeader()) {
            over = true;
            count(HandshakeResult.TIMEOUT);
            abort();
        } else {
            drain();
        }
    }

    /**
     * While the listener is draining, closes the connection if the client has sent nothing within the grace period. A
     * handshake that has already begun may finish.
     */
    @Override
    public void drain() {
        if (gathered == null
                && resources.context().drains(listener)
                && loop.tick() - beginNanos > resources.context().firstRequestNanos()) {
            abort();
        }
    }

    @Override
    public @Nullable Channel clientChannel() {
        return channel;
    }

    @Override
    public void evict() {
        over = true;
        count(HandshakeResult.CROWDED_OUT);
        releaseGathered();
        abort();
    }

    @Override
    public long heldBytes() {
        ByteBuf held = gathered;
        return held == null ? 0 : held.capacity();
    }

    @Override
    public void abort() {
        Channel open = channel;
        if (open != null) {
            loop.removeFromSweep(this);
            open.close();
        }
    }
}
