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
 * The request as it is sent to an endpoint. Keeps the head and the first bytes of the body until a response begins, so that the
 * request can be sent to another endpoint. Used again for the next request.
 */
public final class OutgoingRequest {
    /** Bytes of the body to keep. Most calls are smaller and can be repeated when an endpoint refuses them (RFC 9113, 8.7). */
    private static final int KEPT_BYTES = 16 * 1024;

    private final MessageBody body = new MessageBody();

    /** The head, then the kept part of the body. */
    private final HeadBuffer first = new HeadBuffer();

    private BodyStart bodyStart = BodyStart.HARMLESS;
    private long contentLength;
    private int headLength;
    private boolean idempotent;
    private boolean unframed;
    private boolean moreSent;
    private boolean kept;
    private boolean worthKeeping;
    private long endNanos;
    private long maxBytes;

    /**
     * Prepares for the body that a head announces.
     *
     * @param framed whether to put a body of unknown length into chunks now. If not, it is forwarded as data, and the connection
     *     adds chunks if it needs them
     */
    public void begin(RequestHead head, boolean framed) {
        moreSent = false;
        maxBytes = Long.MAX_VALUE;
        kept = true;
        idempotent = head.idempotent();
        // Only an HTTP/2 endpoint can say that it did not process a request.
        worthKeeping = !framed || idempotent;
        unframed = !framed && head.unknownLength();
        contentLength = head.lines.contentLength;
        bodyStart = contentLength > 0 && !head.unknownLength() ? BodyStart.UNKNOWN : BodyStart.HARMLESS;
        if (head.upgrade && head.hasBody()) {
            // An upgrade request does not normally get "Connection: close". It needs one here, because the connection
            // stays HTTP/1.1 if the endpoint refuses the upgrade.
            bodyStart = BodyStart.LIKE_A_REQUEST;
        }
        boolean unknownLength = head.lines.contentLength == HeaderLines.NO_LENGTH;
        // HTTP/1.1 needs only the announced length. HTTP/2 also needs the end of the client's stream.
        if (head.http2 && !head.endsStream && (unknownLength || !framed)) {
            body.untilEnd(framed, true);
        } else if (head.lines.chunked) {
            body.chunked(framed, head.announcesTrailers, false);
        } else if (head.lines.contentLength > 0) {
            body.length(head.lines.contentLength);
        } else {
            body.none();
        }
    }

    /** Applies what filters decided to the size of the body and to its trailer. Call after {@link #begin}. */
    void limit(RequestFacts facts) {
        maxBytes = facts.maxBodyBytes;
        body.editTrailers(facts.requestEdits);
    }

    /** Looks at bytes of the body that have arrived, without consuming them. */
    void inspect(ByteBuf in) {
        if (bodyStart == BodyStart.UNKNOWN) {
            bodyStart = BodyStart.of(in, contentLength);
        }
    }

    /** Unless this is {@link BodyStart#HARMLESS} when the head is sent, an HTTP/1.1 endpoint must close the connection afterwards. */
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

    /** Buffer for the head. Call {@link #put} after writing it. */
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

    /** Records that the head and the kept part of the body are being sent to an endpoint. */
    void markSent(long nowNanos) {
        endNanos = nowNanos;
    }

    /** Consumes more of the body. Returns the bytes that the caller has to send, or null if there are none. */
    @Nullable
    ByteBuf nextPart(ByteBuf in, ByteBufAllocator allocator, long nowNanos) throws MalformedBodyException {
        return recordPart(take(in, allocator), nowNanos);
    }

    /** Like {@link #nextPart}, but ends a body that lasts until the end of the client's stream. */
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
        if (worthKeeping && first.length() - headLength + part.readableBytes() <= KEPT_BYTES) {
            first.put(part.duplicate());
        } else {
            drop();
        }
    }

    /** The head in HTTP/1.1 form, then, from {@link #headLength} on, the kept part of the body. */
    public HeadBuffer first() {
        return first;
    }

    public int headLength() {
        return headLength;
    }

    /** Bytes of heap for the head, the kept part of the body, and the trailer. */
    int keptBytes() {
        return first.array().length + body.trailerBytes();
    }

    /** Whether the body has no known length and is forwarded as data. HTTP/1.1 has to put it into chunks. */
    public boolean unframed() {
        return unframed;
    }

    /** Trailer lines of a complete body that is forwarded as data; else empty. */
    public byte[] trailers() {
        return body.trailers();
    }

    /** Bytes of the body's data that have been read from the client. Framing, padding and chunk extensions do not count. */
    long dataBytes() {
        return body.minimumSize() - body.remaining();
    }

    /** Whether the whole request has been read from the client. */
    public boolean done() {
        return body.done();
    }

    /** Whether the body lasts until the client's stream ends, which has not happened yet. */
    boolean awaitsEnd() {
        return body.awaitsEnd();
    }

    /** Whether the whole request has been read, and its method may be repeated. */
    boolean repeatable() {
        return idempotent && done();
    }

    /**
     * Whether the request can be sent to another endpoint.
     *
     * @param untouched whether the endpoint certainly did not process it
     */
    boolean mayResend(boolean untouched) {
        return kept && (untouched || repeatable());
    }

    /** Whether more of the body was sent after the first part. */
    boolean moreSent() {
        return moreSent;
    }

    /** When the end of the request was forwarded, as {@link System#nanoTime()}. */
    long endNanos() {
        return endNanos;
    }

    /** Frees the kept bytes. The request cannot be sent again. */
    void drop() {
        kept = false;
        first.clear();
    }
}
