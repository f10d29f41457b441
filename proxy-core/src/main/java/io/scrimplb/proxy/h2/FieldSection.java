package io.scrimplb.proxy.h2;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import io.scrimplb.proxy.http.MalformedBodyException;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.http.TrailerFields;
import io.scrimplb.proxy.spec.LimitSpec;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores one decoded field section (RFC 9113, 4.3) in a byte array, which the HPACK decoder fills. Fields beyond the
 * limits are dropped, but are still decoded to keep the HPACK table in sync. Each event loop has one instance, whose
 * contents are valid until the next section is decoded.
 */
public final class FieldSection extends OpaqueHeaders {
    /** The overhead of one header line in HTTP/1.1: colon, space, CR and LF. */
    static final int LINE_BYTES = 4;

    /** Minimum size charged for a {@code cookie} field, so that thousands of empty cookies still reach the limit. */
    private static final int MIN_FIELD_BYTES = 32;

    /**
     * A buffer that has grown beyond this size is shrunk before reuse, so that one large header does not tie up memory
     * permanently.
     */
    private static final int KEPT_BYTES = 8 * 1024;

    private static final int KEPT_FIELDS = 64;

    private static final byte[] STATUS = ":status".getBytes(US_ASCII);
    private static final byte[] COLON = ": ".getBytes(US_ASCII);
    private static final byte[] CRLF = "\r\n".getBytes(US_ASCII);

    byte[] bytes = new byte[1024];
    int length;
    int count;
    int[] nameStart = new int[32];
    int[] valueStart = new int[32];
    int[] valueEnd = new int[32];

    private int maxBytes;
    private int maxFields;
    private int lines;
    private int weight;
    private boolean overflown;

    /**
     * Clears this object and sets the limits for the next header section.
     *
     * @param bytesLimit the maximum size of the fields, measured as HTTP/1.1 header lines
     * @param fieldsLimit the maximum number of fields. Pseudo-headers are not counted. Neither are {@code cookie}
     *     fields, because a client may split one cookie header into many (RFC 9113, 8.2.3)
     */
    public void begin(int bytesLimit, int fieldsLimit) {
        length = 0;
        count = 0;
        lines = 0;
        weight = 0;
        overflown = false;
        maxBytes = bytesLimit;
        maxFields = fieldsLimit;
        if (bytes.length > KEPT_BYTES) {
            bytes = new byte[KEPT_BYTES];
        }
        if (nameStart.length > KEPT_FIELDS) {
            resize(KEPT_FIELDS);
        }
    }

    /** Returns the index of the first field with the given lower-case name, or -1 if there is none. */
    int indexOf(byte[] name) {
        for (int i = 0; i < count; i++) {
            if (Arrays.equals(bytes, nameStart[i], valueStart[i], name, 0, name.length)) {
                return i;
            }
        }
        return -1;
    }

    /** Returns the value of the first field with the given lower-case name, or an empty string if there is none. */
    String firstValue(String name) {
        int field = indexOf(name.getBytes(US_ASCII));
        return field < 0 ? "" : new String(bytes, valueStart[field], valueEnd[field] - valueStart[field], ISO_8859_1);
    }

    /** Whether fields were dropped because a limit was reached. */
    public boolean overflown() {
        return overflown;
    }

    @Override
    public int size() {
        return count;
    }

    @Override
    public boolean isEmpty() {
        return count == 0;
    }

    /**
     * Returns a dummy 1xx status for an interim response, and null otherwise. Netty's codec only needs to know whether
     * another response head will follow.
     */
    @Override
    @SuppressWarnings("NullAway")
    public @Nullable CharSequence status() {
        boolean interim = count > 0
                && valueEnd[0] - valueStart[0] == INTERIM.length()
                && bytes[valueStart[0]] == '1'
                && Arrays.equals(bytes, nameStart[0], valueStart[0], STATUS, 0, STATUS.length);
        return interim ? INTERIM : null;
    }

