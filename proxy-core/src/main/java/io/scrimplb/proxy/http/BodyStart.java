package io.scrimplb.proxy.http;

import io.netty.buffer.ByteBuf;

/**
 * Classifies a request body by whether a server could mistake it for a request.
 *
 * <p>If the application does not read the body, simple HTTP/1.1 servers such as Python's {@code http.server} parse it
 * as the next request on the connection (RFC 9112, 9.3). A client could use this to smuggle a request past the proxy's
 * filters. The attack works only if the body starts like an HTTP method, so only the first bytes are inspected.
 */
public enum BodyStart {
    /** The first bytes have not arrived yet. */
    UNKNOWN,

    /** There is no body, or it cannot be a request. That includes chunked bodies, which begin with a number. */
    HARMLESS,

    /**
     * The body could be mistaken for a request. Either it starts with an upper-case word such as {@code GET}, or too
     * few bytes have arrived to tell.
     */
    LIKE_A_REQUEST;

    /** Number of bytes to inspect. This is enough for any method name, even after a few empty lines. */
    private static final int INSPECTED_BYTES = 64;

    /**
     * Classifies a body without consuming it.
     *
     * @param in begins with the first byte of the body
     * @param length the body's length in bytes; at least 1
     */
    public static BodyStart of(ByteBuf in, long length) {
        if (!in.isReadable()) {
            return UNKNOWN;
        }
        int at = in.readerIndex();
        int end = at + (int) Math.min(Math.min(in.readableBytes(), INSPECTED_BYTES), length);
        while (at < end && isBlank(in.getUnsignedByte(at))) {
            at++;
        }
        int wordStart = at;
        while (at < end && isInMethod(in.getUnsignedByte(at), at == wordStart)) {
            at++;
        }
        return at == end || isBlank(in.getUnsignedByte(at)) ? LIKE_A_REQUEST : HARMLESS;
    }

    /**
     * Returns whether a character is whitespace. This includes the non-ASCII whitespace of ISO 8859-1, at which Python
     * also splits a request line.
     */
    private static boolean isBlank(int c) {
        return Character.isWhitespace(c) || c == 0x85 || c == 0xa0;
    }

    private static boolean isInMethod(int c, boolean first) {
        return (c >= 'A' && c <= 'Z') || (!first && (c == '-' || c == '_'));
    }
}
