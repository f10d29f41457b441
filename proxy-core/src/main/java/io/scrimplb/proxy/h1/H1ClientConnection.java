package io.scrimplb.proxy.h1;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.scrimplb.proxy.exchange.BoundConnections;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.exchange.ExchangeRecord;
import io.scrimplb.proxy.exchange.PauseAllowance;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.tls.TlsSession;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.HeldInput;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import io.scrimplb.proxy.transport.loop.SendBuffer;
import io.scrimplb.proxy.transport.loop.StallTimer;
import io.scrimplb.proxy.transport.loop.SweepableHandler;
import io.scrimplb.proxy.transport.socket.DirectSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads sequential requests from a client's HTTP/1.x connection and manages the connection's lifetime. Responses are
 * written by {@link H1ClientStream}.
 *
 * <p>Input that cannot be processed yet, such as pipelined requests, is buffered, and reading pauses when too much is
 * waiting. Pausing does not strictly bound the buffer: when the client half-closes, Netty's epoll transport reads all
 * remaining input regardless. An idle connection has no buffer.
 */
public final class H1ClientConnection extends SweepableHandler {
    /** Amount of buffered input above which reading stops. */
    private static final int MAX_WAITING_BYTES = 64 * 1024;

    /**
     * Limits one connection's unprocessed input to a quarter of the buffer memory. Pausing reads is not enough, because
     * Netty reads all remaining input after a client half-closes.
     */
    private static final int HALF_CLOSED_PART = 4;

    /** Output of up to 16 KiB is assumed to have left the kernel's send buffer. This saves a system call. */
    private static final int SHORT_OUTPUT_BYTES = 16 * 1024;

    private enum Phase {
        /** Waiting for a request head, or reading one. */
        HEAD,
        /** Reading the request's body. */
        BODY,
        /** The request is read, but its response is not finished. */
        RESPONSE,
        /** The connection is closed or has been handed to another handler. */
        GONE
    }

    private final H1Resources h1;
    private final ListenerHandle listener;
    private final boolean encrypted;
    private final H1ClientStream stream;
    private final InputBuffer input = new InputBuffer();
    private final HeadReader heads = new HeadReader();
    private final StallTimer watch = new StallTimer();
    private @Nullable ChannelHandlerContext ctx;
    private @Nullable Exchange exchange;
    private Phase phase = Phase.HEAD;

    /**
     * Limits how long the client may pause a download. We keep this after the response has been forwarded, because the
     * client may not have read the last bytes yet.
     */
    private @Nullable PauseAllowance pause;

    /**
     * Whether {@link #advance} is running. Processing a request can call that method again, and such nested calls are
     * ignored.
     */
    private boolean advancing;

    /** Whether the client has ended its output (half-close). */
    private boolean inputEnded;

    /** @param tls the TLS session, or null for a plaintext connection */
    public H1ClientConnection(H1Resources h1, ListenerHandle listener, @Nullable TlsSession tls) {
        this.h1 = h1;
        this.listener = listener;
        this.encrypted = tls != null;
        this.stream = new H1ClientStream(h1, this, listener, tls);
    }

