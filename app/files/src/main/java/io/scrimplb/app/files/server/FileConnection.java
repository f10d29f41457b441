package io.scrimplb.app.files.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection from a load balancer. It sends a request after the response to the last one, and ends requests that take too long. So this
 * class has no queue, and only a time limit for an idle connection.
 */
final class FileConnection extends SimpleChannelInboundHandler<HttpObject> {

    private static final Logger log = LoggerFactory.getLogger(FileConnection.class);

    /** The largest {@code limits.header-bytes}, and room for the lines that load balancers add. */
    private static final int MAX_HEADER_BYTES = 272 * 1024;

    /** Netty's decoder keeps a buffer for the longest line that it has seen. After a longer one than this, it is replaced. */
    private static final int LONG_LINE_BYTES = 2 * 1024;

    /** It cannot be replaced within a body, so only so many uploads of an application may have such a line. */
    private static final int MAX_LONG_UPLOADS = 64;

    /** Far longer than a load balancer keeps an idle connection, so that it never sends a request while this side closes. */
    private static final int IDLE_SECONDS = 120;

    private final Channel channel;
    private final FileServer server;

    private boolean isHead;
    private boolean keepAlive;
    private boolean expectsContinue;
    private boolean hasLongLine;
    private boolean isLongUpload;

    /** Whether a part of the request's body has not arrived. */
    private boolean bodyPending;

    /** Responses that have not been written completely. */
    private int unanswered;

    private @Nullable Upload upload;
    private @Nullable FastCgiExchange script;

    private record Upload(FastCgiRequest request, PhpServer php) {}

    private FileConnection(Channel channel, FileServer server) {
        this.channel = channel;
        this.server = server;
    }

    static void install(Channel channel, FileServer server) {
        channel.pipeline()
                .addLast(
                        new IdleStateHandler(0, 0, IDLE_SECONDS),
                        decoder(),
                        new HttpResponseEncoder(),
                        new FileConnection(channel, server));
    }

    private static HttpRequestDecoder decoder() {
        return new HttpRequestDecoder(new HttpDecoderConfig()
                .setMaxInitialLineLength(MAX_HEADER_BYTES)
                .setMaxHeaderSize(MAX_HEADER_BYTES)
                .setMaxChunkSize(FastCgiRequest.MAX_CONTENT_BYTES));
    }

    static boolean hasBody(HttpRequest request) {
        return HttpUtil.isTransferEncodingChunked(request) || HttpUtil.getContentLength(request, 0L) > 0;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, HttpObject message) {
        if (message instanceof HttpRequest request) {
            begin(request);
        } else if (message.decoderResult().isFailure()) {
            abort();
        } else {
            content((HttpContent) message);
        }
    }

    private void begin(HttpRequest request) {
        // One response may still lack its empty last write when the next request comes.
        if (script != null || unanswered > 1) {
            abort();
            return;
        }
        boolean valid = request.decoderResult().isSuccess();
        unanswered++;
        isHead = request.method().equals(HttpMethod.HEAD);
        keepAlive = valid
                && HttpUtil.isKeepAlive(request)
                && request.protocolVersion().equals(HttpVersion.HTTP_1_1);
        bodyPending = valid && hasBody(request);
        expectsContinue = HttpUtil.is100ContinueExpected(request);
        hasLongLine = request.uri().length() > LONG_LINE_BYTES;
        request.headers()
                .iteratorCharSequence()
                .forEachRemaining(line ->
                        hasLongLine |= line.getKey().length() + line.getValue().length() > LONG_LINE_BYTES);
        if (valid) {
            server.handle(request, this);
        } else {
            respond(Response.of(HttpResponseStatus.BAD_REQUEST));
        }
        if (bodyPending && upload == null) {
            discardInput();
        }
    }

    /** Nobody wants the body, and no request follows it. The decoder would keep its longest line until the body ends. */
    private void discardInput() {
        hasLongLine = false;
        channel.pipeline().replace(HttpRequestDecoder.class, null, new SimpleChannelInboundHandler<ByteBuf>() {
            @Override
            protected void channelRead0(ChannelHandlerContext ctx, ByteBuf unwanted) {}
        });
    }

    /** Whether there is memory to keep this request until its body has arrived. */
    boolean mayCollect() {
        return !(hasLongLine && bodyPending) || server.countLongUploads(0) < MAX_LONG_UPLOADS;
    }

    /** Runs a script when the whole request has arrived. So a slow client occupies no PHP process, and PHP learns the body's length. */
    void collect(FastCgiRequest request, PhpServer php) {
        upload = new Upload(request, php);
        isLongUpload = hasLongLine && bodyPending;
        server.countLongUploads(isLongUpload ? 1 : 0);
        if (expectsContinue) {
            var unused = channel.writeAndFlush(
                    new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
        }
    }

    private void content(HttpContent content) {
        boolean last = content instanceof LastHttpContent;
        bodyPending &= !last;
        if (last && hasLongLine) {
            channel.pipeline().replace(HttpRequestDecoder.class, null, decoder());
        }
        Upload collecting = upload;
        if (collecting == null) {
            return;
        }
        try {
            collecting.request().append(content.content());
        } catch (IOException e) {
            dropUpload();
            respond(server.failure(e));
            return;
        }
        if (last) {
            endUpload();
            FastCgiExchange exchange = new FastCgiExchange(collecting.php(), this, isHead);
            script = exchange;
            exchange.start(channel.eventLoop(), collecting.request());
        }
    }

    private void dropUpload() {
        if (upload != null) {
            upload.request().close();
            endUpload();
        }
    }

    private void endUpload() {
        upload = null;
        server.countLongUploads(isLongUpload ? -1 : 0);
    }

    InetAddress peer() {
        return ((InetSocketAddress) channel.remoteAddress()).getAddress();
    }

    void respond(Response response) {
        writeHead(response.head());
        if (!isHead) {
            response.body().forEach(this::write);
        }
        var unused = endResponse().addListener(written -> response.close());
    }

    void writeHead(HttpResponse head) {
        if (keepAlive && !bodyPending) {
            write(head);
        } else {
            // The cache may give the same head to other connections.
            HttpHeaders closing = head.headers().copy().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
            write(new DefaultHttpResponse(head.protocolVersion(), head.status(), closing));
        }
    }

    /** Writes a buffer or a region of a file. A failure closes the connection, so the load balancer sees that the response is cut. */
    void write(Object part) {
        var unused = channel.write(part, channel.voidPromise());
    }

    void flush() {
        channel.flush();
    }

    boolean isWritable() {
        return channel.isWritable();
    }

    /** If a body is still arriving, the load balancer closes. A reset from here could destroy the response. */
    ChannelFuture endResponse() {
        script = null;
        boolean closes = !keepAlive && !bodyPending;
        return channel.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT).addListener(written -> {
            unanswered--;
            if (closes || !written.isSuccess()) {
                abort();
            }
        });
    }

    /** Closes the connection after what has been written, without ending the response. */
    void cut() {
        var unused = channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    }

    private void abort() {
        dropUpload();
        var unused = channel.close();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (script != null) {
            script.followClient();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof IdleStateEvent && unanswered == 0) {
            abort();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        dropUpload();
        if (script != null) {
            script.cancel();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (cause instanceof IOException) {
            log.debug("a connection for files has failed: {}", cause.toString());
        } else {
            server.bug(cause);
        }
        abort();
    }
}
