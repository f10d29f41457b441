package io.scrimplb.proxy.h2;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeaderField;
import java.util.Arrays;

/**
 * Encodes field sections with HPACK (RFC 7541), without a dynamic table. Names come from the static table where
 * possible, and values are literals. The output is about 50% larger than with a dynamic table, but needs no per-field
 * lookup or allocation. It also avoids leaking secrets through the response size (CRIME). Instances are reused and are
 * not thread-safe.
 */
final class HpackWriter implements ResponseFields.Sink {
    /**
     * The HPACK instruction that sets the size of the dynamic table to 0 (RFC 7541, 6.3). It is sent at the start of a
     * connection's first header block.
     */
    static final byte NO_DYNAMIC_TABLE = 0x20;

    private static final int INDEXED = 0x80;
    private static final int FOUR_BITS = 0x0f;
    private static final int SEVEN_BITS = 0x7f;
    private static final int STATUS_NAME = 8;

    /**
     * A buffer that has grown beyond this size is shrunk before reuse, so that one large header does not tie up memory
     * permanently.
     */
    private static final int KEPT_BYTES = 8 * 1024;

    private byte[] bytes = new byte[1024];
    private int length;

    void begin() {
        length = 0;
        if (bytes.length > KEPT_BYTES) {
            bytes = new byte[KEPT_BYTES];
        }
    }

    byte[] bytes() {
        return bytes;
    }

    int length() {
        return length;
    }

    byte[] toBytes() {
        return Arrays.copyOf(bytes, length);
    }

    @Override
    public void writeContentLength(long size) {
        writeField(StaticNames.CONTENT_LENGTH, size);
    }

    @Override
    public void writeStatus(int code) {
        int index = switch (code) {
            case 200 -> 8;
            case 204 -> 9;
            case 206 -> 10;
            case 304 -> 11;
            case 400 -> 12;
            case 404 -> 13;
            case 500 -> 14;
            default -> 0;
        };
        reserve(5);
        if (index > 0) {
            bytes[length++] = (byte) (INDEXED | index);
            return;
        }
        bytes[length++] = STATUS_NAME;
        bytes[length++] = 3;
        bytes[length++] = (byte) ('0' + code / 100);
        bytes[length++] = (byte) ('0' + code / 10 % 10);
        bytes[length++] = (byte) ('0' + code % 10);
    }

    @Override
    public void writeField(byte[] from, int nameStart, int nameEnd, int valueStart, int valueEnd) {
        // Reserve room for the name, the value and their prefixes. Each encoded length takes at most five bytes.
        reserve(nameEnd - nameStart + valueEnd - valueStart + 12);
        int index = StaticNames.index(from, nameStart, nameEnd);
        writeInteger(FOUR_BITS, index);
        if (index == 0) {
            writeInteger(SEVEN_BITS, nameEnd - nameStart);
            for (int i = nameStart; i < nameEnd; i++) {
                bytes[length++] = Ascii.lower(from[i]);
            }
        }
        writeInteger(SEVEN_BITS, valueEnd - valueStart);
        System.arraycopy(from, valueStart, bytes, length, valueEnd - valueStart);
        length += valueEnd - valueStart;
    }

    /**
     * Encodes one HTTP/1.1 header line, which must end with CRLF.
     *
     * @param at the offset of the line in {@code b}
     * @param colon the offset of the colon after the header name
     * @return the offset of the next line
     */
    int writeLine(byte[] b, int at, int colon) {
        return writeLine(b, at, colon, this);
    }

    /** Parses one header line and passes its name and value to {@code out}. Returns the offset of the next line. */
    static int writeLine(byte[] b, int at, int colon, ResponseFields.Sink out) {
        int lineEnd = until(b, colon, '\r');
        int from = valueStart(b, colon);
        out.writeField(b, at, colon, from, valueEnd(b, from, lineEnd));
        return lineEnd + 2;
    }

    /**
     * Encodes a field that takes its name from the static table and its value from an HTTP/1.1 header line. For
     * example, this turns a Host line into {@code :authority}.
     */
    void writeLine(int staticName, byte[] b, int colon) {
        int from = valueStart(b, colon);
        writeField(staticName, b, from, valueEnd(b, from, until(b, colon, '\r')));
    }

    private static int valueStart(byte[] b, int colon) {
        int at = colon + 1;
        while (Ascii.isBlank(b[at])) {
            at++;
        }
        return at;
    }

