package io.scrimplb.proxy.http;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.ByteArrayOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes chunked bodies (RFC 9112, 7.1).
 *
 * <p>Input is normally forwarded without copying. Chunk extensions and forbidden trailer fields are dropped. The caller
 * chooses whether to forward the other trailer fields.
 */
public final class ChunkedBody {
    /** Maximum number of hex digits in a chunk size, which allows 60 bits. */
    private static final int MAX_SIZE_DIGITS = 15;

    /** Maximum size of one chunk's extensions. */
    private static final int MAX_EXTENSION_BYTES = 256;

    /**
     * Chunk extensions do not count toward the body size limit, so an attacker could pad a small body with them
     * (CVE-2023-39326). We therefore limit their total size to the size of the data plus 16 KiB.
     */
    private static final int MAX_EXTENSION_EXCESS_BYTES = 16 * 1024;

    /** Upper bound on the framing bytes of a written chunk: the size and two line endings. */
    private static final int OVERHEAD = 14;

    private static final int CRLF = 0x0d0a;

    private static final MalformedBodyException BAD_SIZE = new MalformedBodyException("a chunk size is not valid");
    private static final MalformedBodyException BAD_EXTENSION =
            new MalformedBodyException("a chunk extension is not valid");
    private static final MalformedBodyException BAD_LINE_END =
            new MalformedBodyException("a chunk does not end in CRLF");
    private static final MalformedBodyException BAD_TRAILER_LINE =
            new MalformedBodyException("trailer: a bare CR or LF");
    private static final MalformedBodyException BAD_TRAILER = new MalformedBodyException("the trailer is not valid");

    private enum State {
        SIZE,
        SIZE_BLANK,
        EXTENSION,
        SIZE_LF,
        DATA,
        DATA_CR,
        DATA_LF,
        TRAILER_START,
        TRAILER_LINE,
        TRAILER_LF,
        END_LF,
        DONE
    }

    private State state = State.SIZE;
    private long size;
    private long received;
    private int digits;
    private int extensionBytes;
    private long extensionExcess;
    private boolean framing;
    private boolean blanks;
    private boolean keepTrailers;
    private @Nullable HeaderEdits edits;
    private @Nullable ByteArrayOutputStream trailers;
    private byte[] allowedTrailers = TrailerFields.NONE;

    // The range of input bytes that take() can return without copying. If bytes in the middle must be left out, the
    // pieces are joined in "copy" instead.
    private int runStart;
    private int runEnd;
    private @Nullable ByteBuf copy;

    /**
     * Estimates the heap used by the trailers, in bytes. Their buffer grows by doubling, so it is counted at twice the
     * size of its contents.
     */
    int trailerBytes() {
        ByteArrayOutputStream begun = trailers;
        return allowedTrailers.length + (begun == null ? 0 : 2 * begun.size());
    }

    /**
     * Prepares to read a new body.
     *
     * @param keepFraming true to forward the body as chunks, false to forward only the data
     * @param passTrailers whether to forward permitted trailer fields. With {@code keepFraming} they are part of the
     *     last chunk; otherwise {@link #trailers()} returns them
     * @param blanksAllowed whether to ignore whitespace after a chunk size, which some applications add as padding
     */
    public void begin(boolean keepFraming, boolean passTrailers, boolean blanksAllowed) {
        blanks = blanksAllowed;
        state = State.SIZE;
        size = 0;
        received = 0;
        digits = 0;
        extensionExcess = 0;
        framing = keepFraming;
        keepTrailers = passTrailers;
        edits = null;
        trailers = null;
        allowedTrailers = TrailerFields.NONE;
    }

    /** See {@link MessageBody#editTrailers}. */
    void editTrailers(@Nullable HeaderEdits ofHeader) {
        edits = ofHeader;
    }

    public boolean done() {
        return state == State.DONE;
    }

    /** Returns the number of data bytes read so far, excluding the chunk framing. */
    long received() {
        return received;
    }

