package io.scrimplb.proxy.transport.stream;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.util.collection.CharObjectMap;

/** Encodes HTTP/2 frames (RFC 9113, 6) for clients, endpoints and tunnels. Each method appends to the buffer {@code out}. */
public final class Http2Frames {
    private Http2Frames() {}

    /** Writes the header of a frame, and returns {@code out} so that the caller can append {@code length} bytes of payload. */
    public static ByteBuf begin(ByteBuf out, int length, byte type, int flags, int streamId) {
        return out.writeInt(length << Byte.SIZE | Byte.toUnsignedInt(type))
                .writeByte(flags)
                .writeInt(streamId);
    }

    /** Writes a field section. If it cannot be encoded, {@code out} is left unchanged. */
    public static void writeHeaders(
            ByteBuf out, Http2HeadersEncoder encoder, int streamId, Http2Headers headers, boolean endStream)
            throws Http2Exception {
        int start = out.writerIndex();
        int flags = endStream ? Http2Flags.END_STREAM : 0;
        begin(out, 0, Http2FrameTypes.HEADERS, flags | Http2Flags.END_HEADERS, streamId);
        try {
            encoder.encodeHeaders(streamId, headers, out);
        } catch (Http2Exception e) {
            out.writerIndex(start);
            throw e;
        }
        int size = out.writerIndex() - start - Http2CodecUtil.FRAME_HEADER_LENGTH;
        if (size <= Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE) {
            out.setMedium(start, size);
        } else {
            split(out, start, size, flags, streamId);
        }
    }

    /** Splits a HEADERS frame that is too long into a HEADERS frame and CONTINUATION frames (RFC 9113, 6.10). */
    private static void split(ByteBuf out, int start, int size, int flags, int streamId) {
        byte[] block = new byte[size];
        out.getBytes(start + Http2CodecUtil.FRAME_HEADER_LENGTH, block);
        out.writerIndex(start);
        for (int at = 0; at < size; at += Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE) {
            int part = Math.min(Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE, size - at);
            int last = at + part == size ? Http2Flags.END_HEADERS : 0;
            if (at == 0) {
                begin(out, part, Http2FrameTypes.HEADERS, flags | last, streamId);
            } else {
                begin(out, part, Http2FrameTypes.CONTINUATION, last, streamId);
            }
            out.writeBytes(block, at, part);
        }
    }

    public static void reset(ByteBuf out, int streamId, long errorCode) {
        begin(out, Integer.BYTES, Http2FrameTypes.RST_STREAM, 0, streamId).writeInt((int) errorCode);
    }

    public static void writeSettings(ByteBuf out, Http2Settings settings) {
        begin(out, settings.size() * Http2CodecUtil.SETTING_ENTRY_LENGTH, Http2FrameTypes.SETTINGS, 0, 0);
        for (CharObjectMap.PrimitiveEntry<Long> entry : settings.entries()) {
            out.writeShort(entry.key()).writeInt(entry.value().intValue());
        }
    }

    public static void writeSettingsAck(ByteBuf out) {
        begin(out, 0, Http2FrameTypes.SETTINGS, Http2Flags.ACK, 0);
    }

    public static void ping(ByteBuf out, boolean ack, long data) {
        begin(out, Long.BYTES, Http2FrameTypes.PING, ack ? Http2Flags.ACK : 0, 0)
                .writeLong(data);
    }

    /** Consumes {@code debugData}, but does not release it. */
    public static void goAway(ByteBuf out, int lastStreamId, long errorCode, ByteBuf debugData) {
        begin(out, 2 * Integer.BYTES + debugData.readableBytes(), Http2FrameTypes.GO_AWAY, 0, 0)
                .writeInt(lastStreamId)
                .writeInt((int) errorCode)
                .writeBytes(debugData);
    }

    public static void writeWindowUpdate(ByteBuf out, int streamId, int bytes) {
        begin(out, Integer.BYTES, Http2FrameTypes.WINDOW_UPDATE, 0, streamId).writeInt(bytes);
    }
}
