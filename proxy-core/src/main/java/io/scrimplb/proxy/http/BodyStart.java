package io.scrimplb.proxy.http;

import io.netty.buffer.ByteBuf;

/**
 * Tells whether a request body could be used for request smuggling.
 *
 * <p>Simple HTTP/1.1 servers, such as Python's {@code http.server}, parse an unread body as the next request (RFC 9112,
 * 9.3). That request would bypass the proxy's filters. The attack requires a body that starts like an HTTP method, so
 * only the first bytes are inspected.
 */
public enum BodyStart {
    /** The first bytes have not arrived yet. */
    UNKNOWN,

    /**
     * The body is absent, or an endpoint cannot mistake it for the start of another request. This includes every
     * chunked body, since it begins with a chunk size rather than a method name.
     */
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
     * Returns whether an endpoint's request parser might treat a character as whitespace. This includes 0x85 and 0xA0,
     * because Python's parser does so.
     */
    private static boolean isBlank(int c) {
        return Character.isWhitespace(c) || c == 0x85 || c == 0xa0;
    }

    private static boolean isInMethod(int c, boolean first) {
        return (c >= 'A' && c <= 'Z') || (!first && (c == '-' || c == '_'));
    }
}
