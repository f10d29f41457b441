package io.scrimplb.membership.transport;

import io.netty.buffer.ByteBuf;

/**
 * Checks that a ClientHello (RFC 8446, 4.1.2) is no larger than a member's. TLS libraries create objects for each list
 * entry, so a list of tiny entries can occupy a hundred times its size. Only our own program connects to the cluster
 * port, which allows tighter limits than on a port for browsers.
 */
final class MemberHello {
    /** A member sends about 500 bytes, or 1,700 with a post-quantum key share. */
    static final int MAX_BYTES = 4 * 1024;

    /** Applies to the cipher suites, and to each extension that can hold a list of small entries. */
    private static final int MAX_LIST_BYTES = 128;

    private static final int MAX_EXTENSIONS = 32;
    private static final int MAX_KEY_SHARES = 8;

    private static final int CLIENT_HELLO = 1;
    private static final int VERSION_AND_RANDOM_BYTES = 34;
    private static final int PADDING = 21;
    private static final int KEY_SHARE = 51;

    private MemberHello() {}

    /** Checks and consumes the content of a handshake record, which must be exactly one ClientHello. */
    static void check(ByteBuf hello) throws BadFrameException {
        try {
            require(hello.readUnsignedByte() == CLIENT_HELLO && hello.readUnsignedMedium() == hello.readableBytes());
            hello.skipBytes(VERSION_AND_RANDOM_BYTES);
            hello.skipBytes(hello.readUnsignedByte()); // session ID
            require(readVector(hello).readableBytes() <= MAX_LIST_BYTES); // cipher suites
            hello.skipBytes(hello.readUnsignedByte()); // compression methods
            checkExtensions(readVector(hello));
            require(!hello.isReadable());
        } catch (IndexOutOfBoundsException truncated) {
            throw new BadFrameException("the TLS ClientHello is truncated");
        }
    }

    private static void checkExtensions(ByteBuf extensions) throws BadFrameException {
        for (int count = 1; extensions.isReadable(); count++) {
            require(count <= MAX_EXTENSIONS);
            int type = extensions.readUnsignedShort();
            ByteBuf content = readVector(extensions);
            if (type == KEY_SHARE) {
                checkKeyShares(readVector(content));
                require(!content.isReadable());
            } else if (type != PADDING) {
                require(content.readableBytes() <= MAX_LIST_BYTES);
            }
        }
    }

    private static void checkKeyShares(ByteBuf shares) throws BadFrameException {
        for (int count = 1; shares.isReadable(); count++) {
            require(count <= MAX_KEY_SHARES);
            shares.skipBytes(Short.BYTES); // group
            shares.skipBytes(shares.readUnsignedShort());
        }
    }

    private static ByteBuf readVector(ByteBuf in) {
        return in.readSlice(in.readUnsignedShort());
    }

    private static void require(boolean condition) throws BadFrameException {
        if (!condition) {
            throw new BadFrameException("the TLS ClientHello is not that of a cluster member");
        }
    }
}
