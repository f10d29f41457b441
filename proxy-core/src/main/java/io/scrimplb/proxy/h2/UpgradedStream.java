package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http2.Http2Error;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.HeldInput;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.SendBuffer;
import io.scrimplb.proxy.transport.relay.ByteRelay;
import java.net.InetAddress;
import java.util.function.Predicate;

/**
 * Relays a WebSocket between a client's HTTP/2 stream and an endpoint connection (RFC 8441, 5). When one side closes or
 * is reset, the same is done to the other. Backpressure applies in both directions.
 */
final class UpgradedStream extends ChannelInboundHandlerAdapter {
    private final H2ClientStream client;
    private final ByteRelay.Events account;
    private final Channel endpoint;
    private final Loop loop;
    private final SendBuffer sending;
    private final long idleNanos;
    private boolean ended;
    private boolean clientEnded;
    private int unconsumed;
    private long activeNanos;

    UpgradedStream(H2ClientStream client, ByteRelay.Events account, Channel endpoint, Loop loop, long idleNanos) {
        this.client = client;
        this.account = account;
        this.endpoint = endpoint;
        this.loop = loop;
        this.sending = loop.sendingTo(endpoint);
        this.idleNanos = idleNanos;
        this.activeNanos = loop.now();
    }

    /**
     * Starts relaying.
     *
     * @param afterHead the data that arrived from the endpoint together with its response head. The caller retains
     *     ownership of the buffer
     */
    void start(ByteBuf afterHead) {
        endpoint.pipeline().addLast(this);
        try {
            endpoint.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        } catch (ChannelException e) {
            // Ignore the failure. The socket is already closing, and the close is handled separately.
            activeNanos = loop.now();
        }
        if (!endpoint.isActive()) {
            endpointEnded();
            return;
        }
        if (afterHead.isReadable()) {
            forwardToClient(afterHead.readRetainedSlice(afterHead.readableBytes()));
        }
        setReading(client.isWritable());
    }

    /**
     * Forwards client data to the endpoint. The caller retains ownership of the buffer.
     *
     * @return the number of bytes consumed, which are returned to the flow-control window
     */
    int forwardToEndpoint(ByteBuf data, boolean endsStream) {
        int size = data.readableBytes();
        if (ended) {
            return size;
        }
        if (size > 0) {
            activeNanos = loop.now();
            account.received(size);
            sending.put(endpoint, data.readRetainedSlice(size));
            sending.flush(endpoint);
        }
        if (endsStream) {
            clientEnded();
        }
        if (endpoint.isWritable()) {
            return size;
        }
        unconsumed += size;
        return 0;
    }

    void clientEnded() {
        if (!clientEnded && !ended) {
            clientEnded = true;
            endpoint.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(done -> LingeringClose.endOutput(endpoint));
        }
    }

    /** Resumes reading from the endpoint when the client becomes writable. */
    void onClientWritable() {
        setReading(true);
    }

    private void setReading(boolean on) {
        if (ended) {
            return;
        }
        endpoint.config().setAutoRead(on);
    }

    /** Closes or resets the endpoint connection after the client's stream has closed. */
    void clientGone(boolean reset) {
        if (end(reset ? ByteRelay.Ending.CLIENT_RESET : ByteRelay.Ending.CLOSED)) {
            if (reset) {
                LingeringClose.reset(endpoint);
            } else {
                endpoint.close();
            }
        }
    }

    long stalledBytes() {
        return Footprint.ofStalled(endpoint);
    }

    /** Returns the number of bytes waiting to be sent to the endpoint. */
    long unsentBytes() {
        return LingeringClose.pendingBytes(endpoint);
    }

    /** Returns the buffer memory held by the endpoint connection. */
    long heldBytes() {
        return unsentBytes() + HeldInput.of(endpoint);
    }

    long heapBytes() {
        return Footprint.of(endpoint) + account.keptBytes();
    }

    void sweep(long nowNanos) {
        account.updateUsage(nowNanos);
        if (account.isRevoked(nowNanos)) {
            cancel(ByteRelay.Ending.REVOKED);
        } else if (nowNanos - activeNanos > idleNanos) {
            cancel(ByteRelay.Ending.IDLE);
        }
    }

    void endForwarded(Predicate<InetAddress> banned) {
        if (account.isForwardedFor(banned)) {
            cancel(ByteRelay.Ending.BANNED);
        }
    }

    private void cancel(ByteRelay.Ending why) {
        if (end(why)) {
            LingeringClose.reset(endpoint);
            client.reset(Http2Error.CANCEL);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        loop.tick();
        forwardToClient((ByteBuf) message);
    }

    private void forwardToClient(ByteBuf bytes) {
        if (ended) {
            bytes.release();
            return;
        }
        activeNanos = loop.now();
        account.sent(bytes.readableBytes());
        client.sendBody(bytes, false);
        if (!ended && !client.isWritable()) {
            setReading(false);
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (endpoint.isWritable() && unconsumed > 0 && !ended) {
            int bytes = unconsumed;
            unconsumed = 0;
            activeNanos = loop.tick();
            client.consumed(bytes);
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            endpointEnded();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        loop.tick();
        endpointEnded();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (end(ByteRelay.Ending.ENDPOINT_RESET)) {
            LingeringClose.reset(endpoint);
            client.reset(Http2Error.CONNECT_ERROR);
        }
    }

    private void endpointEnded() {
        if (end(ByteRelay.Ending.CLOSED)) {
            client.sendBody(Unpooled.EMPTY_BUFFER, true);
            endpoint.close();
        }
    }

    /** Marks the WebSocket as ended and reports the reason. Returns false if it had already ended. */
    private boolean end(ByteRelay.Ending how) {
        if (ended) {
            return false;
        }
        ended = true;
        client.upgradeEnded();
        account.ended(how);
        return true;
    }
}
