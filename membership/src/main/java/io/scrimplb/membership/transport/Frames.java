package io.scrimplb.membership.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;

/**
 * Defines the frame format: a four-byte big-endian length, a one-byte kind, and the content. The length covers the kind
 * and the content.
 */
final class Frames {
    /** Size of the frame header: four bytes for the length and one for the kind. */
    static final int HEADER_BYTES = 5;

    /** Maximum size of a message. A merged view of 1,000 members takes 180,000 bytes. */
    static final int MAX_MESSAGE_BYTES = 256 * 1024;

    static final byte CONTROL = 1;
    static final byte MESSAGE = 2;

    private Frames() {}

    /** Writes a frame to a new buffer, which the caller has to release. */
    static ByteBuf encode(ByteBufAllocator buffers, byte kind, byte[] content, int offset, int length) {
        return buffers.buffer(HEADER_BYTES + length)
                .writeInt(length + 1)
                .writeByte(kind)
                .writeBytes(content, offset, length);
    }
}
