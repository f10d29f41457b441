package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import org.jspecify.annotations.Nullable;

/**
 * Rejects oversized request bodies with status 413. If the request declares a content length, the length is checked
 * immediately. Otherwise the bytes are counted as they arrive.
 *
 * @param bytes the limit, from 1 to 2^40
 */
public record BodyLimitFilter(long bytes) implements RequestFilter {
    private static final long MAX_BYTES = 1L << 40;

    @Override
    public Protection protection() {
        return Protection.LIMIT;
    }

    @Override
    public void validate() {
        if (bytes < 1 || bytes > MAX_BYTES) {
            throw new IllegalArgumentException("the body size limit must be between 1 byte and 1 TiB");
        }
    }

    @Override
    public String name() {
        return "body-limit";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        if (request.head().lines.contentLength > bytes) {
            return LocalReply.BODY_TOO_LARGE;
        }
        request.limitBody(bytes);
        return null;
    }
}
