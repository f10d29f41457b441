package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameSizePolicy;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2FrameWriter;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Settings;
import io.scrimplb.proxy.transport.stream.Http2Frames;

/**
 * Serializes frames (RFC 9113, 6) into a connection's {@link FrameOutput}, avoiding an allocation and a socket write
 * per frame. A write succeeds as soon as the frame is buffered. If sending fails later, the connection and all its
 * streams are closed.
 */
final class FrameWriter implements Http2FrameWriter, Http2FrameWriter.Configuration, Http2FrameSizePolicy {
    private final FrameOutput out;
    private final Http2HeadersEncoder encoder = new EncodedFields.Encoder();
    private int maxFrameSize = Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE;

    FrameWriter(FrameOutput out) {
        this.out = out;
    }

    @Override
    public ChannelFuture writeData(
            ChannelHandlerContext ctx,
            int streamId,
            ByteBuf data,
            int padding,
            boolean endStream,
            ChannelPromise promise) {
        try {
            int left = data.readableBytes();
            do {
                int size = Math.min(left, maxFrameSize);
                left -= size;
                ByteBuf to = out.reserve(FrameInput.HEADER_BYTES + size);
                Http2Frames.begin(
                        to, size, Http2FrameTypes.DATA, endStream && left == 0 ? Http2Flags.END_STREAM : 0, streamId);
                to.writeBytes(data, size);
                out.dataWritten(streamId, size);
            } while (left > 0);
        } finally {
            data.release();
        }
        return promise.setSuccess();
    }

    @Override
    public ChannelFuture writeHeaders(
            ChannelHandlerContext ctx,
            int streamId,
            Http2Headers headers,
            int padding,
            boolean endStream,
            ChannelPromise promise) {
        try {
            Http2Frames.writeHeaders(buffer(), encoder, streamId, headers, endStream);
        } catch (Http2Exception e) {
            return promise.setFailure(e);
        }
        return promise.setSuccess();
    }

    @Override
    public ChannelFuture writeHeaders(
            ChannelHandlerContext ctx,
            int streamId,
            Http2Headers headers,
            int streamDependency,
            short weight,
            boolean exclusive,
            int padding,
            boolean endStream,
            ChannelPromise promise) {
        return writeHeaders(ctx, streamId, headers, padding, endStream, promise);
    }

    @Override
    public ChannelFuture writeRstStream(
            ChannelHandlerContext ctx, int streamId, long errorCode, ChannelPromise promise) {
        Http2Frames.reset(buffer(), streamId, errorCode);
        return promise.setSuccess();
    }

    @Override
    public ChannelFuture writeSettings(ChannelHandlerContext ctx, Http2Settings settings, ChannelPromise promise) {
        Http2Frames.writeSettings(buffer(), settings);
        return promise.setSuccess();
    }

    @Override
    public ChannelFuture writeSettingsAck(ChannelHandlerContext ctx, ChannelPromise promise) {
        Http2Frames.writeSettingsAck(buffer());
        return promise.setSuccess();
    }

    @Override
    public ChannelFuture writePing(ChannelHandlerContext ctx, boolean ack, long data, ChannelPromise promise) {
        Http2Frames.ping(buffer(), ack, data);
        return promise.setSuccess();
    }

    @Override
    public ChannelFuture writeGoAway(
            ChannelHandlerContext ctx, int lastStreamId, long errorCode, ByteBuf debugData, ChannelPromise promise) {
        try {
            Http2Frames.goAway(buffer(), lastStreamId, errorCode, debugData);
        } finally {
            debugData.release();
        }
        return promise.setSuccess();
    }

    @Override
    public ChannelFuture writeWindowUpdate(
            ChannelHandlerContext ctx, int streamId, int windowSizeIncrement, ChannelPromise promise) {
        Http2Frames.writeWindowUpdate(buffer(), streamId, windowSizeIncrement);
        return promise.setSuccess();
    }

    /** Deprecated by RFC 9113, 5.3.2. */
    @Override
    public ChannelFuture writePriority(
            ChannelHandlerContext ctx,
            int streamId,
            int streamDependency,
            short weight,
            boolean exclusive,
            ChannelPromise promise) {
        throw new UnsupportedOperationException();
    }

    /** Always throws, because the proxy does not use HTTP/2 server push. */
    @Override
    public ChannelFuture writePushPromise(
            ChannelHandlerContext ctx,
            int streamId,
            int promisedStreamId,
            Http2Headers headers,
            int padding,
            ChannelPromise promise) {
        throw new UnsupportedOperationException();
    }

    @Override
    public ChannelFuture writeFrame(
            ChannelHandlerContext ctx,
            byte frameType,
            int streamId,
            Http2Flags flags,
            ByteBuf payload,
            ChannelPromise promise) {
        throw new UnsupportedOperationException();
    }

    /** Returns the output buffer for writing any frame other than DATA. The buffer grows as needed. */
    private ByteBuf buffer() {
        return out.reserve(FrameInput.HEADER_BYTES);
    }

    @Override
    public Configuration configuration() {
        return this;
    }

    @Override
    public Http2HeadersEncoder.Configuration headersConfiguration() {
        return encoder.configuration();
    }

    @Override
    public Http2FrameSizePolicy frameSizePolicy() {
        return this;
    }

    @Override
    public void maxFrameSize(int max) {
        // Keep to the default frame size even if the peer allows more. Larger frames would only make other streams
        // wait.
        maxFrameSize = Math.min(max, Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE);
    }

    @Override
    public int maxFrameSize() {
        return maxFrameSize;
    }

    @Override
    public void close() {}
}
