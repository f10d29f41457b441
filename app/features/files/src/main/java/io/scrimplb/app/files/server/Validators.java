package io.scrimplb.app.files.server;

import io.netty.handler.codec.DateFormatter;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.http.HttpDate;
import io.scrimplb.proxy.http.HttpHeader;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The ETag and modification time of a file, used to evaluate conditional requests (RFC 9110, 13).
 *
 * @param etag the entity tag, including its quotes. Empty if the time is a placeholder, which identifies no version
 * @param modified the modification time in seconds since the epoch
 */
record Validators(Optional<String> etag, long modified) {

    /**
     * Modification times before 2 January 2000 are treated as placeholders. Reproducible builds use fixed dates in
     * 1970, 1980 or 1985, or 1 January 2000.
     */
    private static final long EARLIEST_REAL_SECOND = 946_771_200;

    /**
     * Derives the validators from a file's metadata.
     *
     * @param encoding the encoding of a precompressed file. The ETag gets a suffix such as {@code .gzip}, distinct from
     *     the {@code -gzip} used for on-the-fly compression
     */
    static Validators of(Instant time, long size, Optional<String> encoding) {
        long seconds = time.getEpochSecond();
        String tag = Long.toHexString(seconds) + "-" + Integer.toHexString(time.getNano()) + "-"
                + Long.toHexString(size) + encoding.map("."::concat).orElse("");
        return new Validators(
                seconds < EARLIEST_REAL_SECOND ? Optional.empty() : Optional.of('"' + tag + '"'), seconds);
    }

    void addTo(List<HttpHeader> response) {
        etag.ifPresent(tag -> {
            response.add(new HttpHeader("ETag", tag));
            response.add(new HttpHeader("Last-Modified", DateFormatter.format(new Date(modified * 1000))));
        });
    }

    /** Returns whether the request must be answered with 412 Precondition Failed. */
    boolean failsPrecondition(RequestInfo request) {
        if (request.header("If-Match").isPresent()) {
            return !isListed(request.values("If-Match"), false);
        }
        return seconds(request, "If-Unmodified-Since")
                .filter(since -> since < modified)
                .isPresent();
    }

    /**
     * Returns whether the request can be answered with 304 Not Modified. {@code If-Modified-Since} must equal the
     * file's modification time exactly. An older file is not assumed to be unchanged, because the site may have been
     * rolled back since the client cached it.
     */
    boolean isUnchanged(RequestInfo request) {
        return request.header("If-None-Match").isPresent()
                ? isListed(request.values("If-None-Match"), true)
                : isTime(request, "If-Modified-Since");
    }

    /** Returns whether the If-Range header is absent or matches this version of the file. */
    boolean allowsRange(RequestInfo request) {
        String version = request.header("If-Range").orElse(null);
        return version == null || matches(version) || isTime(request, "If-Range");
    }

    private boolean matches(String tag) {
        return etag.equals(Optional.of(tag));
    }

    private boolean isTime(RequestInfo request, String name) {
        return etag.isPresent()
                && seconds(request, name).filter(time -> time == modified).isPresent();
    }

    /** Returns a date header as seconds since the epoch, or empty if it is missing or invalid. */
    private static Optional<Long> seconds(RequestInfo request, String name) {
        return request.header(name).flatMap(HttpDate::parse).map(Instant::getEpochSecond);
    }

    private boolean isListed(List<String> lines, boolean weak) {
        return lines.stream()
                .flatMap(line -> Stream.of(line.split(",", -1)))
                .map(String::strip)
                .anyMatch(tag -> tag.equals("*") || matches(weak && tag.startsWith("W/") ? tag.substring(2) : tag));
    }
}