    /**
     * Returns the trailer lines that still have to be forwarded, with forbidden fields removed. Call this after the
     * body is complete.
     */
    public byte[] trailers() {
        return allowedTrailers;
    }

    /**
     * Reads the bytes that belong to the body.
     *
     * @return bytes to forward, which the caller releases; null if there are none yet
     */
    @Nullable
    public ByteBuf take(ByteBuf in, ByteBufAllocator allocator) throws MalformedBodyException {
        runStart = -1;
        runEnd = -1;
        copy = null;
        try {
            while (state != State.DONE && in.isReadable()) {
                step(in, allocator);
            }
        } catch (MalformedBodyException e) {
            ByteBuf created = copy;
            if (created != null) {
                created.release();
                copy = null;
            }
            throw e;
        }
        ByteBuf created = copy;
        copy = null;
        if (created != null) {
            return created;
        }
        return runStart < 0 ? null : in.retainedSlice(runStart, runEnd - runStart);
    }

    private void step(ByteBuf in, ByteBufAllocator allocator) throws MalformedBodyException {
        if (state == State.DATA) {
            int count = (int) Math.min(size, in.readableBytes());
            emit(in, in.readerIndex(), count, allocator);
            in.skipBytes(count);
            size -= count;
            received += count;
            if (size == 0) {
                state = State.DATA_CR;
            }
            return;
        }
        int at = in.readerIndex();
        byte b = in.readByte();
        switch (state) {
            case SIZE -> {
                if (parseSizeByte(b)) {
                    emitFraming(in, at, allocator);
                }
            }
            case EXTENSION -> {
                if (b == '\r') {
                    endExtension();
                    emitFraming(in, at, allocator);
                } else if (!Ascii.isValue(b) || ++extensionBytes > MAX_EXTENSION_BYTES) {
                    throw BAD_EXTENSION;
                }
            }
            case SIZE_BLANK -> {
                if (b == '\r') {
                    endExtension();
                    emitFraming(in, at, allocator);
                } else if (b == ';') {
                    state = State.EXTENSION;
                } else if (!Ascii.isBlank(b) || ++extensionBytes > MAX_EXTENSION_BYTES) {
                    throw BAD_SIZE;
                }
            }
            case SIZE_LF -> {
                expect(b, '\n');
                emitFraming(in, at, allocator);
                state = size == 0 ? State.TRAILER_START : State.DATA;
            }
            case DATA_CR -> {
                expect(b, '\r');
                emitFraming(in, at, allocator);
                state = State.DATA_LF;
            }
            case DATA_LF -> {
                expect(b, '\n');
                emitFraming(in, at, allocator);
                digits = 0;
                state = State.SIZE;
            }
            case TRAILER_START -> {
                if (b == '\r') {
                    endTrailers(in, allocator);
                    emitFraming(in, at, allocator);
                    state = State.END_LF;
                } else {
                    parseTrailerByte(b);
                    state = State.TRAILER_LINE;
                }
            }
            case TRAILER_LINE -> {
                parseTrailerByte(b);
                if (b == '\r') {
                    state = State.TRAILER_LF;
                }
            }
            case TRAILER_LF -> {
                if (b != '\n') {
                    throw BAD_TRAILER_LINE;
                }
                parseTrailerByte(b);
                state = State.TRAILER_START;
            }
            case END_LF -> {
                expect(b, '\n');
                emitFraming(in, at, allocator);
                state = State.DONE;
            }
            default -> throw new IllegalStateException(state.name());
        }
    }

    /** Parses one byte of a chunk size line, and returns whether the byte should be forwarded. */
    private boolean parseSizeByte(byte b) throws MalformedBodyException {
        int digit = Ascii.hex(b);
        if (digit >= 0) {
            if (digits == 0) {
                size = 0;
            }
            if (++digits > MAX_SIZE_DIGITS) {
                throw BAD_SIZE;
            }
            size = size << 4 | digit;
            return true;
        }
        if (digits == 0) {
            throw BAD_SIZE;
        }
        if (b == '\r') {
            state = State.SIZE_LF;
            return true;
        }
        if (b != ';' && !(blanks && Ascii.isBlank(b))) {
            throw BAD_SIZE;
        }
        extensionBytes = 0;
        state = b == ';' ? State.EXTENSION : State.SIZE_BLANK;
        return false;
    }

