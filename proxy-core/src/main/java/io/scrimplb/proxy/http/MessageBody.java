package io.scrimplb.proxy.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;

/**
 * Finds the end of a message's body (RFC 9112, 6.3; RFC 9113, 8.1), and converts the body for the receiver: to plain data or to
 * chunks. Used again for the next message; not thread-safe.
 */
public final class MessageBody {
    private enum Kind {
        NONE,
        LENGTH,
        CHUNKED,
        UNTIL_END
    }

    /** Created for the first chunked body. HTTP/2 has none. */
    private @Nullable ChunkedBody chunks;

    private Kind kind = Kind.NONE;
    private long remaining;
    private long minimumSize;
    private boolean asChunks;
    private boolean keepTrailers;
    private @Nullable HeaderEdits edits;
    private boolean ended;
    private byte[] trailers = TrailerFields.NONE;

    /** Bytes of heap for trailers, also for that of an earlier message. */
    public int trailerBytes() {
        ChunkedBody decoder = chunks;
        return trailers.length + (decoder == null ? 0 : decoder.trailerBytes());
    }

    /** Prepares for a message without a body. */
    public void none() {
        edits = null;
        kind = Kind.NONE;
        trailers = TrailerFields.NONE;
    }

    public void length(long bytes) {
        none();
        kind = bytes == 0 ? Kind.NONE : Kind.LENGTH;
        remaining = bytes;
        minimumSize = bytes;
    }

    /** See {@link ChunkedBody#begin}. */
    public void chunked(boolean keepFraming, boolean passTrailers, boolean blanksAllowed) {
        none();
        kind = Kind.CHUNKED;
        ChunkedBody decoder = chunks;
        if (decoder == null) {
            decoder = new ChunkedBody();
            chunks = decoder;
        }
        decoder.begin(keepFraming, passTrailers, blanksAllowed);
    }

    /**
     * Prepares for a body that lasts until its connection or stream ends. Call {@link #end} then.
     *
     * @param inChunks whether to put it into chunks
     * @param passTrailers whether to forward trailer fields
     */
    public void untilEnd(boolean inChunks, boolean passTrailers) {
        none();
        kind = Kind.UNTIL_END;
        asChunks = inChunks;
        keepTrailers = passTrailers;
        ended = false;
        minimumSize = 0;
    }

    /**
     * Prepares for the body of a response, and for returning its content without chunk marks.
     *
     * @param isHead whether it answers a HEAD request
     */
    public void contentOf(ResponseHead head, boolean isHead) {
        HeaderLines lines = head.lines;
        if (head.bodiless(isHead) || head.endsStream) {
            // A gRPC call that fails immediately has its status in a head that ends the stream, and nowhere else.
            none();
        } else if (lines.chunked) {
            chunked(false, true, true);
        } else if (lines.contentLength != HeaderLines.NO_LENGTH) {
            length(lines.contentLength);
        } else {
            untilEnd(false, true);
        }
    }

    /**
     * Keeps the fields that were set or removed in the header out of the trailer. Call it after preparing for the body.
     *
     * @param ofHeader must not change until the body ends; null for none
     */
    public void editTrailers(@Nullable HeaderEdits ofHeader) {
        edits = ofHeader;
        if (kind == Kind.CHUNKED) {
            chunks().editTrailers(ofHeader);
        }
    }

    /** What {@link #editTrailers} leaves of allowed trailer lines. */
    public byte[] edited(byte[] lines) {
        return TrailerFields.without(lines, edits);
    }

    /** Bytes that are still to come, if the body has a length; else 0. */
    public long remaining() {
        return kind == Kind.LENGTH ? remaining : 0;
    }

    /** So many of the {@link #remaining} bytes were forwarded without being read. */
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

    /** Whether the body lasts until its connection or stream ends, which has not happened yet. */
    public boolean awaitsEnd() {
        return kind == Kind.UNTIL_END && !ended;
    }

    /** Whether {@link #end} will return a last chunk. */
    public boolean endsInChunk() {
        return awaitsEnd() && asChunks;
    }

    /**
     * Ends a body that {@link #awaitsEnd}.
     *
     * @param lines allowed trailer lines, each with its CRLF; may be empty
     * @return bytes to forward, which the caller releases; null if there are none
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

    /** Bytes of data that the body has at least: its length if that is known, else what has arrived so far. */
    public long minimumSize() {
        return switch (kind) {
            case NONE -> 0;
            case CHUNKED -> chunks().received();
            case LENGTH, UNTIL_END -> minimumSize;
        };
    }

    /** Trailer lines of a complete body that is forwarded as data; else empty. */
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
        ChunkedBody present = chunks;
        if (present == null) {
            throw new IllegalStateException("the body is not chunked");
        }
        return present;
    }
}
