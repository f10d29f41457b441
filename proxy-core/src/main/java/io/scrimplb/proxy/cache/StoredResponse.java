package io.scrimplb.proxy.cache;

import io.scrimplb.proxy.cache.policy.StoredHead;
import io.scrimplb.proxy.http.HttpHeader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A response in the cache, or one whose body is still being fetched. Immutable. */
public final class StoredResponse {
    private final StoredHead head;
    private final byte[] encodedHead;
    private final long length;
    private final @Nullable StoredBody body;

    /** @param length the length of the body that is being fetched, or -1 if it is unknown */
    public StoredResponse(StoredHead head, long length) {
        this(head, encode(head.statusLine(), head.headers(), length), length, null);
    }

    public StoredResponse(StoredHead head, StoredBody body) {
        this(head, encode(head.statusLine(), head.headers(), body.length()), body.length(), body);
    }

    private StoredResponse(StoredHead head, byte[] encodedHead, long length, @Nullable StoredBody body) {
        this.head = head;
        this.encodedHead = encodedHead;
        this.length = length;
        this.body = body;
    }

    /**
     * Encodes a head for HTTP/1.1, without the empty line at its end.
     *
     * @param length the length of the body, or -1 to state none
     */
    public static byte[] encode(String statusLine, List<HttpHeader> headers, long length) {
        StringBuilder text =
                new StringBuilder(512).append("HTTP/1.1 ").append(statusLine).append("\r\n");
        headers.forEach(header -> text.append(header).append("\r\n"));
        if (length >= 0) {
            text.append("Content-Length: ").append(length).append("\r\n");
        }
        return text.toString().getBytes(StandardCharsets.ISO_8859_1);
    }

    public StoredHead head() {
        return head;
    }

    public StoredHead.Lifetime lifetime() {
        return head.lifetime();
    }

    /** Returns the result of {@link #encode} for the whole response. The array must not be changed. */
    public byte[] encodedHead() {
        return encodedHead;
    }

    public long length() {
        return length;
    }

    public boolean isComplete() {
        return body != null;
    }

    /** Returns the body of a {@linkplain #isComplete complete} response. */
    public StoredBody body() {
        return Objects.requireNonNull(body, "the body is still being fetched");
    }
}
