package io.scrimplb.proxy.tunnel;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.AbstractHttp2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.DefaultHttp2Connection;
import io.netty.handler.codec.http2.DefaultHttp2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.UniformStreamByteDistributor;
import io.scrimplb.proxy.transport.LingeringClose;

/** Netty's HTTP/2, set up for a tunnel. It keeps Netty's guards against floods of control frames and of empty frames. */
final class TunnelCodec extends Http2ConnectionHandler {
    /** Bytes of one stream before the next one has its turn. */
    private static final int TURN_BYTES = 16 * 1024;

    /** The heads in a tunnel have one or two short fields. */
    private static final int MAX_HEAD_BYTES = 1024;

    /** A burst of new streams has as many answers and resets waiting. */
    private static final int MAX_QUEUED_CONTROL_FRAMES = 2 * TunnelConnection.MAX_STREAMS;

    private TunnelCodec(Http2ConnectionDecoder decoder, Http2ConnectionEncoder encoder, Http2Settings settings) {
        super(decoder, encoder, settings);
    }

    /** @param own settings besides those that both sides send */
    static TunnelCodec of(boolean server, Http2Settings own, Http2FrameListener listener) {
        Http2Connection connection = new DefaultHttp2Connection(server);
        UniformStreamByteDistributor turns = new UniformStreamByteDistributor(connection);
        turns.minAllocationChunk(TURN_BYTES);
        connection.remote().flowController(new DefaultHttp2RemoteFlowController(connection, turns));
        return new Builder(
                        connection,
                        own.initialWindowSize(StreamWindow.FIRST_BYTES).maxHeaderListSize(MAX_HEAD_BYTES),
                        listener)
                .build();
    }

    /** Netty would send GOAWAY and wait. After any fault, a new connection is quicker. */
    @Override
    protected void onConnectionError(
            ChannelHandlerContext context, boolean outbound, Throwable cause, Http2Exception fault) {
        context.fireExceptionCaught(cause);
        LingeringClose.reset(context.channel());
    }

    /**
     * Frames of a stream that was reset are still on their way. Netty would answer each with another reset, which a backend that does not
     * read could pile up. Only a stream that a backend refuses to begin needs the answer.
     */
    @Override
    protected void onStreamError(
            ChannelHandlerContext context, boolean outbound, Throwable cause, Http2Exception.StreamException fault) {
        boolean refused = connection().isServer() && fault.error() != Http2Error.STREAM_CLOSED;
        if (refused || connection().stream(fault.streamId()) != null) {
            super.onStreamError(context, outbound, cause, fault);
        }
    }

    private static final class Builder extends AbstractHttp2ConnectionHandlerBuilder<TunnelCodec, Builder> {
        Builder(Http2Connection connection, Http2Settings settings, Http2FrameListener listener) {
            connection(connection);
            initialSettings(settings);
            frameListener(listener);
            gracefulShutdownTimeoutMillis(0);
            encoderEnforceMaxQueuedControlFrames(MAX_QUEUED_CONTROL_FRAMES);
            // Every client that aborts a download causes a reset. Only a load balancer can open streams.
            decoderEnforceMaxRstFramesPerWindow(0, 0);
            encoderEnforceMaxRstFramesPerWindow(0, 0);
        }

        @Override
        protected TunnelCodec build() {
            return super.build();
        }

        @Override
        protected TunnelCodec build(
                Http2ConnectionDecoder decoder, Http2ConnectionEncoder encoder, Http2Settings settings) {
            return new TunnelCodec(decoder, encoder, settings);
        }
    }
}
