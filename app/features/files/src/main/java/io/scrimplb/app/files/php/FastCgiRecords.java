package io.scrimplb.app.files.php;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** Encodes a request as FastCGI records (FastCGI Specification 1.0, sections 3 and 6.2). */
final class FastCgiRecords {
    static final int HEADER_BYTES = 8;
    static final int VERSION = 1;

    private static final int MAX_CONTENT_BYTES = 0xffff;

    private static final int BEGIN_REQUEST = 1;
    private static final int PARAMS = 4;
    private static final int STDIN = 5;

    /** Selects the Responder role and sets no flags, so that the server closes the connection after the request. */
    private static final byte[] RESPONDER = {0, 1, 0, 0, 0, 0, 0, 0};

    /** Maximum size of the two length fields of a name-value pair. */
    private static final int MAX_LENGTHS_BYTES = 8;

    private FastCgiRecords() {}

    /** Returns whether each variable fits in a single record. php-fpm cannot read a variable that spans records. */
    static boolean fits(Map<String, String> variables) {
        return variables.entrySet().stream().allMatch(variable -> maxSize(variable) <= MAX_CONTENT_BYTES);
    }

    private static int maxSize(Map.Entry<String, String> variable) {
        return MAX_LENGTHS_BYTES
                + variable.getKey().length()
                + variable.getValue().length();
    }

    /** Encodes everything that precedes the body, in a buffer that does not need to be released. */
    static ByteBuf beginning(Map<String, String> variables) {
        ByteBuf records = Unpooled.buffer();
        append(records, BEGIN_REQUEST, Unpooled.wrappedBuffer(RESPONDER));
        ByteBuf pairs = Unpooled.buffer();
        for (Map.Entry<String, String> variable : variables.entrySet()) {
            if (pairs.readableBytes() + maxSize(variable) > MAX_CONTENT_BYTES) {
                append(records, PARAMS, pairs);
                pairs.clear();
            }
            appendLength(pairs, variable.getKey().length());
            appendLength(pairs, variable.getValue().length());
            pairs.writeCharSequence(variable.getKey(), StandardCharsets.ISO_8859_1);
            pairs.writeCharSequence(variable.getValue(), StandardCharsets.ISO_8859_1);
        }
        append(records, PARAMS, pairs);
        append(records, PARAMS, Unpooled.EMPTY_BUFFER);
        return records;
    }

    /** Encodes a piece of the body. An empty piece ends the request. */
    static ByteBuf input(ByteBuffer piece) {
        ByteBuf record = TightAllocator.INSTANCE.directBuffer(HEADER_BYTES + piece.remaining());
        append(record, STDIN, Unpooled.wrappedBuffer(piece));
        return record;
    }

    /** Appends a record with request ID 1 and no padding. */
    private static void append(ByteBuf out, int type, ByteBuf content) {
        out.writeByte(VERSION).writeByte(type).writeShort(1);
        out.writeShort(content.readableBytes()).writeShort(0).writeBytes(content);
    }

    /** Appends a length as one byte up to 127, or otherwise as four bytes with the highest bit set. */
    private static void appendLength(ByteBuf out, int length) {
        if (length <= Byte.MAX_VALUE) {
            out.writeByte(length);
        } else {
            out.writeInt(length | Integer.MIN_VALUE);
        }
    }
}
