package io.scrimplb.app.files.server;

import io.netty.handler.codec.DateFormatter;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.http.HttpHeader;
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

    void addTo(List<HttpHeader> response) {
        response.add(new HttpHeader("ETag", etag));
        response.add(new HttpHeader("Last-Modified", DateFormatter.format(new Date(modified * 1000))));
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
     * file's modification time exactly, because a rollback can move that time backwards.
     */
    boolean isUnchanged(RequestInfo request) {
        return request.header("If-None-Match").isPresent()
                ? isListed(request.values("If-None-Match"), true)
                : isTime(request, "If-Modified-Since");
    }

    /** Returns whether the If-Range header is absent or matches this version of the file. */
    boolean allowsRange(RequestInfo request) {
        String version = request.header("If-Range").orElse(null);
        return version == null || version.equals(etag) || isTime(request, "If-Range");
    }

    private boolean isTime(RequestInfo request, String name) {
        return seconds(request, name).filter(time -> time == modified).isPresent();
    }

    /** Returns a date header as seconds since the epoch, or empty if it is missing or invalid. */
    private static Optional<Long> seconds(RequestInfo request, String name) {
        return request.header(name)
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
