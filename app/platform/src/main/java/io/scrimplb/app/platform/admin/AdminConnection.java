package io.scrimplb.app.platform.admin;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.DateFormatter;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.concurrent.Future;
import io.scrimplb.app.platform.admin.AdminHandler.Admission;
import io.scrimplb.io.TimeLimit;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Date;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles one connection to the admin address. Each request is answered before the next is read, and a request body is
 * buffered only if it is needed. Every step has a deadline, and a client that misses it is disconnected.
 */
final class AdminConnection extends SimpleChannelInboundHandler<HttpObject> {
    /**
     * The time limits of a connection.
     *
     * @param step for receiving a complete request, and for writing each chunk of the response
     * @param idle for the next complete request. The default suffices for a client that scrapes metrics once a minute
     * @param linger how long the connection stays open after a request has been rejected early. The client may still be
     *     uploading, and needs this time to read the error response
     */
    record Timeouts(Duration step, Duration idle, Duration linger) {
        static final Timeouts DEFAULT =
                new Timeouts(Duration.ofSeconds(10), Duration.ofSeconds(75), Duration.ofSeconds(2));
    }
    /** Responses are written in chunks of this size, because each write is copied to off-heap memory. */
    static final int PIECE_BYTES = 64 * 1024;

    /** Maximum size of a request body, unless its {@link Resource} has a limit of its own. */
    static final int MAX_BODY_BYTES = 256 * 1024;

    /**
     * Default security headers. A reply can override them, for example because a page with scripts needs a different
     * policy.
     */
    static final Map<String, String> SECURITY_HEADERS = Map.of(
            "Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'",
            "Cross-Origin-Resource-Policy", "same-origin",
            "Referrer-Policy", "no-referrer",
            "X-Content-Type-Options", "nosniff");

    private static final Admission NOTHING = new Admission(0, body -> Reply.text(400, "there is no request"));

    private static final Logger log = LoggerFactory.getLogger(AdminConnection.class);

    private final Channel channel;
    private final Object source;
    private final AdminHandler handler;
    private final ConnectionLimits limits;
    private final Timeouts timeouts;

    private @Nullable ConnectionSlots<AdminConnection> slots;
    private @Nullable Future<?> deadline;
    private @Nullable HttpRequest request;
    private Admission admission = NOTHING;
    private ByteArrayOutputStream body = new ByteArrayOutputStream(0);
    /** Whether the current request is the last on this connection. Any further input is discarded. */
    private boolean ending;

    AdminConnection(Channel channel, AdminHandler handler, ConnectionLimits limits, Timeouts timeouts) {
        this.channel = channel;
        this.source = ConnectionLimits.source(channel.remoteAddress());
        this.handler = handler;
        this.limits = limits;
        this.timeouts = timeouts;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        setDeadline(timeouts.step());
        moveTo(limits.waiting(source));
        ctx.fireChannelActive();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        setDeadline(null);
        moveTo(null);
        ctx.fireChannelInactive();
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, HttpObject message) {
        if (message instanceof HttpRequest head) {
            request = head;
        }
        HttpRequest asked = request;
        if (ending || asked == null) {
            return;
        }
        try {
            if (message.decoderResult().isFailure()) {
                throw new RequestRefusedException(400, "the request is not valid, or too long");
            }
            if (message instanceof HttpRequest) {
                begin(asked);
            }
            if (message instanceof HttpContent part && admission.takesBody()) {
                take(part.content());
            }
        } catch (RequestRefusedException atOnce) {
            ending = true;
            admission = new Admission(0, unread -> atOnce.reply());
        }
        if (ending || message instanceof LastHttpContent) {
            // The next request waits until this one is answered.
            channel.config().setAutoRead(false);
            answer(asked);
        }
    }

