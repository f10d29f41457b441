package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2FrameReader;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.function.IntConsumer;

/**
 * Reads the frames of a tunnel connection. DATA payloads are delivered as they arrive, without being assembled or
 * copied, and Netty decodes all other frames. Tunnels do not use padding, push or CONTINUATION frames. Confined to the
 * tunnel thread.
 */
final class TunnelReader {
    /**
     * Maximum size of any frame other than DATA. It can be small, because the HEADERS frames in a tunnel have only a
     * few short fields.
     */
    static final int MAX_CONTROL_BYTES = 1024;

    /** Maximum number of consecutive empty DATA frames. */
    static final int MAX_EMPTY_FRAMES = 2;

    private static final int HEAD_BYTES = Http2CodecUtil.FRAME_HEADER_LENGTH;

    /** Receives DATA payloads. */
    interface Receiver {
        /**
         * @param bytes a buffer from which the receiver may read {@code length} bytes. It must retain them to use them
         *     after the call
         * @param ends whether these bytes end the stream
         */
        void data(int streamId, ByteBuf bytes, int length, boolean ends) throws Http2Exception;
    }

    private final DefaultHttp2FrameReader decoder =
            new DefaultHttp2FrameReader(new DefaultHttp2HeadersDecoder(true, MAX_CONTROL_BYTES));
    private final Http2FrameListener listener;
    private final Receiver receiver;
    private final IntConsumer marked;

    /** The part of the current frame received so far, excluding any DATA payload. */
    private final ByteBuf frame =
            Unpooled.wrappedBuffer(new byte[HEAD_BYTES + MAX_CONTROL_BYTES]).clear();

    /** The part of the connection preface that has not been received yet. */
    private final ByteBuf preface;

    private int missingBytes;
    private int emptyFrames;
    private boolean stopped;

    /**
     * @param backend whether this side is the backend, which expects the HTTP/2 connection preface
     * @param marked receives the stream ID whenever a DATA frame has the {@link TunnelWriter#REUSE_MARK} flag; called
     *     before the frame's data is delivered
     */
    TunnelReader(boolean backend, Http2FrameListener listener, Receiver receiver, IntConsumer marked) {
        this.marked = marked;
        this.preface = backend ? Http2CodecUtil.connectionPrefaceBuf() : Unpooled.EMPTY_BUFFER;
        this.listener = listener;
        this.receiver = receiver;
    }

    /** Ignores all further bytes. */
    void stop() {
        stopped = true;
    }

    /** Consumes all input. After an exception, the connection must be closed. */
    void read(ChannelHandlerContext ctx, ByteBuf in) throws Http2Exception {
        while (preface.isReadable() && in.isReadable()) {
            require(preface.readByte() == in.readByte(), "an invalid preface");
        }
        while (!stopped && in.isReadable()) {
            if (frame.writerIndex() < HEAD_BYTES) {
                frame.writeBytes(in, Math.min(in.readableBytes(), HEAD_BYTES - frame.writerIndex()));
                if (frame.writerIndex() < HEAD_BYTES) {
                    return;
                }
                begin();
            }
            int length = Math.min(missingBytes, in.readableBytes());
            missingBytes -= length;
            if (type() == Http2FrameTypes.DATA) {
                int next = in.readerIndex() + length;
                receiver.data(streamId(), in, length, missingBytes == 0 && has(Http2Flags.END_STREAM));
                in.readerIndex(next);
            } else {
                frame.writeBytes(in, length);
                if (missingBytes == 0) {
                    decoder.readFrame(ctx, frame, listener);
                }
            }
            if (missingBytes == 0) {
                frame.clear();
            }
        }
    }

    private void begin() throws Http2Exception {
        missingBytes = frame.getUnsignedMedium(0);
        if (type() == Http2FrameTypes.DATA) {
            emptyFrames = missingBytes > 0 || has(Http2Flags.END_STREAM) ? 0 : emptyFrames + 1;
            require(emptyFrames <= MAX_EMPTY_FRAMES, "empty frames");
            require(missingBytes <= TunnelWriter.MAX_FRAME_BYTES && !has(Http2Flags.PADDED), "invalid data");
            if (has(TunnelWriter.REUSE_MARK)) {
                marked.accept(streamId());
            }
        } else {
            require(missingBytes <= MAX_CONTROL_BYTES, "a frame that is too long");
            require(type() != Http2FrameTypes.PUSH_PROMISE, "a push");
            require(
                    type() != Http2FrameTypes.HEADERS || has(Http2Flags.END_HEADERS),
                    "a header split across several frames");
        }
    }

    private int streamId() {
        return frame.getInt(5) & Integer.MAX_VALUE;
    }

    private byte type() {
        return frame.getByte(3);
    }

    private boolean has(short flag) {
        return (frame.getByte(4) & flag) != 0;
    }

    /**
     * Throws an HTTP/2 protocol error unless {@code valid} is true.
     *
     * @param fault what the peer sent, for the error message, such as "an invalid preface"
     */
    static void require(boolean valid, String fault) throws Http2Exception {
        if (!valid) {
            throw Http2Exception.connectionError(Http2Error.PROTOCOL_ERROR, "it has sent %s", fault);
        }
    }
}
