package io.scrimplb.app.files.php;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** Encodes a request as FastCGI records (FastCGI Specification 1.0, sections 3 and 6.2). */
final class FastCgiRecords {
    static final int HEADER_BYTES = 8;
    static final int VERSION = 1;

    static final int LENGTH_OFFSET = 4;

    private static final int MAX_CONTENT_BYTES = 0xffff;

    /** The most body bytes in one record. The specification recommends a multiple of eight. */
    private static final int MAX_INPUT_BYTES = MAX_CONTENT_BYTES & ~7;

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
        for (Map.Entry<String, String> variable : variables.entrySet()) {
            if (maxSize(variable) > MAX_CONTENT_BYTES) {
                return false;
            }
        }
        return true;
    }

    private static int maxSize(Map.Entry<String, String> variable) {
        return MAX_LENGTHS_BYTES
                + variable.getKey().length()
                + variable.getValue().length();
    }

    /** Encodes everything that precedes the body, in a buffer that does not need to be released. */
    static ByteBuf beginning(Map<String, String> variables) {
        int size = 4 * HEADER_BYTES;
        for (Map.Entry<String, String> variable : variables.entrySet()) {
            size += maxSize(variable);
        }
        ByteBuf records = Unpooled.buffer(size);
        appendHeader(records, BEGIN_REQUEST, RESPONDER.length).writeBytes(RESPONDER);
        int start = appendHeader(records, PARAMS, 0).writerIndex();
        for (Map.Entry<String, String> variable : variables.entrySet()) {
            if (records.writerIndex() - start + maxSize(variable) > MAX_CONTENT_BYTES) {
                start = appendHeader(records, PARAMS, 0).writerIndex();
            }
            appendLength(records, variable.getKey().length());
            appendLength(records, variable.getValue().length());
            records.writeBytes(variable.getKey().getBytes(StandardCharsets.ISO_8859_1));
            records.writeBytes(variable.getValue().getBytes(StandardCharsets.ISO_8859_1));
            records.setShort(start - HEADER_BYTES + LENGTH_OFFSET, records.writerIndex() - start);
        }
        return appendHeader(records, PARAMS, 0);
    }

    /** Encodes a piece of the body without copying it, and takes ownership of it. The piece must not be empty. */
    static ByteBuf input(ByteBuf piece) {
        CompositeByteBuf records = TightAllocator.INSTANCE.compositeDirectBuffer(Integer.MAX_VALUE);
        while (piece.isReadable()) {
            int length = Math.min(MAX_INPUT_BYTES, piece.readableBytes());
            records.addComponents(true, inputHeader(length), piece.readRetainedSlice(length));
        }
        piece.release();
        return records;
    }

    static ByteBuf endOfInput() {
        return inputHeader(0);
    }

    private static ByteBuf inputHeader(int length) {
        return appendHeader(TightAllocator.INSTANCE.directBuffer(HEADER_BYTES), STDIN, length);
    }

    /** Appends the header of a record with request ID 1 and no padding. */
    private static ByteBuf appendHeader(ByteBuf out, int type, int length) {
        return out.writeByte(VERSION)
                .writeByte(type)
                .writeShort(1)
                .writeShort(length)
                .writeShort(0);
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
