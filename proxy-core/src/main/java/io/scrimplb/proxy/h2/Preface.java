package io.scrimplb.proxy.h2;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBuf;

/** Reads the preface with which a client begins a connection (RFC 9113, 3.4). */
final class Preface {
    /** Must not be modified. */
    static final byte[] BYTES = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII);

    /** The first 18 bytes of the HTTP/2 preface look like an HTTP/1.1 request head. */
    static final int HEAD_BYTES = 18;

    private int count;

    /** @param alreadyRead number of bytes that were read and checked before */
    Preface(int alreadyRead) {
        count = alreadyRead;
    }

    /** Consumes the available bytes of the preface. Returns false if they do not match. */
    boolean read(ByteBuf in) {
        while (count < BYTES.length && in.isReadable()) {
            if (in.readByte() != BYTES[count++]) {
                return false;
            }
        }
        return true;
    }

    /** Whether the whole preface was read. */
    boolean isComplete() {
        return count == BYTES.length;
    }
}
