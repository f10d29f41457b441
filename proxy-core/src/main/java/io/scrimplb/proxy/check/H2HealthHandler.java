package io.scrimplb.proxy.check;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.DefaultHttp2FrameReader;
import io.netty.handler.codec.http2.DefaultHttp2FrameWriter;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2FrameReader;
import io.netty.handler.codec.http2.Http2FrameWriter;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;

/** Sends a health check over HTTP/2 and reads the response status. The body is discarded. */
final class H2HealthHandler extends ByteToMessageDecoder {
    private static final int STREAM = 1;
    private static final long MAX_HEAD_BYTES = 64 * 1024;

    private final HealthRequest check;
    private final Http2Headers request;
    private final Http2FrameWriter writer = new DefaultHttp2FrameWriter();
    private final Http2FrameReader reader =
            new DefaultHttp2FrameReader(new DefaultHttp2HeadersDecoder(true, MAX_HEAD_BYTES));
    private final Frames frames = new Frames();

    /**
     * Converts a health check request to HTTP/2.
     *
     * @param head the request head in HTTP/1.1 format, from which the headers are copied
     * @param secure whether the connection uses TLS
     */
    H2HealthHandler(HealthRequest check, byte[] head, String host, String path, boolean secure) {
        this.check = check;
        this.request = new DefaultHttp2Headers()
                .method("GET")
                .scheme(secure ? "https" : "http")
                .authority(host)
                .path(path);
        new String(head, StandardCharsets.ISO_8859_1)
                .lines()
                .skip(1)
                .filter(line -> !line.isEmpty())
                .forEach(line -> {
                    int colon = line.indexOf(':');
                    String name = line.substring(0, colon).toLowerCase(Locale.ROOT);
                    if (!name.equals("host") && !name.equals("connection")) {
                        request.add(name, line.substring(colon + 1).strip());
                    }
                });
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        ctx.write(Http2CodecUtil.connectionPrefaceBuf());
        writer.writeSettings(ctx, new Http2Settings().pushEnabled(false), ctx.newPromise());
        writer.writeHeaders(ctx, STREAM, request, 0, true, ctx.newPromise());
        ctx.flush();
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        try {
            reader.readFrame(ctx, in, frames);
        } catch (Http2Exception e) {
            in.skipBytes(in.readableBytes());
            check.failed("the response is not valid HTTP/2: " + e.getMessage());
            ctx.close();
        }
    }

    /** Sends GOAWAY and closes the connection (RFC 9113, 6.8). */
    private void end(ChannelHandlerContext ctx) {
        writer.writeGoAway(ctx, 0, Http2Error.NO_ERROR.code(), Unpooled.EMPTY_BUFFER, ctx.newPromise());
        ctx.flush();
        ctx.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) throws Exception {
        // Decode any remaining input first.
        super.channelInactive(ctx);
        check.failed("the connection was closed before a response arrived");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        check.failed("the connection broke");
        ctx.close();
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext ctx) {
        reader.close();
        writer.close();
    }

    private final class Frames extends Http2FrameAdapter {
        @Override
        public void onSettingsRead(ChannelHandlerContext ctx, Http2Settings settings) {
            writer.writeSettingsAck(ctx, ctx.newPromise());
            ctx.flush();
        }

        @Override
        public void onHeadersRead(
                ChannelHandlerContext ctx, int stream, Http2Headers headers, int padding, boolean endOfStream) {
            int status = status(headers);
            if (status >= 200) {
                check.answered(status);
            }
            if (endOfStream) {
                end(ctx);
            }
        }

        @Override
        public void onHeadersRead(
                ChannelHandlerContext ctx,
                int stream,
                Http2Headers headers,
                int streamDependency,
                short weight,
                boolean exclusive,
                int padding,
                boolean endOfStream) {
            onHeadersRead(ctx, stream, headers, padding, endOfStream);
        }

        /** Returns the status code, or 0 if there is none, as in trailers. */
        private static int status(Http2Headers headers) {
            CharSequence status = headers.status();
            return status == null || !status.toString().matches("[1-9]\\d\\d")
                    ? 0
                    : Integer.parseInt(status.toString());
        }

        /**
         * Ignores the body, because only the status code matters. A large body stalls harmlessly until the timeout
         * closes the connection.
         */
        @Override
        public int onDataRead(ChannelHandlerContext ctx, int stream, ByteBuf data, int padding, boolean endOfStream) {
            if (endOfStream) {
                end(ctx);
            }
            return 0;
        }

        @Override
        public void onRstStreamRead(ChannelHandlerContext ctx, int stream, long errorCode) {
            check.failed("the endpoint reset the request, code " + errorCode);
            end(ctx);
        }
    }
}
