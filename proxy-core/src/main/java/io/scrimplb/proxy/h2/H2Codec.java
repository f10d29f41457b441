package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2Connection;
import io.netty.handler.codec.http2.DefaultHttp2ConnectionDecoder;
import io.netty.handler.codec.http2.DefaultHttp2ConnectionEncoder;
import io.netty.handler.codec.http2.DefaultHttp2FrameReader;
import io.netty.handler.codec.http2.DefaultHttp2LocalFlowController;
import io.netty.handler.codec.http2.DefaultHttp2RemoteFlowController;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2PromisedRequestVerifier;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.UniformStreamByteDistributor;
import io.scrimplb.proxy.transport.loop.Footprint;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * The HTTP/2 codec of one connection. Built from Netty's low-level classes for framing, HPACK, stream state and flow
 * control. We avoid Netty's high-level handler because it allocates and writes separately for every frame.
 *
 * <p>An {@link AbuseGuard} checks each frame before decoding. Runs on the connection's event loop.
 */
final class H2Codec implements FrameInput.Frames {
    /** Receives events of the codec. */
    interface Owner {
        /**
         * Called on an error that requires the connection to be closed.
         *
         * @param expected false if the error indicates a bug in the proxy
         */
        void onConnectionError(Http2Exception fault, boolean expected);

        /** Called when the local side of a stream has ended while the peer's side is still open. */
        void localEnded(Http2Stream stream);

        /**
         * Called before compressed headers are decoded. The implementation may close the codec,
         * for example if memory is exhausted.
         */
        void beforeFields();
    }

    /**
     * The maximum number of small (under 8 KiB) CONTINUATION frames per header block. This stops CONTINUATION floods
     * (CVE-2024-27316).
     */
    private static final int MAX_SMALL_CONTINUATIONS = 16;

    /**
     * Passed to Netty's frame decoder as its output list. The list can be immutable, because the decoder delivers
     * frames through callbacks and never adds to it.
     */
    private static final List<Object> NOTHING = List.of();

    /** Fraction of a window that must be consumed before a WINDOW_UPDATE is sent. */
    private static final float WINDOW_UPDATE_RATIO = 0.5f;

    private final Http2Connection connection;
    private final Http2ConnectionEncoder encoder;
    private final Http2ConnectionDecoder decoder;
    private final DefaultHttp2RemoteFlowController sending;
    private final DefaultHttp2LocalFlowController receiving;
    private final FrameInput input = new FrameInput();
    private final FrameOutput output;
    private final AbuseGuard guard;
    private final StreamLifecycle streams;
    private final LongSupplier clock;
    private final ChannelHandlerContext ctx;
    private final FieldSection.Decoder fields;
    private final Owner owner;
    private boolean inBlock;

    /** Bytes of the field block that is being received. */
    private int blockBytes;

    private long frames;
    private boolean closed;

    /**
     * @param server whether the proxy acts as the server on this connection
     * @param fields decodes received headers and trailers
     * @param clock a time source such as {@link System#nanoTime()}
     */
    H2Codec(
            ChannelHandlerContext ctx,
            boolean server,
            FieldSection.Decoder fields,
            Http2FrameListener listener,
            FrameOutput output,
            LongSupplier clock,
            Owner owner)
            throws Http2Exception {
        this.ctx = ctx;
        this.fields = fields;
        this.owner = owner;
        this.output = output;
        this.clock = clock;
        this.guard = new AbuseGuard(clock.getAsLong());
        this.connection = new DefaultHttp2Connection(server, 0);
        this.sending = new DefaultHttp2RemoteFlowController(connection, new UniformStreamByteDistributor(connection));
        this.receiving = new DefaultHttp2LocalFlowController(connection, WINDOW_UPDATE_RATIO, false);
        connection.remote().flowController(sending);
        connection.local().flowController(receiving);
        this.encoder = new DefaultHttp2ConnectionEncoder(connection, new FrameWriter(output));
        this.decoder = new DefaultHttp2ConnectionDecoder(
                connection,
                encoder,
                new DefaultHttp2FrameReader(fields, MAX_SMALL_CONTINUATIONS),
                Http2PromisedRequestVerifier.ALWAYS_VERIFY,
                true,
                true,
                false);
        this.streams = new StreamLifecycle(ctx, connection, encoder.frameWriter(), guard, clock, owner);
        encoder.lifecycleManager(streams);
        decoder.lifecycleManager(streams);
        decoder.frameListener(listener);
        sending.channelHandlerContext(ctx);
        receiving.channelHandlerContext(ctx);
    }

    /** Sends our SETTINGS and widens the connection's receive window. */
    void open(Http2Settings settings, int windowBytes) throws Http2Exception {
        encoder.writeSettings(ctx, settings, ctx.newPromise());
        receiving.incrementWindowSize(connection.connectionStream(), windowBytes - Http2CodecUtil.DEFAULT_WINDOW_SIZE);
    }

