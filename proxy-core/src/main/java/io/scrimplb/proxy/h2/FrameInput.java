package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;
import org.jspecify.annotations.Nullable;

/**
 * Splits received bytes into frames (RFC 9113, 4.1). Complete frames stay in the buffer that they were read into. Only an
 * incomplete frame is copied, to a buffer of its own size. Not thread-safe.
 */
final class FrameInput {
    /** Receives complete frames. */
    interface Frames {
        /**
         * Called for each frame before it is decoded.
         *
         * @param size of the payload in bytes
         */
        void onFrame(int size, byte type, int flags, int streamId) throws Http2Exception;

        /** Decodes a frame. */
        void decode(ByteBuf whole) throws Http2Exception;
    }

    static final int HEADER_BYTES = Http2CodecUtil.FRAME_HEADER_LENGTH;

    /** Largest payload that is accepted: the protocol's default. */
    static final int MAX_PAYLOAD_BYTES = Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE;

    private static final int TYPE_OFFSET = 3;

    private @Nullable ByteBuf partial;
    private boolean closed;

    /** Returns whether a frame has been partially received. */
    boolean inFrame() {
        return partial != null;
    }

    /** Returns whether the partially received frame is known to be a DATA frame. */
    boolean inData() {
        ByteBuf begun = partial;
        return begun != null
                && begun.readableBytes() > TYPE_OFFSET
                && begun.getByte(TYPE_OFFSET) == Http2FrameTypes.DATA;
    }

    /** Returns the memory allocated for a partially received frame. */
    int heldBytes() {
        ByteBuf begun = partial;
        return begun == null ? 0 : begun.capacity();
    }

    /** Processes received bytes. The caller retains ownership of the buffer. */
    void feed(ByteBuf in, Frames to, ByteBufAllocator allocator) throws Http2Exception {
        while (partial != null && in.isReadable() && !closed) {
            if (!complete(in, allocator)) {
                return;
            }
            ByteBuf whole = partial;
            partial = null;
            try {
                dispatch(whole, whole.readerIndex(), to);
                to.decode(whole);
            } finally {
                whole.release();
            }
        }
        int start = in.readerIndex();
        int at = start;
        while (in.writerIndex() - at >= HEADER_BYTES && !closed) {
            int size = size(in, at);
            if (in.writerIndex() - at < HEADER_BYTES + size) {
                break;
            }
            dispatch(in, at, to);
            at += HEADER_BYTES + size;
            // Give the decoder only this frame, because dispatch() must see each frame before it is decoded.
            to.decode(in.readSlice(HEADER_BYTES + size));
        }
        int left = in.readableBytes();
        if (left > 0 && !closed) {
            int size = left < HEADER_BYTES ? 0 : size(in, in.readerIndex());
            partial = allocator.directBuffer(HEADER_BYTES + size).writeBytes(in);
        }
    }

    /** Adds to the partial frame. Returns whether it is complete. */
    private boolean complete(ByteBuf in, ByteBufAllocator allocator) throws Http2Exception {
        ByteBuf frame = partial;
        if (frame == null) {
            return false;
        }
        if (frame.readableBytes() < HEADER_BYTES) {
            frame.writeBytes(in, Math.min(in.readableBytes(), HEADER_BYTES - frame.readableBytes()));
            if (frame.readableBytes() < HEADER_BYTES) {
                return false;
            }
            // The header is complete, so the frame's size is known. Switch to a buffer of exactly that size. One that
            // grows automatically could end up twice as large.
            ByteBuf header = frame;
            frame = allocator
                    .directBuffer(HEADER_BYTES + size(header, header.readerIndex()))
                    .writeBytes(header);
            partial = frame;
            header.release();
        }
        int missing = HEADER_BYTES + size(frame, frame.readerIndex()) - frame.readableBytes();
        int taken = Math.min(in.readableBytes(), missing);
        frame.writeBytes(in, taken);
        return taken == missing;
    }

    private static int size(ByteBuf in, int at) throws Http2Exception {
        int size = in.getUnsignedMedium(at);
        if (size > MAX_PAYLOAD_BYTES) {
            throw Http2Exception.connectionError(Http2Error.FRAME_SIZE_ERROR, "a frame of %d bytes is too large", size);
        }
        return size;
    }

    private static void dispatch(ByteBuf in, int at, Frames to) throws Http2Exception {
        to.onFrame(
                in.getUnsignedMedium(at),
                in.getByte(at + TYPE_OFFSET),
                in.getUnsignedByte(at + 4),
                in.getInt(at + 5) & 0x7fffffff);
    }

    /** Releases the partial frame. Nothing is read afterwards. */
    void close() {
        closed = true;
        ByteBuf left = partial;
        partial = null;
        if (left != null) {
            left.release();
        }
    }
}