    private static int valueEnd(byte[] b, int from, int lineEnd) {
        int at = lineEnd;
        while (at > from && Ascii.isBlank(b[at - 1])) {
            at--;
        }
        return at;
    }

    /** Index of the next {@code c}, which must exist. */
    static int until(byte[] b, int from, char c) {
        int at = from;
        while (b[at] != c) {
            at++;
        }
        return at;
    }

    /** Writes a field whose name and value are in the static table. */
    void writeIndexed(int staticField) {
        reserve(1);
        bytes[length++] = (byte) (INDEXED | staticField);
    }

    /** Writes a field whose name is in the static table. */
    void writeField(int staticName, byte[] from, int valueStart, int valueEnd) {
        int size = valueEnd - valueStart;
        reserve(size + 12);
        writeInteger(FOUR_BITS, staticName);
        writeInteger(SEVEN_BITS, size);
        System.arraycopy(from, valueStart, bytes, length, size);
        length += size;
    }

    /** Writes a field with a non-negative numeric value. */
    void writeField(int staticName, long value) {
        byte[] digits = Long.toString(value).getBytes(US_ASCII);
        writeField(staticName, digits, 0, digits.length);
    }

    /**
     * Writes an HPACK integer (RFC 7541, 5.1). In the first byte, the bits outside {@code mask} are flags. All flags
     * are written as 0, which turns off indexing and Huffman coding.
     */
    private void writeInteger(int mask, int value) {
        if (value < mask) {
            bytes[length++] = (byte) value;
            return;
        }
        bytes[length++] = (byte) mask;
        int rest = value - mask;
        while (rest > SEVEN_BITS) {
            bytes[length++] = (byte) (INDEXED | rest & SEVEN_BITS);
            rest >>>= 7;
        }
        bytes[length++] = (byte) rest;
    }

    private void reserve(int count) {
        if (bytes.length - length < count) {
            bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, length + count));
        }
    }

    /**
     * Looks up header names in HPACK's static table (RFC 7541, appendix A). A name is hashed by its length, its first
     * letter and its last letter.
     */
    static final class StaticNames {
        static final int CONTENT_LENGTH = 28;

        private static final int FIRST = 15;
        private static final String[] NAMES = {
            "accept-charset",
            "accept-encoding",
            "accept-language",
            "accept-ranges",
            "accept",
            "access-control-allow-origin",
            "age",
            "allow",
            "authorization",
            "cache-control",
            "content-disposition",
            "content-encoding",
            "content-language",
            "content-length",
            "content-location",
            "content-range",
            "content-type",
            "cookie",
            "date",
            "etag",
            "expect",
            "expires",
            "from",
            "host",
            "if-match",
            "if-modified-since",
            "if-none-match",
            "if-range",
            "if-unmodified-since",
            "last-modified",
            "link",
            "location",
            "max-forwards",
            "proxy-authenticate",
            "proxy-authorization",
            "range",
            "referer",
            "refresh",
            "retry-after",
            "server",
            "set-cookie",
            "strict-transport-security",
            "transfer-encoding",
            "user-agent",
            "vary",
            "via",
            "www-authenticate"
        };

        private static final int SLOTS = 512;
        private static final byte[] TABLE = table();

        private StaticNames() {}

        /** Returns the static table index of a name, ignoring case, or 0 if it is not in the table. */
        static int index(byte[] b, int start, int end) {
            int size = end - start;
            if (size == 0) {
                return 0;
            }
            int slot = slot(size, b[start], b[end - 1]);
            while (TABLE[slot] != 0) {
                String name = NAMES[TABLE[slot] - FIRST];
                if (name.length() == size && HeaderField.is(b, start, name)) {
                    return TABLE[slot];
                }
                slot = (slot + 1) % SLOTS;
            }
            return 0;
        }

        private static int slot(int size, int first, int last) {
            return (size * 31 + (first & 0x1f) * 7 + (last & 0x1f) * 3) % SLOTS;
        }

        private static byte[] table() {
            byte[] table = new byte[SLOTS];
            for (int i = 0; i < NAMES.length; i++) {
                String name = NAMES[i];
                int slot = slot(name.length(), name.charAt(0), name.charAt(name.length() - 1));
                while (table[slot] != 0) {
                    slot = (slot + 1) % SLOTS;
                }
                table[slot] = (byte) (FIRST + i);
            }
            return table;
        }
    }
}