    Http2Connection connection() {
        return connection;
    }

    Http2ConnectionEncoder encoder() {
        return encoder;
    }

    DefaultHttp2LocalFlowController receiving() {
        return receiving;
    }

    /** Returns the window that the peer has announced for each stream, in bytes. */
    int announcedWindowBytes() {
        return sending.initialWindowSize();
    }

    FrameOutput output() {
        return output;
    }

    AbuseGuard guard() {
        return guard;
    }

    /** Returns whether a frame or a multi-frame field block has been partially received. */
    boolean inFrame() {
        return input.inFrame() || inBlock;
    }

    /** Returns whether the partially received frame is a DATA frame. */
    boolean inData() {
        return input.inData();
    }

    /**
     * Returns the buffer memory used by an incomplete frame or field block. A block counts twice, because its buffer
     * grows by doubling.
     */
    int heldBytes() {
        return input.heldBytes() + 2 * blockBytes;
    }

    /** Returns the heap used by the codec, excluding its streams. */
    long heapBytes() {
        return Footprint.HTTP2 + fields.tableBytes();
    }

    /** Number of frames received. A field block that spans several frames counts as one. */
    long frames() {
        return frames;
    }

    // ---- Input

    /** Processes received bytes. The caller retains ownership of the buffer. */
    void read(ByteBuf in) {
        try {
            input.feed(in, this, ctx.alloc());
        } catch (Http2Exception | RuntimeException e) {
            streams.onError(ctx, false, e);
        }
    }

    @Override
    public void onFrame(int size, byte type, int flags, int streamId) throws Http2Exception {
        if (!closed) {
            guard.countFrame(size, type, flags, clock.getAsLong());
            if (type == Http2FrameTypes.HEADERS && connection.isServer()) {
                streams.checkHeadersAllowed(streamId);
            }
            boolean block = type == Http2FrameTypes.HEADERS || type == Http2FrameTypes.CONTINUATION;
            inBlock = block && (flags & Http2Flags.END_HEADERS) == 0;
            blockBytes = inBlock ? blockBytes + size : 0;
            if (!inBlock) {
                frames++;
            }
            if (block) {
                owner.beforeFields();
            }
        }
    }

    @Override
    public void decode(ByteBuf whole) {
        if (closed) {
            return;
        }
        try {
            decoder.decodeFrame(ctx, whole, NOTHING);
        } catch (Http2Exception | RuntimeException e) {
            streams.onError(ctx, false, e);
        }
    }

    // ---- Output

    /** Sends as much queued data as the flow-control windows and the socket allow. */
    void sendPending() {
        if (!closed) {
            try {
                sending.writePendingBytes();
            } catch (Http2Exception | RuntimeException e) {
                failed(e);
            }
        }
    }

    /** Number of bytes that a stream can send immediately. */
    int room(Http2Stream stream) {
        return Math.min(Math.min(sending.windowSize(stream), sending.windowSize(connection.connectionStream())), (int)
                Math.min(Integer.MAX_VALUE, ctx.channel().bytesBeforeUnwritable()));
    }

    /** Whether the peer allows more data on this stream. */
    boolean hasWindow(Http2Stream stream) {
        return sending.windowSize(stream) > 0;
    }

    /**
     * Returns whether the flow-control windows have room for more than this stream's {@code queuedBytes}. Netty's own
     * check also counts other streams' queued data, which lets one stalled stream block the rest.
     */
    boolean canSend(Http2Stream stream, int queuedBytes) {
        // A stream with nothing queued need not wait until the socket has taken the data of all the others.
        return (queuedBytes == 0 || ctx.channel().isWritable())
                && sending.windowSize(stream) > queuedBytes
                && sending.windowSize(connection.connectionStream()) > queuedBytes;
    }

    /** Sends RST_STREAM, unless that was done before. */
    void reset(Http2Stream stream, Http2Error code) {
        streams.reset(stream, code);
    }

    /**
     * Sends GOAWAY (RFC 9113, 6.8).
     *
     * @param lastStreamId the last stream that will be served
     */
    void goAway(int lastStreamId, Http2Error code) {
        streams.goAway(lastStreamId, code);
    }

    /** Handles an internal error that was not caused by the peer. */
    void failed(Throwable cause) {
        streams.onError(ctx, true, cause);
    }

    /** Closes every stream and releases all buffers. Nothing is read or sent afterwards. */
    void close() {
        if (closed) {
            return;
        }
        closed = true;
        streams.close();
        connection.close(ctx.newPromise());
        decoder.close();
        encoder.close();
        input.close();
        output.close();
    }

    boolean closed() {
        return closed;
    }
}
