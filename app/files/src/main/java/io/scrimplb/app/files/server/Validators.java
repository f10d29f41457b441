package io.scrimplb.app.files.server;

import io.netty.handler.codec.DateFormatter;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The ETag and modification time of a file, used to evaluate conditional requests (RFC 9110, 13).
 *
 * @param etag the entity tag, including its quotes
 * @param modified the modification time in seconds since the epoch
 */
record Validators(String etag, long modified) {

    /**
     * Builds the ETag from a file's modification time and size, so that it is the same on all machines.
     *
     * <p>A precompressed file gets a suffix such as {@code .gzip}. This deliberately differs from {@code -gzip}, the
     * suffix for responses compressed by a load balancer.
     */
    static Validators of(Instant modified, long size, Optional<String> encoding) {
        String time = Long.toHexString(modified.getEpochSecond())
                + (modified.getNano() == 0 ? "" : "." + Integer.toHexString(modified.getNano()));
        return new Validators(
                '"' + time + "-" + Long.toHexString(size)
                        + encoding.map("."::concat).orElse("") + '"',
                modified.getEpochSecond());
    }

    void addTo(HttpHeaders response) {
        response.set(HttpHeaderNames.ETAG, etag).set(HttpHeaderNames.LAST_MODIFIED, new Date(modified * 1000));
    }

    /** Returns whether the request must be answered with 412 Precondition Failed. */
    boolean failsPrecondition(HttpHeaders request) {
        if (request.contains(HttpHeaderNames.IF_MATCH)) {
            return !isListed(request.getAll(HttpHeaderNames.IF_MATCH), false);
        }
        return seconds(request, HttpHeaderNames.IF_UNMODIFIED_SINCE)
                .filter(since -> since < modified)
                .isPresent();
    }

    /**
     * Returns whether the request can be answered with 304 Not Modified. {@code If-Modified-Since} must equal the
     * file's modification time exactly, because a rollback can move that time backwards.
     */
    boolean isUnchanged(HttpHeaders request) {
        return request.contains(HttpHeaderNames.IF_NONE_MATCH)
                ? isListed(request.getAll(HttpHeaderNames.IF_NONE_MATCH), true)
                : isTime(request, HttpHeaderNames.IF_MODIFIED_SINCE);
    }

    /** Returns whether the If-Range header is absent or matches this version of the file. */
    boolean allowsRange(HttpHeaders request) {
        String version = request.get(HttpHeaderNames.IF_RANGE);
        return version == null || version.equals(etag) || isTime(request, HttpHeaderNames.IF_RANGE);
    }

    private boolean isTime(HttpHeaders request, CharSequence name) {
        return seconds(request, name).filter(time -> time == modified).isPresent();
    }

    /** Returns a date header as seconds since the epoch, or empty if it is missing or invalid. */
    private static Optional<Long> seconds(HttpHeaders request, CharSequence name) {
        return Optional.ofNullable(request.get(name))
                .map(DateFormatter::parseHttpDate)
                .map(date -> date.toInstant().getEpochSecond());
    }

    private boolean isListed(List<String> lines, boolean weak) {
        return lines.stream()
                .flatMap(line -> Stream.of(line.split(",", -1)))
                .map(String::strip)
                .anyMatch(tag -> tag.equals("*") || tag.equals(etag) || (weak && tag.equals("W/" + etag)));
    }
}
