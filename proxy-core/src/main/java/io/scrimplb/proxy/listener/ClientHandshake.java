package io.scrimplb.proxy.listener;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.scrimplb.proxy.h1.H1ClientConnection;
import io.scrimplb.proxy.h2.H2ClientConnection;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.telemetry.HandshakeResult;
import io.scrimplb.proxy.tls.ClientCertificate;
import io.scrimplb.proxy.tls.ClientHelloReader;
import io.scrimplb.proxy.tls.TlsRecordDecoder;
import io.scrimplb.proxy.tls.TlsSession;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.SweepableHandler;
import java.io.IOException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches a client's TLS handshake and counts its result. The handler then stays in the pipeline, to close the
 * connection when the client ends the TLS session or sends a record that cannot be decrypted.
 */
final class ClientHandshake extends SweepableHandler {

    private static final Logger log = LoggerFactory.getLogger(ClientHandshake.class);

    private final LoopResources resources;
    private final ListenerHandle listener;
    private final TlsRecordDecoder records;
    private final HandshakeInput input;
    private final SslHandler engine;
    private final boolean challenge;
    private final @Nullable String serverName;
    private final boolean asksForCertificate;
    private final long beginNanos;
    private @Nullable ChannelHandlerContext ctx;
    private boolean over;

    /** @param beginNanos the time from which the handshake timeout is measured */
    ClientHandshake(
            LoopResources resources,
            ListenerHandle listener,
            TlsRecordDecoder records,
            SslHandler engine,
            ClientHelloReader reader,
            boolean asksForCertificate,
            long beginNanos) {
        this.resources = resources;
        this.listener = listener;
        this.records = records;
        this.engine = engine;
        this.input = new HandshakeInput(resources.loop().memory(), reader);
        this.challenge = reader.hello().isAcmeChallenge();
        this.serverName = reader.hello().serverName();
        this.asksForCertificate = asksForCertificate;
        this.beginNanos = beginNanos;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        ctx = context;
        context.pipeline().addAfter(context.pipeline().context(records).name(), null, input);
        resources.loop().addToSweep(this);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        end(HandshakeResult.ABORTED);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof SslHandshakeCompletionEvent completion) {
            if (completion.isSuccess()) {
                succeeded(context);
            } else {
                boolean left = !context.channel().isActive();
                log.debug("{} failed in the TLS handshake: {}", context.channel(), String.valueOf(completion.cause()));
                end(left ? HandshakeResult.ABORTED : HandshakeResult.REFUSED);
            }
        } else if (event instanceof SslCloseCompletionEvent) {
            // The client has sent close_notify and may have stopped reading (RFC 8446, 6.1). Close the whole
            // connection, as most servers do.
            context.close();
        } else {
            context.fireUserEventTriggered(event);
        }
    }

    private void succeeded(ChannelHandlerContext context) {
        if (over) {
            return;
        }
        if (challenge) {
            end(HandshakeResult.CHALLENGE);
            context.close();
            return;
        }
        end(HandshakeResult.OK);
        String version = engine.engine().getSession().getProtocol();
        String protocol = engine.applicationProtocol();
        records.established(version);
        context.pipeline().remove(input);
        ClientCertificate shown = null;
        if (asksForCertificate) {
            shown = new ClientCertificate(serverName, engine.engine().getSession());
            Footprint.add(context.channel(), shown.memoryBytes());
            resources.loop().memory().charge(shown.memoryBytes());
        }
        TlsSession session = new TlsSession(version, protocol == null ? "" : protocol, shown);
        // Use HTTP/2 only if it was negotiated through ALPN. A client without ALPN uses HTTP/1.1.
        ChannelHandler protocolHandler = session.protocol().equals(ApplicationProtocolNames.HTTP_2)
                ? H2ClientConnection.agreed(resources.h2(), listener, session)
                : new H1ClientConnection(resources.h1(), listener, session);
        context.pipeline().addLast(protocolHandler);
        context.fireChannelActive();
    }

    @Override
    public void evict() {
        end(HandshakeResult.CROWDED_OUT);
        abort();
    }

    private void end(HandshakeResult result) {
        if (!over) {
            over = true;
            resources.loop().removeFromSweep(this);
            resources.loop().memory().charge(-Footprint.ofHandshake(engine) - input.memoryBytes());
            listener.counters().countHandshake(resources.loop().index(), result);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof DecoderException && cause.getCause() instanceof SSLException) {
            log.debug("{} sent invalid TLS: {}", context.channel(), cause.getMessage());
            end(HandshakeResult.REFUSED);
            context.close();
        } else if (over) {
            context.fireExceptionCaught(cause);
        } else {
            if (cause instanceof IOException) {
                log.debug("{} failed during the TLS handshake: {}", context.channel(), cause.toString());
            } else {
                resources.h1().reportUnexpectedFailure(cause);
            }
            context.close();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        end(HandshakeResult.ABORTED);
        context.fireChannelInactive();
    }

    @Override
    public void sweep(long nowNanos) {
        if (nowNanos - beginNanos > resources.context().snapshot().deadlines().clientHeader()) {
            end(HandshakeResult.TIMEOUT);
            abort();
        }
    }

    /**
     * Does nothing. A connection that is still in its handshake stays open during a drain, so that the client's first
     * request is not lost.
     */
    @Override
    public void drain() {}

    @Override
    public @Nullable Channel clientChannel() {
        ChannelHandlerContext open = ctx;
        return open == null ? null : open.channel();
    }

    @Override
    public long heapBytes() {
        return Footprint.SOCKET + Footprint.TLS + Footprint.ofHandshake(engine) + input.memoryBytes();
    }

    @Override
    public long heldBytes() {
        return records.heldBytes();
    }

    @Override
    public void abort() {
        ChannelHandlerContext open = ctx;
        if (open != null) {
            open.close();
        }
    }
}