    // ---- Channel events

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        ctx = context;
        h1.loop.share(context.channel());
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        watch.restart(h1.loop.tick());
        h1.loop.addToSweep(this);
        // A plaintext client may shut down its sending side and still receive its response. Do not allow this with TLS,
        // where a TCP shutdown without a close_notify alert means that the data was truncated.
        allowHalfClose(context.channel(), !encrypted);
    }

    private static void allowHalfClose(Channel channel, boolean allowed) {
        channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, allowed);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent && phase != Phase.GONE) {
            inputEnded = true;
            if (exchange != null) {
                exchange.onHalfClose();
            }
            watch.restart(h1.loop.tick());
            advance();
        } else {
            context.fireUserEventTriggered(event);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        h1.loop.tick();
        ByteBuf bytes = (ByteBuf) message;
        stream.countIn(bytes.readableBytes());
        if (phase == Phase.GONE) {
            bytes.release();
            return;
        }
        input.append(bytes, context.alloc());
        advance();
        if (input.size() > h1.loop.memory().budget().limit(Area.BUFFERS) / HALF_CLOSED_PART) {
            evict();
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        Exchange current = exchange;
        if (current != null) {
            current.flushEndpoint();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (!context.channel().isWritable() || phase == Phase.GONE) {
            return;
        }
        h1.loop.tick();
        Exchange current = exchange;
        if (current != null) {
            current.onClientWritable();
        } else {
            advance();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        phase = Phase.GONE;
        h1.loop.tick();
        h1.loop.removeFromSweep(this);
        input.drop();
        stream.closeBound();
        Exchange current = exchange;
        if (current != null) {
            current.clientGone();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!(cause instanceof IOException)) {
            h1.exchanges.reportUnexpectedFailure(cause);
        }
        context.close();
    }

    // ---- Reading requests

    /** Processes as much buffered input as possible, then decides whether to read more. */
    void advance() {
        if (advancing) {
            return;
        }
        advancing = true;
        try {
            boolean more = true;
            while (more) {
                more = switch (phase) {
                    case HEAD -> takeHead();
                    case BODY -> takeBody();
                    default -> false;
                };
            }
        } catch (RuntimeException e) {
            h1.exchanges.reportUnexpectedFailure(e);
            context().close();
        } finally {
            advancing = false;
        }
        if (phase == Phase.GONE) {
            return;
        }
        input.settle(context().alloc());
        if (inputEnded) {
            closeWhenAnswered();
        } else {
            updateReading();
        }
    }

    /** Closes a half-closed connection once all its complete requests have been answered. */
    private void closeWhenAnswered() {
        Exchange current = exchange;
        if (current == null) {
            if (stream.isWritable()) {
                close(false);
            }
        } else if (current.facts().upgrades() || (input.isEmpty() && !current.survivesHalfClose())) {
            context().close();
        }
    }

    /** Tries to read a request head from the buffered input, and returns whether a new request was started. */
    private boolean takeHead() {
        if (!stream.isWritable()) {
            // Don't take more requests from a client that doesn't read its responses.
            return false;
        }
        if (heads.atStart()) {
            stream.headBegins();
        }
        ByteBuf in = input.bytes();
        RequestHead head = h1.exchanges.requestHead();
        if (!heads.read(in, h1, head, h1.context.snapshot().limits())) {
            LocalReply refusal = heads.refusal();
            // Switch to HTTP/2 if a cleartext connection starts with the HTTP/2 preface. TLS connections must negotiate
            // HTTP/2 through ALPN instead (RFC 9113, 3.2).
            if (refusal != null
                    && !encrypted
                    && stream.bytesInBeforeHead() == 0
                    && HeadReader.isHttp2(head)
                    && (listener.forParents()
                            || h1.context.snapshot().certificates().http2())) {
                becomeHttp2();
            } else if (refusal != null) {
                refuse(refusal, head.complete && head.prefersJson(), !head.methodIs("HEAD"));
            }
            return false;
        }
        Exchange next = h1.exchangePool.take();
        exchange = next;
        phase = Phase.BODY;
        stream.requestBegins();
        next.begin(stream, head, in, heads.beginNanos());
        return true;
    }

    /** Switches to HTTP/2 after the client has sent the HTTP/2 preface without negotiation (RFC 9113, 3.3). */
    private void becomeHttp2() {
        ChannelPipeline pipeline = context().pipeline();
        ByteBuf waiting = leaveWithInput();
        // Subtract the unprocessed bytes, because the HTTP/2 handler will count them again.
        stream.countIn(-waiting.readableBytes());
        ChannelInboundHandler next = h1.http2(listener);
        pipeline.addLast(next);
        try {
            // Pass the bytes straight to the HTTP/2 handler. They have already been through the earlier handlers in the
            // pipeline.
            next.channelRead(pipeline.context(next), waiting);
        } catch (Exception e) {
            pipeline.fireExceptionCaught(e);
        }
    }

    /**
     * Forwards the buffered part of the request body. Returns true if the request has been fully handled, so that the
     * next one can be read.
     */
    private boolean takeBody() {
        Exchange current = exchange;
        if (current == null) {
            return false;
        }
        if (!current.requestDone() && !input.isEmpty()) {
            current.forwardBody(input.bytes());
        }
        // Forwarding may have ended the exchange and changed the phase.
        if (phase == Phase.BODY && exchange == current && current.requestDone()) {
            phase = Phase.RESPONSE;
        }
        return phase == Phase.HEAD;
    }

    private void updateReading() {
        Exchange current = exchange;
        boolean read;
        if (current == null) {
            // Read the next request, unless earlier responses are piling up unsent. There is no need to check the input
            // buffer's size here, because an oversized request head is rejected.
            read = stream.isWritable();
        } else {
            read = input.size() <= MAX_WAITING_BYTES && !current.endpointIsFull();
        }
        Channel channel = context().channel();
        if (channel.config().isAutoRead() != read) {
            channel.config().setAutoRead(read);
        }
    }

    /** Bytes that were received but not processed. */
    int waitingBytes() {
        return input.size();
    }

    // ---- Ending exchanges and closing the connection

    void forgetExchange() {
        exchange = null;
    }

    /**
     * Continues after a response, by either reading the next request or closing the connection.
     *
     * @param requestRead whether the whole request has been read
     * @param persistent whether the response announced that the connection stays open
     */
    void responseEnded(boolean requestRead, boolean persistent) {
        if (phase == Phase.GONE) {
            return;
        }
        watch.restart(h1.loop.now());
        // After a keep-alive response, the client's next request may already be on its way. If a grace period is
        // configured, wait for that request even while the listener is draining.
        if (persistent && (!mustClose() || (!inputEnded && h1.context.lastRequestNanos() > 0))) {
            phase = Phase.HEAD;
            stream.flush();
            advance();
        } else {
            // If the client may still be sending, discard its input for a while before closing. Closing at once would
            // cause a TCP reset, which can destroy the response.
            close(persistent || !requestRead || !input.isEmpty());
        }
    }

    /** Returns whether the connection must close instead of accepting another request. */
    boolean mustClose() {
        return h1.context.drains(listener) || (inputEnded && input.isEmpty());
    }

    private void refuse(LocalReply reply, boolean json, boolean withBody) {
        String requestId = h1.exchanges.requestIds().next();
        byte[] bytes = reply.render(json, requestId, false, withBody);
        ExchangeRecord.refused(h1.exchanges, stream, "HTTP/1.1", reply, requestId, heads.beginNanos(), bytes.length);
        stream.write(bytes);
        close(true);
    }

    /**
     * Closes the connection after all output has been sent.
     *
     * @param linger whether to discard input for a while first. Pass true if the client may still be sending, because
     *     unread input causes a TCP reset that can destroy the response
     */
    void close(boolean linger) {
        Channel channel = context().channel();
        long stallNanos = h1.context.snapshot().deadlines().clientIdle();
        stream.flush();
        input.drop();
        boolean more = linger && !inputEnded;
        if (!more && SendBuffer.isSent(channel) && !waitsInKernel(channel)) {
            phase = Phase.GONE;
            if (encrypted) {
                channel.close();
            } else {
                DirectSocket.close(channel);
            }
        } else {
            leave();
            LingeringClose.start(h1.loop, channel, more, stallNanos, pause == null ? null : pause::permits);
        }
    }

    private boolean waitsInKernel(Channel channel) {
        return stream.bytesOut() > SHORT_OUTPUT_BYTES && LingeringClose.waitsInKernel(channel);
    }

    /** Removes this handler so that another can take over the channel, and returns the unprocessed input. */
    ByteBuf leaveWithInput() {
        exchange = null;
        leave();
        return input.take();
    }

    private void leave() {
        phase = Phase.GONE;
        h1.loop.removeFromSweep(this);
        stream.closeBound();
        if (!inputEnded) {
            allowHalfClose(context().channel(), false);
        }
        context().pipeline().remove(this);
    }

    // ---- Deadlines

    void allowPause(PauseAllowance allowance) {
        pause = allowance;
    }

    /**
     * Returns whether the connection has been idle for too long. A paused download may be allowed to exceed the idle
     * timeout.
     */
    private boolean isOverdue(long stillNanos, Snapshot.Deadlines deadlines) {
        if (stillNanos <= deadlines.clientIdle()) {
            return false;
        }
        Channel channel = clientChannel();
        return pause == null || (SendBuffer.isSent(channel) && !waitsInKernel(channel)) || !pause.permits(stillNanos);
    }

    @Override
    public void sweep(long nowNanos) {
        Snapshot.Deadlines deadlines = h1.context.snapshot().deadlines();
        BoundConnections bound = stream.bound();
        if (bound != null) {
            bound.closeRetired();
        }
        Exchange current = exchange;
        if (inputEnded
                && isOverdue(watch.measureStall(stream.pendingMark() + stream.bytesOut(), nowNanos), deadlines)) {
            // The client has closed its side, and the idle timeout has passed without progress. The client is most
            // likely gone, so close the connection.
            context().close();
        } else if (current != null) {
            current.sweep(nowNanos);
        } else if (!input.isEmpty() && stream.isWritable()) {
            if (nowNanos - heads.beginNanos() > deadlines.clientHeader()) {
                refuse(LocalReply.HEADER_TIMEOUT, false, true);
            }
        } else if (input.isEmpty() && mustClose()) {
            drain();
        } else if (isOverdue(watch.measureStall(stream.pendingMark(), nowNanos), deadlines)) {
            if (stream.isWritable()) {
                context().channel().close();
            } else {
                // The client has stopped reading. Reset the connection, because a normal close would make the truncated
                // response look complete.
                LingeringClose.reset(context().channel());
            }
        }
    }

    @Override
    public void endForwarded(Predicate<InetAddress> banned) {
        if (exchange != null) {
            exchange.endForwarded(banned);
        }
    }

    @Override
    public Channel clientChannel() {
        return context().channel();
    }

    @Override
    public String clientText() {
        if (stream.listener().responder() == null) {
            return super.clientText();
        }
        // This connection comes from a load balancer and carries many clients' requests. Name the client of the current
        // request, if any.
        InetAddress client = exchange == null ? null : exchange.forwardedClient();
        return client == null ? "a client of a load balancer" : ClientAddresses.text(client);
    }

    @Override
    public long heapBytes() {
        Exchange current = exchange;
        BoundConnections bound = stream.bound();
        Channel open = clientChannel();
        return (encrypted && open != null ? Footprint.of(open) : Footprint.SOCKET)
                + (current == null ? 0 : current.heapBytes())
                + (bound == null ? 0 : bound.heapBytes());
    }

    @Override
    public boolean isBusy() {
        return exchange != null || !SendBuffer.isSent(clientChannel());
    }

    @Override
    public long heldBytes() {
        Exchange current = exchange;
        Channel channel = context().channel();
        long atEndpoint = current == null ? 0 : current.heldBytes();
        return input.capacity() + HeldInput.of(channel) + atEndpoint + LingeringClose.pendingBytes(channel);
    }

    @Override
    public long stalledBytes() {
        return Footprint.ofStalled(clientChannel()) + (exchange == null ? 0 : exchange.stalledBytes());
    }

    @Override
    public long progressMark() {
        Exchange current = exchange;
        long unsent = (current == null ? 0 : current.unsentBytes())
                + LingeringClose.pendingBytes(context().channel());
        // Bytes that are still waiting in a buffer do not count as progress. The result only needs to be approximate.
        return stream.bytesIn() + stream.bytesOut() - unsent;
    }

    @Override
    public void evict() {
        Exchange current = exchange;
        boolean idle = !isBusy() && input.isEmpty();
        phase = Phase.GONE;
        h1.loop.removeFromSweep(this);
        input.drop();
        if (current != null) {
            current.evict();
            stream.flush();
        }
        if (idle) {
            clientChannel().close();
        } else {
            LingeringClose.reset(clientChannel());
        }
    }

    @Override
    public void drain() {
        if (phase == Phase.HEAD && input.isEmpty() && mustClose()) {
            long patienceNanos = stream.bytesIn() == 0 ? h1.context.firstRequestNanos() : h1.context.lastRequestNanos();
            if (watch.measureStall(stream.pendingMark(), h1.loop.tick()) >= patienceNanos) {
                close(false);
            }
        }
    }

    @Override
    public void abort() {
        context().channel().close();
    }

    ChannelHandlerContext context() {
        return Objects.requireNonNull(ctx, "not in a pipeline");
    }
}
