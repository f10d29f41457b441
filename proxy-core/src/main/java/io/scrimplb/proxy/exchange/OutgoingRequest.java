package io.scrimplb.proxy.exchange;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.scrimplb.proxy.http.BodyStart;
import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.MalformedBodyException;
import io.scrimplb.proxy.http.MessageBody;
import io.scrimplb.proxy.http.RequestHead;
import org.jspecify.annotations.Nullable;

/**
 * The request as it is sent to an endpoint. The head and the start of the body are buffered until the response begins,
 * so that the request can be retried on another endpoint. Instances are reused.
 */
public final class OutgoingRequest {
    /**
     * Request bodies up to this size are buffered, so that they can be resent if an endpoint refuses the request (RFC
     * 9113, 8.7). Most bodies fit.
     */
    private static final int KEPT_BYTES = 16 * 1024;

    /** Once this much of an unwanted body has been discarded, the proxy stops reading it until the response ends. */
    private static final int MAX_DISCARDED_BYTES = 32 << 20;

    private final MessageBody body = new MessageBody();

    /** The request head followed by the buffered part of the body. */
    private final HeadBuffer first = new HeadBuffer();

    private BodyStart bodyStart = BodyStart.HARMLESS;
    private long contentLength;
    private int headLength;
    private boolean idempotent;
    private boolean unframed;
    private boolean moreSent;
    private boolean kept;
    private boolean keepsBody;
    private long endNanos;
    private long maxBytes;
    private boolean discarding;
    private long discardedBytes;

    /**
     * Prepares to read the body declared by a request head.
     *
     * @param framed true to chunk-encode a body of unknown length here; false to forward the raw data and leave any
     *     chunking to the connection
     */
    public void begin(RequestHead head, boolean framed) {
        moreSent = false;
        discarding = false;
        discardedBytes = 0;
        maxBytes = Long.MAX_VALUE;
        kept = true;
        idempotent = head.idempotent();
        // Buffer the body only if a retry is possible. Over HTTP/1.1, this requires an idempotent request. Over HTTP/2,
        // even a POST can be retried if the endpoint refuses it unprocessed.
        keepsBody = !framed || idempotent;
        unframed = !framed && head.unknownLength();
        contentLength = head.lines.contentLength;
        bodyStart = contentLength > 0 && !head.unknownLength() ? BodyStart.UNKNOWN : BodyStart.HARMLESS;
        if (head.upgrade && head.hasBody()) {
            // An endpoint that refuses the upgrade might parse the body as another HTTP/1.1 request. Mark the body as
            // dangerous regardless of its content, which forces "Connection: close".
            bodyStart = BodyStart.LIKE_A_REQUEST;
        }
        boolean unknownLength = head.lines.contentLength == HeaderLines.NO_LENGTH;
        // Forward an HTTP/2 body until its stream ends. The exception is a body with a Content-Length going to an
        // HTTP/1.1 endpoint, where we must count the bytes.
        if (head.http2 && !head.endsStream && (unknownLength || !framed)) {
            body.expectUntilEnd(framed, true);
        } else if (head.lines.chunked) {
            body.expectChunked(framed, head.announcesTrailers, false);
        } else if (head.lines.contentLength > 0) {
            body.expectLength(head.lines.contentLength);
        } else {
            body.expectNone();
        }
    }

    /** Applies the body size limit and trailer edits set by filters. Call after {@link #begin}. */
    void limit(RequestFacts facts) {
        maxBytes = facts.maxBodyBytes;
        body.editTrailers(facts.requestEdits);
    }

    /** Inspects the start of the body without consuming it. */
    void inspect(ByteBuf in) {
        if (bodyStart == BodyStart.UNKNOWN) {
            bodyStart = BodyStart.of(in, contentLength);
        }
    }

    /**
     * Returns whether the body starts like an HTTP request. A server that ignores the body could run it as a second,
     * smuggled request.
     *
     * <p>Call this when sending the headers. Unless the result is {@link BodyStart#HARMLESS}, do not reuse the HTTP/1.1
     * connection.
     */
    public BodyStart bodyStart() {
        return bodyStart;
    }

    private @Nullable ByteBuf take(ByteBuf in, ByteBufAllocator allocator) throws MalformedBodyException {
        inspect(in);
        ByteBuf part = body.take(in, allocator);
        if (body.minimumSize() > maxBytes) {
            if (part != null) {
                part.release();
            }
            throw MalformedBodyException.TOO_LARGE;
        }
        return part;
    }

