package io.scrimplb.app.monitoring.requests;

import io.scrimplb.app.monitoring.requests.SampledRequest.Kind;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Reads the requests of one block, in the order in which they were added. A block is the unit in which requests are
 * stored, and needs no other block to be read. Not thread-safe.
 *
 * <pre>
 * header   format (1 byte), id (8), base time (8)
 * text     1, length (1), UTF-8
 * request  2 + kind, end time minus base time (4), total milliseconds (4), response seconds (4, float), weight (4),
 *          and for each {@link Field} the position of its text's length, or 0 (2)
 * </pre>
 *
 * <p>Texts and requests follow the header in any order. A text is stored before its first use. The block ends
 * at a zero or at an incomplete entry, so a crash loses only the entry that was being written. No request in the earlier
 * blocks of a file has ended after the base time.
 *
 * <p>Format 1 differs only in that its requests have no position for {@link Field#CACHE}.
 */
final class Block {
    /** Maximum size, which lets a position fit in two bytes. A block holds about 700 requests. */
    static final int BYTES = 1 << 16;

    static final byte FORMAT = 2;
    private static final byte FORMAT_WITHOUT_CACHE = 1;
    static final byte TEXT = 1;
    static final byte FIRST_KIND = 2;

    private static final int ID = 1;
    private static final int BASE = ID + Long.BYTES;
    private static final int HEADER_BYTES = BASE + Long.BYTES;

    private static final int END = 1;
    private static final int TOTAL = END + Integer.BYTES;
    private static final int RESPONSE = TOTAL + Integer.BYTES;
    private static final int WEIGHT = RESPONSE + Float.BYTES;
    private static final int TEXTS = WEIGHT + Integer.BYTES;
    static final int REQUEST_BYTES = requestBytes(Field.ALL.size());

    static final int MAX_REQUESTS = BYTES / requestBytes(Field.CACHE.ordinal());

    private final byte[] bytes;
    private final int length;
    private final long baseMillis;

    /** The number of fields that a request has in the format of this block. */
    private final int fields;

    /** The position of the current request. */
    private int request;

    /** The position after the previous request. */
    private int previousEnd;

    private Kind kind = Kind.ALL.get(0);

    private int next = HEADER_BYTES;

    private Block(byte[] bytes, int length) {
        this.bytes = bytes;

        this.length = length;
        this.baseMillis = ByteBuffer.wrap(bytes).getLong(BASE);
        this.fields = bytes[0] == FORMAT_WITHOUT_CACHE ? Field.CACHE.ordinal() : Field.ALL.size();
    }

    private static int requestBytes(int fields) {
        return TEXTS + fields * Character.BYTES;
    }

    /**
     * Returns a reader that stands before the first request, or empty if the bytes are no block of a known format.
     *
     * @param bytes an array of {@link #BYTES}
     */
    static Optional<Block> of(byte[] bytes, int length) {
        return length >= HEADER_BYTES && (bytes[0] == FORMAT || bytes[0] == FORMAT_WITHOUT_CACHE)
                ? Optional.of(new Block(bytes, length))
                : Optional.empty();
    }

    long id() {
        return ByteBuffer.wrap(bytes).getLong(ID);
    }

    long baseMillis() {
        return baseMillis;
    }

    /** Moves to the next request, and returns whether there is one. */
    boolean next() {
        previousEnd = next;
        while (next + 1 < length && bytes[next] == TEXT) {
            next += 2 + length(next + 1);
        }
        if (next + requestBytes(fields) > length
                || bytes[next] < FIRST_KIND
                || bytes[next] >= FIRST_KIND + Kind.ALL.size()) {
            return false;
        }
        request = next;
        kind = Kind.ALL.get(bytes[request] - FIRST_KIND);
        next += requestBytes(fields);
        // A power failure can leave a request whose second half is zeros.
        return weight() > 0 && position(Field.STATUS) > 0;
    }

    /** Returns where the current request is. */
    int mark() {
        return request;
    }

    /** Returns the block's array, which is not a copy. */
    byte[] bytes() {
        return bytes;
    }

    /** Returns a number for the current request, which is greater than those of the requests that its process stored before. */
    long serial() {
        return id() * BYTES + request;
    }

    /** Returns the size of the current request, including the texts that it was the first to use. */
    int size() {
        return next - previousEnd;
    }

    Kind kind() {
        return kind;
    }

    long endMillis() {
        return baseMillis + intAt(request + END);
    }

    float responseSeconds() {
        return Float.intBitsToFloat(intAt(request + RESPONSE));
    }

    boolean isHttp() {
        return position(Field.SCHEME) > 0;
    }

    int weight() {
        return intAt(request + WEIGHT);
    }

    /**
     * Returns where a text of the current request is stored, or 0 if it is empty. Equal texts have equal positions,
     * except request IDs.
     */
    int position(Field field) {
        return position(request, field);
    }

    /** Like {@link #position(Field)}, for the request at an earlier {@link #mark}. */
    int position(int mark, Field field) {
        if (field.ordinal() >= fields) {
            return 0;
        }
        int at = mark + TEXTS + field.ordinal() * Character.BYTES;
        return (bytes[at] & 0xff) << 8 | (bytes[at + 1] & 0xff);
    }

    /** Queries are rare, so this mostly runs before it is fully compiled, when a {@code ByteBuffer} is much slower. */
    private int intAt(int at) {
        return bytes[at] << 24 | (bytes[at + 1] & 0xff) << 16 | (bytes[at + 2] & 0xff) << 8 | (bytes[at + 3] & 0xff);
    }

    /** Returns the length of the text at a position, whose bytes follow it. */
    int length(int position) {
        return position == 0 ? 0 : Math.min(Byte.toUnsignedInt(bytes[position]), BYTES - 1 - position);
    }

    String text(Field field) {
        int position = position(field);
        return new String(bytes, position + 1, length(position), StandardCharsets.UTF_8);
    }

    boolean hasText(Field field, byte[] text) {
        int position = position(field);
        return Arrays.equals(bytes, position + 1, position + 1 + length(position), text, 0, text.length);
    }

    /** Copies a text of the current request as UTF-8, and returns the position in {@code to} after it. */
    int copyText(Field field, byte[] to, int at) {
        int position = position(field);
        System.arraycopy(bytes, position + 1, to, at, length(position));
        return at + length(position);
    }

    SampledRequest request() {
        List<String> texts = Field.ALL.stream().map(this::text).toList();
        return new SampledRequest(endMillis(), intAt(request + TOTAL), responseSeconds(), kind(), weight(), texts);
    }
}