    /**
     * Checks the request head and sends {@code 100 Continue} if the client expects it.
     *
     * @throws RequestRefusedException if the request must be rejected without waiting for its body
     */
    private void begin(HttpRequest head) throws RequestRefusedException {
        boolean asksFirst = HttpUtil.is100ContinueExpected(head);
        try {
            admission = handler.admit(head, client());
        } catch (RequestRefusedException refusal) {
            if (asksFirst) {
                throw refusal;
            }
            admission = new Admission(0, unread -> refusal.reply());
        }
        admission.checkLength(HttpUtil.getContentLength(head, 0L));
        if (asksFirst) {
            channel.writeAndFlush(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
        }
    }

    private void take(ByteBuf part) throws RequestRefusedException {
        if (!part.isReadable()) {
            return;
        }
        admission.checkLength((long) body.size() + part.readableBytes());
        // Only authenticated clients may send large bodies. Give their uploads a separate connection limit, so that
        // anonymous connections cannot crowd them out.
        if (admission.maxBodyBytes() > AdminHandler.MAX_PUBLIC_BODY_BYTES) {
            moveTo(limits.receiving());
        }
        body.writeBytes(ByteBufUtil.getBytes(part));
    }

    private void answer(HttpRequest asked) {
        byte[] complete = body.toByteArray();
        body = new ByteArrayOutputStream(0);
        HandlerResult answer = admission.answer().apply(complete);
        admission = NOTHING;
        if (answer instanceof Reply reply) {
            send(asked, reply);
        } else if (answer instanceof HandlerResult.Later page) {
            if (page.request(made -> sendPage(asked, made))) {
                setDeadline(null);
                moveTo(null);
            } else {
                send(asked, Reply.BUSY);
            }
        }
    }

    private InetAddress client() {
        return ConnectionLimits.host(channel.remoteAddress());
    }

    /**
     * Passes a finished reply to the event loop, which sends it. Called on the worker thread that generated the reply.
     */
    private void sendPage(HttpRequest asked, Reply page) {
        try {
            channel.eventLoop().execute(() -> {
                if (channel.isActive()) {
                    moveTo(limits.sending());
                    send(asked, page);
                }
            });
        } catch (RejectedExecutionException closing) {
            log.debug("admin: the connection was closed before {} was answered", asked.uri());
        }
    }

    private void send(HttpRequest asked, Reply reply) {
        boolean keepAlive = !ending && HttpUtil.isKeepAlive(asked);
        HttpResponse response =
                new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(reply.status()));
        HttpHeaders head = response.headers();
        head.set(HttpHeaderNames.DATE, DateFormatter.format(new Date()));
        head.set(HttpHeaderNames.CONTENT_TYPE, reply.contentType());
        head.set(HttpHeaderNames.CONTENT_LENGTH, reply.body().length);
        head.set(HttpHeaderNames.CACHE_CONTROL, "no-store");
        SECURITY_HEADERS.forEach(head::set);
        reply.headers().forEach(head::set);
        HttpUtil.setKeepAlive(head, asked.protocolVersion(), keepAlive);
        channel.write(response);

        sendBody(asked.method().equals(HttpMethod.HEAD) ? new byte[0] : reply.body(), 0, keepAlive);
    }

    private void sendBody(byte[] body, int from, boolean keepAlive) {
        setDeadline(timeouts.step());
        int to = Math.min(body.length, from + PIECE_BYTES);
        boolean last = to == body.length;
        ByteBuf piece = Unpooled.wrappedBuffer(body, from, to - from);
        channel.writeAndFlush(last ? new DefaultLastHttpContent(piece) : new DefaultHttpContent(piece))
                .addListener(written -> {
                    if (!written.isSuccess()) {
                        channel.close();
                    } else if (last) {
                        sent(keepAlive);
                    } else {
                        limits.sending().renew(source, this);
                        // Send the next chunk with schedule(), not execute(), so that the event loop serves other
                        // connections in between.
                        channel.eventLoop().schedule(() -> sendBody(body, to, keepAlive), 0, TimeUnit.NANOSECONDS);
                    }
                });
    }

    private void sent(boolean keepAlive) {
        if (ending) {
            // Shut down only the output for now. Closing a socket with unread request bytes would reset the connection,
            // and the client could lose the response.
            ((DuplexChannel) channel).shutdownOutput();
            setDeadline(timeouts.linger());
        } else if (keepAlive) {
            setDeadline(timeouts.idle());
        } else {
            channel.close();
            return;
        }
        request = null;
        moveTo(limits.waiting(source));
        channel.config().setAutoRead(true);
    }

    /**
     * Replaces the deadline of this connection.
     *
     * @param time the timeout for the next step, or null for no timeout
     */
    private void setDeadline(@Nullable Duration time) {
        if (deadline != null) {
            deadline.cancel(false);
        }
        deadline = null;
        if (time != null) {
            disconnectAfter(new TimeLimit(time, channel.eventLoop().ticker()::nanoTime));
        }
    }

    private void disconnectAfter(TimeLimit limit) {
        if (limit.isOver()) {
            disconnect();
        } else {
            long waitNanos = limit.nextWait().toNanos();
            deadline = channel.eventLoop().schedule(() -> disconnectAfter(limit), waitNanos, TimeUnit.NANOSECONDS);
        }
    }

    private void moveTo(@Nullable ConnectionSlots<AdminConnection> next) {
        if (next == slots) {
            return;
        }
        if (slots != null) {
            slots.leave(source, this);
        }
        slots = next;
        if (next != null) {
            next.enter(source, this).ifPresent(AdminConnection::disconnect);
        }
    }

    /** Closes the connection at once, without waiting for the client to read the rest. */
    private void disconnect() {
        if (channel.isActive()) {
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
            channel.close();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        log.debug("admin: a connection failed", cause);
        channel.close();
    }
}