    @Override
    public Http2Headers add(CharSequence name, CharSequence value) {
        int size = name.length() + value.length();
        if (overflown || !fits(name, size)) {
            overflown = true;
            return this;
        }
        if (length + size > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, length + size));
        }
        if (count == nameStart.length) {
            resize(count * 2);
        }
        nameStart[count] = length;
        put(name);
        valueStart[count] = length;
        put(value);
        valueEnd[count] = length;
        count++;
        return this;
    }

    private boolean fits(CharSequence name, int size) {
        boolean pseudo = name.length() > 0 && name.charAt(0) == ':';
        boolean crumb = name.length() == 6 && AsciiString.contentEquals(name, "cookie");
        if (!pseudo && !crumb) {
            lines++;
        }
        weight += crumb ? Math.max(size, MIN_FIELD_BYTES) : size + LINE_BYTES;
        return weight <= maxBytes && lines <= maxFields;
    }

    private void put(CharSequence text) {
        int size = text.length();
        if (text instanceof AsciiString ascii) {
            System.arraycopy(ascii.array(), ascii.arrayOffset(), bytes, length, size);
        } else {
            for (int i = 0; i < size; i++) {
                bytes[length + i] = (byte) text.charAt(i);
            }
        }
        length += size;
    }

    private void resize(int size) {
        nameStart = Arrays.copyOf(nameStart, size);
        valueStart = Arrays.copyOf(valueStart, size);
        valueEnd = Arrays.copyOf(valueEnd, size);
    }

    /**
     * Formats these fields as HTTP/1.1 trailers. Fields that are forbidden in trailers are dropped (RFC 9113, 8.1).
     *
     * @return zero or more lines, each ending with CRLF
     */
    public byte[] trailerLines() throws MalformedBodyException {
        return TrailerFields.allowed(trailerSection(TrailerFields.MAX_BYTES));
    }

    /**
     * Formats these fields as the trailers of a gRPC response. They have the same limits as a response head, because a
     * server sends the same status and metadata in the head if the call fails before its first message.
     */
    byte[] grpcResponseTrailerLines() throws MalformedBodyException {
        return TrailerFields.allowedInGrpcResponse(trailerSection(maxBytes));
    }

    private byte[] trailerSection(int bytesLimit) throws MalformedBodyException {
        if (overflown || length > bytesLimit) {
            throw new MalformedBodyException("the trailer is too large");
        }
        ByteArrayOutputStream out = new ByteArrayOutputStream(length + LINE_BYTES * (count + 1));
        for (int i = 0; i < count; i++) {
            // This check also rejects pseudo-headers in trailers, because a regular field name cannot contain a colon.
            String fault = FieldRules.regular(this, i);
            if (fault != null) {
                throw new MalformedBodyException("trailer: " + fault);
            }
            out.write(bytes, nameStart[i], valueStart[i] - nameStart[i]);
            out.writeBytes(COLON);
            out.write(bytes, valueStart[i], valueEnd[i] - valueStart[i]);
            out.writeBytes(CRLF);
        }
        out.writeBytes(CRLF);
        return out.toByteArray();
    }

    /** Netty's HPACK decoder (RFC 7541), which writes into the {@link FieldSection} of the event loop. One per connection. */
    static final class Decoder extends DefaultHttp2HeadersDecoder {
        /**
         * Disables Netty's header size limit, because Netty would close the connection on oversized headers. {@code
         * FieldSection} checks the size instead, so the client gets an error response.
         */
        private static final long UNLIMITED = 0xffff_ffffL;

        /**
         * Oversized headers normally get a 431, but a compressed block over twice the limit closes the connection. This
         * bounds the memory used by a CONTINUATION flood (CVE-2024-27316).
         */
        private static final long BLOCK_FACTOR = 2;

        /** The heap used by an entry of the HPACK table, apart from its name and value. */
        private static final int ENTRY_BYTES = 144;

        /** The heap used by a table of 4 KiB that is full of empty entries (RFC 7541, 4.1). */
        private static final int FULL_TABLE_BYTES = 128 * ENTRY_BYTES;

        private final FieldSection section;
        private final Supplier<LimitSpec> limits;
        private final boolean ofResponses;
        private int tableBytes;

        /** @param ofResponses true when decoding an endpoint's responses, which may have more fields than requests */
        Decoder(FieldSection section, Supplier<LimitSpec> limits, boolean ofResponses) {
            super(false, false, UNLIMITED);
            this.section = section;
            this.limits = limits;
            this.ofResponses = ofResponses;
        }

        /**
         * Does nothing, so that Netty's own header size limit stays disabled. {@code FieldSection} enforces the limit
         * instead.
         */
        @Override
        public void maxHeaderListSize(long max, long goAwayMax) {}

        @Override
        public long maxHeaderListSizeGoAway() {
            return limits.get().headerBytes() * BLOCK_FACTOR;
        }

        /** Returns an upper bound for the heap used by the HPACK table: the peer may have stored every field in it. */
        int tableBytes() {
            return tableBytes;
        }

        @Override
        public Http2Headers decodeHeaders(int streamId, ByteBuf block) throws Http2Exception {
            try {
                return super.decodeHeaders(streamId, block);
            } finally {
                int added = section.overflown ? FULL_TABLE_BYTES : section.count * ENTRY_BYTES + section.length;
                tableBytes = Math.min(FULL_TABLE_BYTES, tableBytes + added);
            }
        }

        @Override
        protected Http2Headers newHeaders() {
            LimitSpec now = limits.get();
            section.begin(now.headerBytes(), ofResponses ? ResponseHead.MAX_LINES : now.headerCount());
            return section;
        }
    }
}
