package io.scrimplb.proxy.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads a message body and detects where it ends (RFC 9112, 6.3; RFC 9113, 8.1). The body is forwarded either as plain
 * data or with chunked encoding. Instances are reused and are not thread-safe.
 */
public final class MessageBody {
    private enum Kind {
        NONE,
        LENGTH,
        CHUNKED,
        UNTIL_END
    }

    /** Created lazily for the first chunked body. HTTP/2 never needs it. */
    private @Nullable ChunkedBody chunks;

    private Kind kind = Kind.NONE;
    private long remaining;
    private long minimumSize;
    private boolean asChunks;
    private boolean keepTrailers;
    private @Nullable HeaderEdits edits;
    private boolean ended;
    private byte[] trailers = TrailerFields.NONE;

    /** Returns the heap used by trailers, including any retained from a previous message. */
    public int trailerBytes() {
        ChunkedBody decoder = chunks;
        return trailers.length + (decoder == null ? 0 : decoder.trailerBytes());
    }

    /** Prepares for a message without a body. */
    public void expectNone() {
        edits = null;
        kind = Kind.NONE;
        trailers = TrailerFields.NONE;
    }

    public void expectLength(long bytes) {
        expectNone();
        kind = bytes == 0 ? Kind.NONE : Kind.LENGTH;
        remaining = bytes;
        minimumSize = bytes;
    }

    /** See {@link ChunkedBody#begin}. */
    public void expectChunked(boolean keepFraming, boolean passTrailers, boolean blanksAllowed) {
        expectNone();
        kind = Kind.CHUNKED;
        ChunkedBody decoder = chunks;
        if (decoder == null) {
            decoder = new ChunkedBody();
            chunks = decoder;
        }
        decoder.begin(keepFraming, passTrailers, blanksAllowed);
    }

    /**
     * Prepares for a body that lasts until its connection or stream ends. When that happens, call {@link #end}.
     *
     * @param inChunks whether to forward the body with chunked encoding
     * @param passTrailers whether to forward trailer fields
     */
    public void expectUntilEnd(boolean inChunks, boolean passTrailers) {
        expectNone();
        kind = Kind.UNTIL_END;
        asChunks = inChunks;
        keepTrailers = passTrailers;
        ended = false;
        minimumSize = 0;
    }

    /**
     * Prepares to read a response body and return its content without chunk framing.
     *
     * @param isHead whether the response is to a HEAD request
     */
    public void expectContentOf(ResponseHead head, boolean isHead) {
        HeaderLines lines = head.lines;
        if (head.bodiless(isHead) || head.endsStream) {
            // No body follows. For example, a gRPC call that fails immediately sends only a head, which carries the
            // status and ends the stream.
            expectNone();
        } else if (lines.chunked) {
            expectChunked(false, true, true);
        } else if (lines.contentLength != HeaderLines.NO_LENGTH) {
            expectLength(lines.contentLength);
        } else {
            expectUntilEnd(false, true);
        }
    }

    /**
     * Drops any trailer field that has the same name as a replaced or removed header. Otherwise, a sender could use
     * trailers to bypass the header edits. Call this after a setup method such as {@code chunked()}.
     *
     * @param ofHeader the header edits, or null. They must not change until the body ends
     */
    public void editTrailers(@Nullable HeaderEdits ofHeader) {
        edits = ofHeader;
        if (kind == Kind.CHUNKED) {
            chunks().editTrailers(ofHeader);
        }
    }

    /** Returns the trailer lines without the fields removed by {@link #editTrailers}. */
    public byte[] edited(byte[] lines) {
        return TrailerFields.without(lines, edits);
    }

    /** Returns the number of bytes still expected, or 0 if the body has no declared length. */
    public long remaining() {
        return kind == Kind.LENGTH ? remaining : 0;
    }

    /**
     * Counts body bytes that bypassed this object because the kernel forwarded them directly. They are subtracted from
     * {@link #remaining}.
     */
    public void skip(int bytes) {
        remaining -= bytes;
    }

    public boolean done() {
        return switch (kind) {
            case NONE -> true;
            case LENGTH -> remaining == 0;
            case CHUNKED -> chunks().done();
            case UNTIL_END -> ended;
        };
    }

    /**
     * Returns whether this is an unfinished body of unknown length, which ends only when its connection or stream does.
     */
    public boolean awaitsEnd() {
        return kind == Kind.UNTIL_END && !ended;
    }

    /** Whether {@link #end} will return a last chunk. */
    public boolean endsInChunk() {
        return awaitsEnd() && asChunks;
    }

    /**
     * Finishes the body because its connection or stream has ended. Call this only if {@link #awaitsEnd} returns true.
     *
     * @param lines the allowed trailer lines, each with its CRLF; may be empty
     * @return the bytes to forward, or null if there are none. The caller must release them
     */
    public @Nullable ByteBuf end(byte[] lines, ByteBufAllocator allocator) {
        ended = true;
        byte[] passing = keepTrailers ? edited(lines) : TrailerFields.NONE;
        if (asChunks) {
            return ChunkedBody.lastChunk(passing, allocator);
        }
        trailers = passing;
        return null;
    }

    /**
     * Returns a lower bound on the body size: the declared length if there is one, otherwise the bytes received so far.
     */
    public long minimumSize() {
        return switch (kind) {
            case NONE -> 0;
            case CHUNKED -> chunks().received();
            case LENGTH, UNTIL_END -> minimumSize;
        };
    }

    /**
     * Returns the trailers to send after the body. Empty for chunked output, where the last chunk already contains the
     * trailers.
     */
    public byte[] trailers() {
        return kind == Kind.CHUNKED ? chunks().trailers() : trailers;
    }

    /**
     * Reads the bytes that belong to the body.
     *
     * @return bytes to forward, which the caller releases; null if there are none yet
     */
    public @Nullable ByteBuf take(ByteBuf in, ByteBufAllocator allocator) throws MalformedBodyException {
        return switch (kind) {
            case NONE -> null;
            case LENGTH -> {
                int count = (int) Math.min(remaining, in.readableBytes());
                remaining -= count;
                yield count == 0 ? null : in.readRetainedSlice(count);
            }
            case CHUNKED -> chunks().take(in, allocator);
            case UNTIL_END -> {
                int count = in.readableBytes();
                minimumSize += count;
                yield count == 0 ? null : asChunks ? ChunkedBody.chunk(in, allocator) : in.readRetainedSlice(count);
            }
        };
    }

    private ChunkedBody chunks() {
        return Objects.requireNonNull(chunks, "the body is not chunked");
    }
}
