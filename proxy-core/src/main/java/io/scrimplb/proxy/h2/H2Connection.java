package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.SweepableHandler;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The base class for HTTP/2 connections to clients and endpoints, which holds the codec and the streams. All frames
 * written during an event loop iteration are sent together at its end. Confined to one event loop.
 *
 * @param <S> the stream type
 */
abstract class H2Connection<S extends H2Stream> extends SweepableHandler implements H2Codec.Owner, FrameOutput.Watcher {
    /** The payload of a PING that is sent by {@link #wakePeer}. Its acknowledgement must not complete a shutdown. */
    private static final long WAKE_UP = Long.MIN_VALUE;

    private final H2Resources h2;
    private @Nullable ChannelHandlerContext ctx;
    private @Nullable H2Codec codec;
    private @Nullable H2Streams<S> streams;
    private boolean dirty;

    /** The heap of the codec, as last reported to the memory budget. */
    private long chargedBytes = Footprint.HTTP2;

    private long startedNanos;
    private long roundTripNanos;

    H2Connection(H2Resources h2) {
        this.h2 = h2;
    }

    /**
     * Creates the codec and registers for periodic sweeps. The caller must send the SETTINGS.
     *
     * @param server whether this end of the connection is the server
     */
    final H2Codec start(boolean server) throws Http2Exception {
        h2.loop().memory().charge(Footprint.HTTP2);
        ChannelHandlerContext context = context();
        FrameOutput output = new FrameOutput(context.channel(), h2.loop().sendingTo(context.channel()), this);
        H2Codec created = new H2Codec(
                context,
                server,
                new FieldSection.Decoder(h2.section(), () -> snapshot().limits(), !server),
                new Frames(),
                output,
                h2.loop()::now,
                this);
        H2Streams<S> all = new H2Streams<>(created.connection());
        created.connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamClosed(Http2Stream stream) {
                S ended = all.of(stream);
                if (ended != null) {
                    ended.closed();
                }
                streamClosed();
            }
        });
        startedNanos = h2.loop().now();
        codec = created;
        streams = all;
        h2.loop().addToSweep(this);
        return created;
    }

    // ---- Incoming frames

    /** Handles the head or trailers of a message. */
    abstract void onHeaders(int streamId, FieldSection fields, boolean endsStream) throws Http2Exception;

    /** Handles RST_STREAM. {@code stream} is null if the stream is no longer known. */
    abstract void resetByPeer(@Nullable S stream, long errorCode);

    /** Handles a SETTINGS frame, which is the first frame that every peer sends. */
    abstract void onSettings();

    /**
     * Checks the memory budget before each header block is decoded. Checking once per read is not enough, because one
     * read can hold hundreds of highly compressed blocks.
     */
    @Override
    public void beforeFields() {
        chargeCodec();
        h2.loop().memory().enforce();
    }

    private void chargeCodec() {
        long bytes = codec().heapBytes();
        h2.loop().memory().charge(bytes - chargedBytes);
        chargedBytes = bytes;
    }

    @Override
    public long heapBytes() {
        return Footprint.of(context().channel()) + codec().heapBytes();
    }

    /** Sends a PING whose only purpose is to make the peer read from its connection. */
    void wakePeer() {
        codec().encoder().writePing(context(), false, WAKE_UP, context().newPromise());
    }

    /** Called when the peer has applied our SETTINGS. */
    void settingsAcknowledged() {}

    /** Called when the peer acknowledges a PING, which shows that it has read all earlier frames. */
    void pingAcknowledged() {}

    /** Called when either side has closed a stream. */
    abstract void streamClosed();

    /** Dispatches frames after Netty's codec has checked them against the state of their streams. */
    private final class Frames extends Http2FrameAdapter {
        @Override
        public void onHeadersRead(
                ChannelHandlerContext context,
                int streamId,
                Http2Headers headers,
                int streamDependency,
                short weight,
                boolean exclusive,
                int padding,
                boolean endOfStream)
                throws Http2Exception {
            onHeaders(streamId, (FieldSection) headers, endOfStream);
        }

        @Override
        public void onHeadersRead(
                ChannelHandlerContext context, int streamId, Http2Headers headers, int padding, boolean endOfStream)
                throws Http2Exception {
            onHeaders(streamId, (FieldSection) headers, endOfStream);
        }

        @Override
        public int onDataRead(
                ChannelHandlerContext context, int streamId, ByteBuf data, int padding, boolean endOfStream)
                throws Http2Exception {
            S stream = streams().of(streamId);
            return stream == null ? data.readableBytes() + padding : stream.data(data, padding, endOfStream);
        }

        @Override
        public void onRstStreamRead(ChannelHandlerContext context, int streamId, long errorCode) {
            resetByPeer(streams().of(streamId), errorCode);
        }

        @Override
        public void onSettingsRead(ChannelHandlerContext context, Http2Settings settings) {
            onSettings();
        }

        @Override
        public void onSettingsAckRead(ChannelHandlerContext context) {
            roundTripNanos = h2.loop().now() - startedNanos;
            settingsAcknowledged();
        }

        @Override
        public void onPingAckRead(ChannelHandlerContext context, long data) {
            if (data != WAKE_UP) {
                pingAcknowledged();
            }
        }
    }

    // ---- Channel events

    @Override
    public void handlerAdded(ChannelHandlerContext context) throws Http2Exception {
        ctx = context;
        h2.loop().share(context.channel());
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        H2Streams<S> all = streams;
        if (all != null) {
            all.flushOthers();
        }
        if (isOpen()) {
            chargeCodec();
            // The peer may have enlarged its flow-control windows, so try to send queued data.
            markDirty();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        h2.loop().tick();
        if (isOpen() && context.channel().isWritable()) {
            markDirty();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!(cause instanceof IOException)) {
            h2.exchanges().reportUnexpectedFailure(cause);
        }
        context.close();
    }

    @Override
    public void abort() {
        context().channel().close();
    }

    // ---- Output

    /** Schedules a flush for the end of this turn of the event loop. */
    @Override
    public void markDirty() {
        if (!dirty) {
            dirty = true;
            h2.scheduleFlush(this);
        }
    }

    /**
     * Sends the data written during this iteration of the event loop, and then resumes the streams that are waiting to
     * write.
     */
    void flushTurn() {
        dirty = false;
        if (!isOpen()) {
            return;
        }
        H2Codec current = codec();
        current.sendPending();
        current.output().flush();
        if (!current.closed()) {
            streams().resume();
        }
    }

    @Override
    public void dataWritten(int streamId, int bytes) {
        codec().guard().sent(bytes);
        streams().written(streamId, bytes);
    }

    // ---- Methods for streams

    /**
     * Adjusts the count of buffered body data.
     *
     * @param bytes the change, which is negative when data is released
     */
    void hold(int bytes) {
        h2.hold(bytes);
    }

    /** Adjusts the count of buffered body bytes received from the peer. Pass a negative value to release bytes. */
    void holdInput(int bytes) {
        hold(bytes);
    }

    /** Called when the memory that the streams have borrowed for their windows changes by {@code bytes}. */
    void borrowed(int bytes) throws Http2Exception {}

    /** Records that a stream is waiting for {@link H2Stream#resume}. */
    void blocked() {
        streams().blocked();
    }

    /** Returns the time that the peer took to acknowledge our SETTINGS, or 0 if it has not done so yet. */
    long roundTripNanos() {
        return roundTripNanos;
    }

    long now() {
        return h2.loop().now();
    }

    final H2Resources h2() {
        return h2;
    }

    final Snapshot snapshot() {
        return h2.exchanges().context().snapshot();
    }

    /** Returns whether the connection has been started and is not closed. */
    final boolean isOpen() {
        H2Codec present = codec;
        return present != null && !present.closed();
    }

    /** Whether {@link #start} was called. */
    final boolean isStarted() {
        return codec != null;
    }

    final ChannelHandlerContext context() {
        return Objects.requireNonNull(ctx, "not in a pipeline");
    }

    final H2Codec codec() {
        return Objects.requireNonNull(codec, "not connected");
    }

    final H2Streams<S> streams() {
        return Objects.requireNonNull(streams, "not connected");
    }
}
