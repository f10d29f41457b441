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
 * Handles one connection from a load balancer. The load balancer does not pipeline requests and enforces request
 * timeouts itself, so this class needs no queue and has only an idle timeout.
 */
final class FileConnection extends SimpleChannelInboundHandler<HttpObject> {

    private static final Logger log = LoggerFactory.getLogger(FileConnection.class);

    /** The maximum value of {@code limits.header-bytes}, plus room for the headers that load balancers add. */
    private static final int MAX_HEADER_BYTES = 272 * 1024;

    /**
     * The threshold for a long request line or header line. Netty's HTTP decoder never shrinks its buffer, so the
     * decoder is replaced after a request with a long line.
     */
    private static final int LONG_LINE_BYTES = 2 * 1024;

    /**
     * Maximum number of concurrent uploads with a long header line, per application. A long line enlarges the HTTP
     * decoder's buffer, which cannot be freed until the upload ends.
     */
    private static final int MAX_LONG_UPLOADS = 64;

    /**
     * How long a connection may stay idle. This is much longer than the load balancer's idle timeout, so the load
     * balancer always closes first. Otherwise this server might close just as a request arrives.
     */
    private static final int IDLE_SECONDS = 120;

    private final Channel channel;
    private final FileServer server;

    private boolean isHead;
    private boolean keepAlive;
    private boolean expectsContinue;
    private boolean hasLongLine;
    private boolean isLongUpload;

    /** Whether part of the request body has yet to arrive. */
    private boolean bodyPending;

    /** Number of responses that have not been written completely. */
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
        // Close the connection if the client pipelines requests. Tolerate one unanswered request, because the count
        // drops slightly after the response has been sent.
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

    /**
     * Discards all further input and frees the HTTP decoder's buffer. Called after answering a request without reading
     * its body, which makes the connection unusable.
     */
    private void discardInput() {
        hasLongLine = false;
        channel.pipeline().replace(HttpRequestDecoder.class, null, new SimpleChannelInboundHandler<ByteBuf>() {
            @Override
            protected void channelRead0(ChannelHandlerContext ctx, ByteBuf unwanted) {}
        });
    }

    /**
     * Returns whether the current request may be buffered for a PHP script. An upload with a very long header line ties
     * up memory until it completes, so it is refused if too many such uploads are in progress.
     */
    boolean mayCollect() {
        return !(hasLongLine && bodyPending) || server.countLongUploads(0) < MAX_LONG_UPLOADS;
    }

    /**
     * Buffers the request and runs the script once it is complete. This keeps slow clients from occupying a PHP process
     * and gives PHP the body length.
     */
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
            // Copy the head, because the cache may share it with other connections.
            HttpHeaders closing = head.headers().copy().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
            write(new DefaultHttpResponse(head.protocolVersion(), head.status(), closing));
        }
    }

    /**
     * Writes a buffer or file region. A failure closes the connection, so that the load balancer can tell that the
     * response is truncated.
     */
    void write(Object part) {
        var unused = channel.write(part, channel.voidPromise());
    }

    void flush() {
        channel.flush();
    }

    boolean isWritable() {
        return channel.isWritable();
    }

    /**
     * Ends the response. While the request body is still arriving, the connection stays open. Closing it would cause a
     * TCP reset, which could destroy the response.
     */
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

    /** Flushes pending data and closes the connection without completing the response. */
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
