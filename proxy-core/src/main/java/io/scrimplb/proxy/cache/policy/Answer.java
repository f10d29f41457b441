package io.scrimplb.proxy.cache.policy;

import io.scrimplb.proxy.http.ByteRange;
import io.scrimplb.proxy.http.HttpDate;
import io.scrimplb.proxy.http.HttpHeader;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a request gets of a stored response, once its conditions (4.3.2) and its range (RFC 9110, 14.2) have been applied.
 *
 * @param first the offset of the first byte of the body to send
 * @param length the number of bytes, or -1 if the length is unknown or there is no body
 */
public record Answer(String statusLine, List<HttpHeader> headers, long first, long length) {
    /** The headers of a 304 (RFC 9110, 15.4.5). */
    private static final Set<String> OF_NOT_MODIFIED = Set.of(
            "cache-control",
            "cdn-cache-control",
            "content-location",
            "date",
            "etag",
            "expires",
            "last-modified",
            "vary",
            "cache-status");

    /**
     * Returns the answer, or null if the request gets the whole response.
     *
     * @param size the size of the body, or -1 while it is being fetched
     */
    public static @Nullable Answer of(StoredHead stored, CacheRequest request, long size) {
        if (stored.status() != 200) {
            return null;
        }
        if (isUnchanged(stored, request)) {
            List<HttpHeader> headers = stored.headers().stream()
                    .filter(header -> OF_NOT_MODIFIED.contains(header.name().toLowerCase(Locale.ROOT)))
                    .toList();
            return new Answer("304 Not Modified", headers, 0, -1);
        }
        String wanted = request.condition("range");
        if (wanted == null || size < 0 || !request.isGet() || !allowsRange(stored, request)) {
            return null;
        }
        // A request for several ranges gets the whole response, which RFC 9110, 14.2 allows.
        List<ByteRange> ranges = ByteRange.parse(wanted, size).orElse(null);
        if (ranges == null || ranges.size() > 1) {
            return null;
        }
        if (ranges.isEmpty()) {
            return new Answer(
                    "416 Range Not Satisfiable", List.of(new HttpHeader("Content-Range", "bytes */" + size)), 0, 0);
        }
        ByteRange range = ranges.get(0);
        List<HttpHeader> headers = new ArrayList<>(stored.headers());
        headers.removeIf(
                header -> header.is("Content-Range") || header.is("Content-MD5") || header.is("Content-Digest"));
        headers.add(new HttpHeader("Content-Range", range.of(size)));
        return new Answer("206 Partial Content", headers, range.first(), range.length());
    }

    private static boolean isUnchanged(StoredHead stored, CacheRequest request) {
        String tags = request.condition("if-none-match");
        if (tags != null) {
            // The comparison is weak (RFC 9110, 13.1.2).
            String own = stored.header("ETag").map(Answer::withoutWeakness).orElse("");
            return tags.equals("*")
                    || (!own.isEmpty()
                            && Stream.of(tags.split(",", -1))
                                    .anyMatch(
                                            tag -> withoutWeakness(tag.strip()).equals(own)));
        }
        String since = request.condition("if-modified-since");
        if (since == null) {
            return false;
        }
        // The times must be equal, because a rollback brings back an older page. A date alone says nothing about a
        // change.
        Optional<Instant> modified = stored.header("Last-Modified").flatMap(HttpDate::parse);
        return modified.isPresent() && modified.equals(HttpDate.parse(since));
    }

    private static String withoutWeakness(String tag) {
        return tag.startsWith("W/") ? tag.substring(2) : tag;
    }

    /** The comparison is strong (RFC 9110, 13.1.5). */
    private static boolean allowsRange(StoredHead stored, CacheRequest request) {
        String version = request.condition("if-range");
        return version == null
                || (!version.startsWith("W/") && stored.header("ETag").equals(Optional.of(version)))
                || stored.header("Last-Modified").equals(Optional.of(version));
    }
}
