package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameWriter;
import io.netty.handler.codec.http2.Http2LifecycleManager;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.function.LongSupplier;

/**
 * Manages the lifecycle of a connection's streams for Netty's codec. A stream error resets the stream and counts
 * against the peer's abuse budget. Any other error closes the connection. Runs on the connection's event loop.
 */
final class StreamLifecycle implements Http2LifecycleManager {
    private final ChannelHandlerContext ctx;
    private final Http2Connection connection;
    private final Http2FrameWriter frames;
    private final AbuseGuard guard;
    private final LongSupplier clock;
    private final H2Codec.Owner owner;
    private final StreamHistory history = new StreamHistory();
    private boolean closed;

    StreamLifecycle(
            ChannelHandlerContext ctx,
            Http2Connection connection,
            Http2FrameWriter frames,
            AbuseGuard guard,
            LongSupplier clock,
            H2Codec.Owner owner) {
        this.ctx = ctx;
        this.connection = connection;
        this.frames = frames;
        this.guard = guard;
        this.clock = clock;
        this.owner = owner;
        connection.addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamAdded(Http2Stream stream) {
                history.opened(stream.id());
            }
        });
    }

    /** Stops sending frames and reporting errors. */
    void close() {
        closed = true;
    }

    /** Checks that a HEADERS frame is allowed on a stream, and throws a connection error if it is not. */
    void checkHeadersAllowed(int streamId) throws Http2Exception {
        Http2Stream stream = connection.stream(streamId);
        if (stream != null) {
            if (stream.state() == Http2Stream.State.HALF_CLOSED_REMOTE) {
                throw Http2Exception.connectionError(Http2Error.STREAM_CLOSED, "HEADERS on a stream that has ended");
            }
            return;
        }
        if ((streamId & 1) == 1 && streamId <= connection.remote().lastStreamCreated()) {
            if (!history.wasUsed(streamId)) {
                throw Http2Exception.connectionError(Http2Error.PROTOCOL_ERROR, "a stream out of order");
            }
            if (!history.wasReset(streamId)) {
                throw Http2Exception.connectionError(Http2Error.STREAM_CLOSED, "HEADERS on a stream that is closed");
            }
            // The peer sent these trailers before it received our RST_STREAM. They are decoded and ignored.
            guard.countUseless(1, clock.getAsLong());
        }
    }

    /** Sends RST_STREAM, unless that was done before. */
    void reset(Http2Stream stream, Http2Error code) {
        resetStream(ctx, stream, code.code());
    }

    /** Sends GOAWAY; see {@link H2Codec#goAway}. */
    void goAway(int lastStreamId, Http2Error code) {
        try {
            connection.goAwaySent(lastStreamId, code.code(), Unpooled.EMPTY_BUFFER);
        } catch (Http2Exception e) {
            // Skip this GOAWAY. Its last stream ID is higher than in an earlier GOAWAY, which is not allowed.
            return;
        }
        frames.writeGoAway(ctx, lastStreamId, code.code(), Unpooled.EMPTY_BUFFER, ctx.newPromise());
    }

    @Override
    public void closeStreamLocal(Http2Stream stream, ChannelFuture future) {
        switch (stream.state()) {
            case OPEN -> {
                stream.closeLocalSide();
                owner.localEnded(stream);
            }
            case HALF_CLOSED_LOCAL -> {}
            default -> stream.close();
        }
    }

    @Override
    public void closeStreamRemote(Http2Stream stream, ChannelFuture future) {
        switch (stream.state()) {
            case OPEN, HALF_CLOSED_REMOTE -> stream.closeRemoteSide();
            default -> stream.close();
        }
    }

    @Override
    public void closeStream(Http2Stream stream, ChannelFuture future) {
        stream.close();
    }

    @Override
    public ChannelFuture resetStream(
            ChannelHandlerContext context, int streamId, long errorCode, ChannelPromise promise) {
        Http2Stream stream = connection.stream(streamId);
        if (stream == null) {
            return frames.writeRstStream(context, streamId, errorCode, promise);
        }
        resetStream(context, stream, errorCode);
        return promise.setSuccess();
    }

    private void resetStream(ChannelHandlerContext context, Http2Stream stream, long errorCode) {
        if (!stream.isResetSent() && !closed) {
            stream.resetSent();
            history.reset(stream.id());
            frames.writeRstStream(context, stream.id(), errorCode, context.newPromise());
            stream.close();
        }
    }

    @Override
    public ChannelFuture goAway(
            ChannelHandlerContext context,
            int lastStreamId,
            long errorCode,
            ByteBuf debugData,
            ChannelPromise promise) {
        debugData.release();
        goAway(lastStreamId, Http2Error.valueOf(errorCode));
        return promise.setSuccess();
    }

    @Override
    public void onError(ChannelHandlerContext context, boolean outbound, Throwable cause) {
        if (closed) {
            return;
        }
        Http2Exception fault = Http2CodecUtil.getEmbeddedHttp2Exception(cause);
        try {
            if (fault instanceof Http2Exception.StreamException stream) {
                onStreamError(stream, outbound);
            } else if (fault instanceof Http2Exception.CompositeStreamException several) {
                for (Http2Exception.StreamException stream : several) {
                    onStreamError(stream, outbound);
                }
            } else if (fault != null) {
                owner.onConnectionError(fault, true);
            } else {
                owner.onConnectionError(new Http2Exception(Http2Error.INTERNAL_ERROR, "trouble", cause), false);
            }
        } catch (Http2Exception calm) {
            owner.onConnectionError(calm, true);
        }
    }

    private void onStreamError(Http2Exception.StreamException fault, boolean outbound) throws Http2Exception {
        Http2Stream stream = connection.stream(fault.streamId());
        if (outbound) {
            // The error came from our own write: data was still queued when the stream ended. Do not penalize the peer,
            // and just make sure that the stream is fully closed.
            if (stream != null && stream.state() != Http2Stream.State.CLOSED) {
                reset(stream, fault.error());
            }
            return;
        }
        if (stream == null && fault.error() == Http2Error.STREAM_CLOSED && history.wasReset(fault.streamId())) {
            // Ignore a frame on a stream that we have reset. The peer may have sent it before reading our RST_STREAM
            // (RFC 9113, 5.1). Netty has already credited any discarded data back to the flow-control window.
            return;
        }
        if (fault.error() == Http2Error.REFUSED_STREAM) {
            // The client exceeded the stream limit, perhaps innocently, before reading our SETTINGS. For abuse
            // detection, count this as a useless frame, which is penalized less than a stream reset.
            guard.countUseless(1, clock.getAsLong());
        } else {
            guard.reset(clock.getAsLong());
        }
        if (stream != null) {
            reset(stream, fault.error());
        } else {
            frames.writeRstStream(ctx, fault.streamId(), fault.error().code(), ctx.newPromise());
        }
    }
}
