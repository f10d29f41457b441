package io.scrimplb.proxy.http;

import java.nio.charset.StandardCharsets;
import java.util.List;

/** The head of a response that is generated inside the proxy. It is immutable, and can be sent any number of times. */
public final class EncodedHead {
    private final int status;

    private final long contentLength;
    private final byte[] bytes;

    /**
     * Validates and encodes a head. It has {@code X-Scrimp-Error} if the status is 400 or more.
     *
     * @param contentLength the body size in bytes, or -1 if unknown
     * @throws IllegalArgumentException if the status is not between 200 and 999, or if the headers would be invalid
     *     for a {@link LocalReply}
     */
    public EncodedHead(int status, List<HttpHeader> headers, long contentLength) {
        this(status, headers, contentLength, LocalReply.errorLine(status, null));
    }

    /** Encodes a head that an application has written, such as a PHP script. Its errors are not marked as ours. */
    public static EncodedHead ofApplication(int status, List<HttpHeader> headers, long contentLength) {
        return new EncodedHead(status, headers, contentLength, "");
    }

    private EncodedHead(int status, List<HttpHeader> headers, long contentLength, String errorLine) {
        // Like any other application, a PHP script may use a nonstandard status above 599.
        LocalReply.check(status, 999, headers);
        StringBuilder text = new StringBuilder(256).append("HTTP/1.1 ").append(LocalReply.statusText(status));
        for (HttpHeader header : headers) {
            text.append("\r\n").append(header.name()).append(": ").append(header.value());
        }
        if (contentLength >= 0) {
            text.append("\r\nContent-Length: ").append(contentLength);
        }
        this.status = status;
        this.contentLength = contentLength;
        this.bytes = text.append(errorLine).append("\r\n\r\n").toString().getBytes(StandardCharsets.ISO_8859_1);
    }

    public int status() {
        return status;
    }

    /** Returns the body size in bytes, or -1 if unknown. */
    public long contentLength() {
        return contentLength;
    }

    /** Returns a copy of the head in HTTP/1.1 form. */
    byte[] toBytes() {
        return bytes.clone();
    }
}
