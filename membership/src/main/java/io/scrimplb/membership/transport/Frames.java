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

    /**
     * Maximum size of a message from a member that is still joining with a token. At that stage, the member only needs
     * to send a join request.
     */
    static final int MAX_NEWCOMER_BYTES = 16 * 1024;

    static final byte CONTROL = 1;
    static final byte MESSAGE = 2;

    /** An empty frame, which the peer answers with {@link #PONG}. */
    static final byte PING = 3;

    static final byte PONG = 4;

    /**
     * The two kinds of {@link RelayFrame}. {@code TO_RELAY} asks the receiver to forward the frame. {@code FROM_RELAY}
     * marks a frame that the sender has forwarded.
     */
    static final byte TO_RELAY = 5;

    static final byte FROM_RELAY = 6;

    private Frames() {}

    /** Writes a frame to a new buffer, which the caller has to release. */
    static ByteBuf encode(ByteBufAllocator buffers, byte kind, byte[] content, int offset, int length) {
        return buffers.buffer(HEADER_BYTES + length)
                .writeInt(length + 1)
                .writeByte(kind)
                .writeBytes(content, offset, length);
    }
}