    private void endExtension() throws MalformedBodyException {
        extensionExcess = Math.max(0, extensionExcess + extensionBytes - size);
        if (extensionExcess > MAX_EXTENSION_EXCESS_BYTES) {
            throw BAD_EXTENSION;
        }
        state = State.SIZE_LF;
    }

    private static void expect(byte b, char wanted) throws MalformedBodyException {
        if (b != wanted) {
            throw BAD_LINE_END;
        }
    }

    private void parseTrailerByte(byte b) throws MalformedBodyException {
        ByteArrayOutputStream section = trailers;
        if (section == null) {
            section = new ByteArrayOutputStream();
            trailers = section;
        }
        if (b == '\n' && state != State.TRAILER_LF) {
            // Reject a bare LF immediately, to avoid waiting forever for a final CRLF.
            throw BAD_TRAILER_LINE;
        }
        if (section.size() == TrailerFields.MAX_BYTES) {
            throw BAD_TRAILER;
        }
        section.write(b);
    }

    private void endTrailers(ByteBuf in, ByteBufAllocator allocator) throws MalformedBodyException {
        ByteArrayOutputStream section = trailers;
        if (section == null) {
            return;
        }
        section.write('\r');
        section.write('\n');
        byte[] allowed = TrailerFields.without(TrailerFields.allowed(section.toByteArray()), edits);
        if (keepTrailers && framing && allowed.length > 0) {
            copyOut(in, allocator).writeBytes(allowed);
        } else if (keepTrailers) {
            allowedTrailers = allowed;
        }
    }

    private void emitFraming(ByteBuf in, int at, ByteBufAllocator allocator) {
        if (framing) {
            emit(in, at, 1, allocator);
        }
    }

    private void emit(ByteBuf in, int from, int count, ByteBufAllocator allocator) {
        if (copy == null && (runStart < 0 || from == runEnd)) {
            runStart = runStart < 0 ? from : runStart;
            runEnd = from + count;
            return;
        }
        copyOut(in, allocator).writeBytes(in, from, count);
    }

    /**
     * Copies the output so far into a separate buffer, and returns that buffer. This is needed when the output can no
     * longer be one slice of the input, for example after dropping a chunk extension.
     */
    private ByteBuf copyOut(ByteBuf in, ByteBufAllocator allocator) {
        ByteBuf created = copy;
        if (created == null) {
            created = allocator.directBuffer(in.readableBytes() + Math.max(0, runEnd - runStart) + 16);
            copy = created;
            if (runStart >= 0) {
                created.writeBytes(in, runStart, runEnd - runStart);
            }
        }
        return created;
    }

    /** Consumes all readable bytes of {@code data}, which must not be empty, and returns them as a chunk. */
    public static ByteBuf chunk(ByteBuf data, ByteBufAllocator allocator) {
        int count = data.readableBytes();
        ByteBuf chunk = allocator.directBuffer(count + OVERHEAD);
        chunk.writeCharSequence(Integer.toHexString(count), US_ASCII);
        return chunk.writeShort(CRLF).writeBytes(data, count).writeShort(CRLF);
    }

    /**
     * Writes the last chunk.
     *
     * @param trailers trailer lines, each with its CRLF; may be empty
     */
    public static ByteBuf lastChunk(byte[] trailers, ByteBufAllocator allocator) {
        ByteBuf chunk = allocator.directBuffer(trailers.length + OVERHEAD);
        return chunk.writeByte('0').writeShort(CRLF).writeBytes(trailers).writeShort(CRLF);
    }
}