    /** Returns the buffer for the request head. Call {@link #put} after writing the head. */
    public HeadBuffer headBuffer() {
        return first;
    }

    /** Adds the part of the body that arrived with the head. */
    public void put(ByteBuf in, ByteBufAllocator allocator) throws MalformedBodyException {
        headLength = first.length();
        ByteBuf part = take(in, allocator);
        if (part != null) {
            first.put(part);
            part.release();
        }
    }

    /**
     * Discards the part of the body that has arrived.
     *
     * @return false if the body is invalid
     */
    boolean skip(ByteBuf in, ByteBufAllocator allocator) {
        try {
            ByteBuf part = body.take(in, allocator);
            if (part != null) {
                part.release();
            }
            return true;
        } catch (MalformedBodyException e) {
            return false;
        }
    }

    /**
     * Discards all further input without parsing it, so that leftover body bytes cannot be mistaken for a new request.
     */
    void startDiscarding() {
        discarding = true;
    }

    boolean isDiscarding() {
        return discarding;
    }

    boolean hasReachedDiscardLimit() {
        return discardedBytes >= MAX_DISCARDED_BYTES;
    }

    /** Records when the first part of the request was sent to the endpoint. */
    void markSent(long nowNanos) {
        endNanos = nowNanos;
    }

    /** Consumes more of the body. Returns the bytes that the caller has to send, or null if there are none. */
    @Nullable
    ByteBuf nextPart(ByteBuf in, ByteBufAllocator allocator, long nowNanos) throws MalformedBodyException {
        if (discarding) {
            discardedBytes += in.readableBytes();
            in.skipBytes(in.readableBytes());
            return null;
        }
        return recordPart(take(in, allocator), nowNanos);
    }

    /**
     * Ends the body when the client ends its HTTP/2 or HTTP/3 stream. Like {@link #nextPart}, returns the bytes that
     * the caller has to send, or null if there are none.
     */
    @Nullable
    ByteBuf lastPart(byte[] trailers, ByteBufAllocator allocator, long nowNanos) {
        return recordPart(body.end(trailers, allocator), nowNanos);
    }

    private @Nullable ByteBuf recordPart(@Nullable ByteBuf part, long nowNanos) {
        if (body.done()) {
            endNanos = nowNanos;
            moreSent = true;
        }
        if (part != null) {
            keep(part);
            moreSent = true;
        }
        return part;
    }

    private void keep(ByteBuf part) {
        if (!kept) {
            return;
        }
        if (keepsBody && first.length() - headLength + part.readableBytes() <= KEPT_BYTES) {
            first.put(part.duplicate());
        } else {
            drop();
        }
    }

    /**
     * Returns a buffer with the HTTP/1.1 request head and the start of the body. The body begins at offset {@link
     * #headLength}.
     */
    public HeadBuffer first() {
        return first;
    }

    public int headLength() {
        return headLength;
    }

    /** Returns the heap used by the head, the buffered body and the trailers. */
    int keptBytes() {
        return first.array().length + body.trailerBytes();
    }

    /**
     * Returns whether the body is raw data of unknown length. To send such a body over HTTP/1.1, the connection must
     * add chunked encoding.
     */
    public boolean unframed() {
        return unframed;
    }

    /**
     * Returns the trailer lines once the body is complete. The result is empty if the body is forwarded in chunks,
     * because the last chunk then carries the trailers.
     */
    public byte[] trailers() {
        return body.trailers();
    }

    /** Returns the number of payload bytes read from the client, excluding framing, padding and chunk extensions. */
    long dataBytes() {
        return body.minimumSize() - body.remaining();
    }

    /** Whether the whole request has been read from the client. */
    public boolean done() {
        return body.done();
    }

    /** Returns whether the body cannot end until the client closes its stream. */
    boolean awaitsEnd() {
        return body.awaitsEnd();
    }

    /** Returns whether the request is idempotent and has been read completely. */
    boolean repeatable() {
        return idempotent && done();
    }

    /**
     * Returns whether the request can be retried on another endpoint.
     *
     * @param untouched whether the endpoint is known not to have processed it
     */
    boolean mayResend(boolean untouched) {
        return kept && (untouched || repeatable());
    }

    /** Returns whether the client has sent more body data since we forwarded the request head. */
    boolean moreSent() {
        return moreSent;
    }

    /** Returns the {@link System#nanoTime()} at which the end of the request was forwarded. */
    long endNanos() {
        return endNanos;
    }

    /** Frees the buffered bytes, after which the request cannot be retried. */
    void drop() {
        kept = false;
        first.clear();
    }
}
