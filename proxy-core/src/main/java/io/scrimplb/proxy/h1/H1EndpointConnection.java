package io.scrimplb.proxy.h1;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelOutputShutdownEvent;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.exchange.BoundConnections;
import io.scrimplb.proxy.exchange.ConnectionSharing;
import io.scrimplb.proxy.exchange.EndpointSearch;
import io.scrimplb.proxy.exchange.EndpointStream;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.exchange.OutgoingRequest;
import io.scrimplb.proxy.http.MalformedBodyException;
import io.scrimplb.proxy.http.MessageBody;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.http.TrailerFields;
import io.scrimplb.proxy.transport.Dialer;
import io.scrimplb.proxy.transport.MessageExcerpt;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.HeldInput;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.WindowLender;
import io.scrimplb.proxy.transport.relay.SplicedBody;
import io.scrimplb.proxy.transport.socket.HostSilence;
import io.scrimplb.proxy.transport.socket.UnreadInput;
import io.scrimplb.proxy.upstream.ConnectionPools;
import io.scrimplb.proxy.upstream.PendingConnection;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP/1.1 connection to an endpoint. It sends requests, and parses and checks the responses. It serves one exchange
 * at a time and is pooled while idle.
 *
 * <p>HTTP/1.1 matches responses to requests only by their order. Surplus bytes after a response would be taken as the
 * response to the next request, so a connection is reused only if {@link #isClean} returns true. Against bytes that
 * come later still, see {@link ConnectionSharing}.
 */
final class H1EndpointConnection extends ChannelInboundHandlerAdapter
        implements EndpointStream, PendingConnection, ConnectionPools.Connection, BoundConnections.Connection {
    private enum State {
        /** No response bytes have arrived yet. */
        QUIET,
        HEAD,
        BODY
    }

    /** Length of {@code HTTP/1.1 408}. */
    private static final int STATUS_BYTES = 12;

    private final H1Resources h1;
    private final EndpointState endpoint;
    private final RequestOutput output;
    private final boolean encrypts;
    private final MessageBody body = new MessageBody();
    private @Nullable Exchange exchange;
    private @Nullable Channel channel;
    private final InputBuffer partialHead = new InputBuffer();
    private int scanned;
    private State state = State.QUIET;
    private boolean reused;
    private boolean keepAlive;
    private @Nullable Object owner;

    /** Whether reading or writing failed. */
    private boolean lost;

    private boolean closing;
    private long idleSinceNanos;

    /**
     * Whether the current request was sent with {@code Connection: close} because the endpoint has recently sent stray
     * bytes after a response. On a reused connection, such bytes could be mistaken for the next response.
     */
    private boolean distrusted;

    /**
     * Whether the last request and its response are both complete. If so, any further bytes from the endpoint violate
     * the protocol.
     */
    private boolean finished;

    /**
     * True while the end of a TLS response is being processed. The connection must not be reused yet: the TLS engine
     * may still hold stray bytes, which would be mistaken for the next response.
     */
    private boolean decrypting;

    /** Whether the connection should be returned to the pool as soon as {@link #decrypting} becomes false. */
    private boolean awaitsPool;

    /**
     * Creates the handler for a new connection to an endpoint.
     *
     * @param exchange the request that is waiting for this connection, or null
     * @param encrypts whether the channel has a TLS handler
     */
    H1EndpointConnection(H1Resources h1, EndpointState endpoint, @Nullable Exchange exchange, boolean encrypts) {
        this.h1 = h1;
        this.encrypts = encrypts;
        this.output = new RequestOutput(encrypts ? h1.loop.encrypting() : h1.loop.sending());
        this.endpoint = endpoint;
        this.exchange = exchange;
    }

    @Override
    public EndpointState endpoint() {
        return endpoint;
    }

    @Override
    public boolean reused() {
        return reused;
    }

    @Override
    public @Nullable Object owner() {
        return owner;
    }

    @Override
    public boolean answering() {
        return state != State.QUIET;
    }

    boolean isOpen() {
        Channel open = channel;
        return open != null && open.isActive() && !closing && !lost;
    }

    @Override
    public boolean isClean() {
        Channel open = channel;
        if (open == null || !isOpen() || decrypting) {
            return false;
        }
        boolean insideRecord = encrypts && HeldInput.of(open) > 0;
        return !insideRecord && h1.loop.unreadInput().isAbsent(open);
    }

    @Override
    public int heapBytes() {
        Channel open = channel;
        return open == null ? 0 : Footprint.of(open);
    }

    @Override
    public long stalledBytes() {
        long bytes = channel == null ? 0 : Footprint.ofStalled(channel);
        boolean knowsRest = state == State.BODY && body.remaining() > 0 && isSent();
        return knowsRest ? Math.min(bytes, body.remaining()) : bytes;
    }

    @Override
    public HostSilence hostSilence() {
        Channel open = channel;
        return open == null ? HostSilence.SHORT : HostSilence.of(open);
    }

    void serve(Exchange next) {
        exchange = next;
        reused = true;
        finished = false;
    }

    @Override
    public void abandon() {
        exchange = null;
        closing = true;
        if (channel != null) {
            LingeringClose.abandon(channel);
        }
    }

    @Override
    public void leave() {
        exchange = null;
    }

    @Override
    public void close() {
        closing = true;
        Channel open = channel;
        if (open != null) {
            open.close();
        }
    }

    @Override
    public void reset() {
        closing = true;
        if (channel != null) {
            LingeringClose.reset(channel);
        }
    }

    @Override
    public long idleSinceNanos() {
        return idleSinceNanos;
    }

    @Override
    public void setIdleSinceNanos(long nanos) {
        idleSinceNanos = nanos;
    }

    @Override
    public void reserveFor(ConnectionSharing request) {
        owner = Objects.requireNonNull(request.owner());
    }

    @Override
    public void release(boolean reusable) {
        setReading(true);
        finished = reusable;
        if (!reusable) {
            close();
        } else if (decrypting) {
            awaitsPool = true;
        } else {
            h1.keep(this);
        }
    }

    @Override
    public BoundConnections.Connection bind() {
        setReading(true);
        finished = true;
        return this;
    }

    @Override
    public void send(OutgoingRequest request) {
        if (channel instanceof WindowLender.Borrower borrower && exchange != null) {
            borrower.borrowFor(exchange.clientKey());
        }
        Exchange current = Objects.requireNonNull(exchange);
        EndpointSearch search = current.search();
        distrusted = search.expectsPooling() && endpoint.sendsSurplus(h1.loop.now());
        boolean addsClose = distrusted || (current.bodyEndsConnection() && !search.headAsksToClose());
        closing |= addsClose;

        output.send(request, addsClose);
    }

    @Override
    public void sendBody(ByteBuf part, boolean last) {
        output.writeBody(part, last);
    }

    @Override
    public void endBody(byte[] trailers) {
        output.endBody(trailers);
    }

    @Override
    public void flush() {
        output.flush();
    }

    @Override
    public boolean isSent() {
        return output.isSent();
    }

    @Override
    public long unsentBytes() {
        Channel open = channel;
        return open == null ? 0 : LingeringClose.pendingBytes(open);
    }

    @Override
    public long heldBytes() {
        Channel open = channel;
        return open == null ? 0 : unsentBytes() + HeldInput.of(open) + partialHead.capacity();
    }

    @Override
    public boolean isWritable() {
        return output.isWritable();
    }

    @Override
    public void setReading(boolean on) {
        Channel open = channel;
        if (open != null) {
            open.config().setAutoRead(on);
        }
    }

    @Override
    public Channel detach() {
        Channel open = Objects.requireNonNull(channel, "not connected");
        exchange = null;
        open.pipeline().remove(this);
        return open;
    }

    void connectFailed(Throwable cause) {
        Exchange waiting = exchange;
        exchange = null;
        if (waiting != null) {
            waiting.connectFailed(endpoint, cause);
        }
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        channel = ctx.channel();
        output.begin(ctx.channel());
        h1.loop.share(ctx.channel());
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        h1.loop.tick();
        Exchange waiting = exchange;
        if (waiting == null) {
            // The connection is no longer needed, perhaps because another endpoint connected first. Close it, because
            // an unused connection can block a single-threaded server.
            endpoint.connected(h1.loop.now());
            close();
        } else {
            waiting.connected(this);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        h1.loop.tick();
        ByteBuf in = (ByteBuf) message;
        int readBytes = in.readableBytes();
        boolean wasIdle = exchange == null;
        if (!partialHead.isEmpty()) {
            partialHead.append(in, ctx.alloc());
            in = partialHead.take();
        }
        try {
            while (in.isReadable() && exchange != null) {
                if (state == State.BODY) {
                    takeBody(ctx, exchange, in);
                } else if (!takeHead(exchange, in)) {
                    partialHead.append(in, ctx.alloc());
                    in = Unpooled.EMPTY_BUFFER;
                    partialHead.settle(ctx.alloc());
                    return;
                }
            }
            if (exchange != null && state == State.BODY && SplicedBody.pays(readBytes, body.remaining())) {
                splice(ctx, exchange);
            }
            if (in.isReadable() && exchange == null && !ctx.isRemoved()) {
                if (finished && !(wasIdle && isIdleTimeout(in))) {
                    endpoint.recordSurplus(h1.loop.now());
                }
                finished = false;
                close();
            }
        } catch (MalformedBodyException e) {
            Exchange blamed = exchange;
            if (blamed != null) {
                exchange = null;
                blamed.failBadResponse(e.getMessage(), MessageExcerpt.around(in));
            }
            close();
        } finally {
            in.release();
        }
    }

    /**
     * Returns whether the input starts with a 408, which a server may legitimately send before closing an idle
     * connection (RFC 9110, 15.5.9).
     */
    private static boolean isIdleTimeout(ByteBuf in) {
        String start = in.toString(in.readerIndex(), Math.min(in.readableBytes(), STATUS_BYTES), US_ASCII);
        return start.startsWith("HTTP/1.") && start.endsWith(" 408");
    }

    /** Tries to parse and handle a response head from {@code in}. Returns false if the head is still incomplete. */
    private boolean takeHead(Exchange current, ByteBuf in) {
        state = State.HEAD;
        int limit = h1.context.snapshot().limits().headerBytes();
        int length = Math.min(in.readableBytes(), limit);
        int end = h1.findHead(in, scanned, length);
        scanned = end < 0 ? length : 0;
        if (end < 0) {
            if (length == limit) {
                refuse(current, "the response head is too large", "");
                return true;
            }
            return false;
        }
        in.skipBytes(end);
        ResponseHead head = h1.exchanges.responseHead();
        String fault = head.parse(h1.exchanges.headBytes(length), end);
        if (fault != null) {
            refuse(current, fault, head.faultyLine());
        } else if (head.status == 101) {
            String wrong = current.upgraded(head, this, in);
            if (wrong != null) {
                refuse(current, wrong, "");
            }
        } else if (head.status < 200) {
            current.onInterimResponse(head);
        } else {
            // A distrusted endpoint has sent stray bytes after an earlier response. For such an endpoint, keepAlive
            // only turns on the check for stray bytes; the connection is not reused.
            keepAlive = head.keepAlive() || distrusted;
            state = State.BODY;
            boolean announcesBody = head.lines.contentLength != 0 && head.status != 204 && head.status != 304;
            current.onResponseHead(head, body);
            if (body.done() && exchange == current) {
                if (announcesBody && channel != null) {
                    // Many applications wrongly answer HEAD with a body, which corrupts the next response on the
                    // connection. The body may be held back until we send a TCP ACK. Send one now, so that we notice
                    // the body before reusing the connection.
                    closing |= !UnreadInput.solicit(channel);
                }
                responseEnded(current, in.isReadable());
            }
        }
        return true;
    }

    private void takeBody(ChannelHandlerContext ctx, Exchange current, ByteBuf in) throws MalformedBodyException {
        ByteBuf part = body.take(in, ctx.alloc());
        if (part != null) {
            current.onResponseBody(part, body.done() && body.trailers().length == 0);
        }
        if (body.done() && exchange == current) {
            responseEnded(current, in.isReadable());
        }
    }

    /**
     * Forwards the next part of the response body from socket to socket inside the kernel, to avoid copying it. Does
     * nothing if either connection uses TLS or the body is being transformed.
     */
    private void splice(ChannelHandlerContext ctx, Exchange current) throws MalformedBodyException {
        Channel client = encrypts ? null : current.bypass();
        if (client == null) {
            return;
        }
        current.flushResponse();
        if (exchange != current) {
            return;
        }
        SplicedBody moved;
        try {
            moved = SplicedBody.move(h1.loop, ctx.channel(), client, body.remaining());
        } catch (IOException e) {
            lost = true;
            close();
            return;
        }
        try {
            body.skip(moved.sent());
            current.bypassed(moved.sent());
            takeBody(ctx, current, moved.rest());
        } finally {
            moved.rest().release();
        }
    }

    private void responseEnded(Exchange current, boolean unreadBytes) {
        closing |= unreadBytes;
        exchange = null;
        state = State.QUIET;
        // Keep a TLS connection from being reused during responseEnd(). Stray bytes from the endpoint may still be
        // waiting for decryption, and the next request could mistake them for its response.
        decrypting = encrypts;
        current.onResponseEnd(this, keepAlive && !lost, body.trailers());
        decrypting = false;
        if (awaitsPool) {
            awaitsPool = false;
            h1.keep(this);
        }
    }

    private void refuse(Exchange current, String fault, String excerpt) {
        exchange = null;
        close();
        current.failBadResponse(fault, excerpt);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        Exchange current = exchange;
        if (current != null) {
            current.flushResponse();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        h1.loop.tick();
        Exchange current = exchange;
        if (current != null && ctx.channel().isWritable()) {
            current.onEndpointWritable();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        h1.loop.tick();
        partialHead.drop();
        Exchange current = exchange;
        if (current == null) {
            h1.pools.remove(endpoint, this);
            return;
        }
        exchange = null;
        if (state == State.BODY && body.awaitsEnd() && !lost) {
            ByteBuf rest = body.end(TrailerFields.NONE, ctx.alloc());
            if (rest != null) {
                current.onResponseBody(rest, true);
            }
            current.onResponseEnd(this, false, TrailerFields.NONE);
        } else {
            current.endpointLost(this);
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event == ChannelOutputShutdownEvent.INSTANCE) {
            // A write failed, but we may still be able to read a response. Clear the flag that exceptionCaught() set.
            lost = false;
            closing = true;
            output.end();
        } else if (event == Dialer.Event.GOING_AWAY) {
            closing = true;
            if (exchange == null) {
                ctx.close();
            }
        } else if (event == Dialer.Event.EARLIER_INPUT) {
            Exchange current = exchange;
            exchange = null;
            closing = true;
            finished = true;
            if (current != null) {
                current.endpointLost(this);
            }
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (cause instanceof IOException) {
            // Do not close the channel here. Netty closes it after a failed read. After a failed write, Netty shuts
            // down only the output, so we can still read the response.
            lost = true;
            return;
        }
        h1.exchanges.reportUnexpectedFailure(cause);
        lost = true;
        ctx.close();
    }
}
