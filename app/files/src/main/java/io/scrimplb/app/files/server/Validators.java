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
 * @param etag the entity tag, including its quotes
 * @param provisionalTag a temporary ETag, used until a large file's checksum is known. Clients may still send it
 *     afterwards
 * @param modified the modification time in seconds since the epoch
 * @param timeIsReliable false if another version of the file may have the same time, so that only the tag can show that
 *     a client's copy is current
 */
record Validators(String etag, Optional<String> provisionalTag, long modified, boolean timeIsReliable) {

    /**
     * Modification times before 2 January 2000 are treated as placeholders. Reproducible builds use fixed dates in
     * 1970, 1980 or 1985, or 1 January 2000.
     */
    private static final long EARLIEST_REAL_SECOND = 946_771_200;

    static boolean isPlaceholder(long modified) {
        return modified < EARLIEST_REAL_SECOND;
    }

    boolean isProvisional() {
        return provisionalTag.equals(Optional.of(etag));
    }

    void addTo(List<HttpHeader> response, RequestInfo request) {
        // If the client has cached our earlier, temporary ETag, echo that tag. Clients reject a 206 or 304 whose tag
        // does not match.
        String sent = provisionalTag.filter(tag -> isNamedBy(request, tag)).orElse(etag);
        response.add(new HttpHeader("ETag", sent));
        // Omit Last-Modified if the date is a placeholder such as 1970. Browsers cache a file for a tenth of its age,
        // which would be years.
        if (!isPlaceholder(modified)) {
            response.add(new HttpHeader("Last-Modified", DateFormatter.format(new Date(modified * 1000))));
        }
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
        return tag.equals(etag) || provisionalTag.equals(Optional.of(tag));
    }

    private static boolean isNamedBy(RequestInfo request, String tag) {
        return Stream.of("If-Range", "If-Match", "If-None-Match")
                .flatMap(name -> request.values(name).stream())
                .anyMatch(line -> line.contains(tag));
    }

    private boolean isTime(RequestInfo request, String name) {
        return timeIsReliable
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
