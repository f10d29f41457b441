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
 * What tells the versions of a file apart, and the conditions of a request that refer to it (RFC 9110, 13).
 *
 * @param etag with its quotes
 * @param modified seconds since 1970
 */
record Validators(String etag, long modified) {

    /**
     * Two machines give the same tag to copies with the same time and size. It never ends in {@code -gzip}, which marks what a load
     * balancer has compressed.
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

    /** Whether the answer is 412. */
    boolean failsPrecondition(HttpHeaders request) {
        if (request.contains(HttpHeaderNames.IF_MATCH)) {
            return !isListed(request.getAll(HttpHeaderNames.IF_MATCH), false);
        }
        return seconds(request, HttpHeaderNames.IF_UNMODIFIED_SINCE)
                .filter(since -> since < modified)
                .isPresent();
    }

    /** Whether the answer is 304. The time has to be the same: after a rollback, the file is older than the client's copy. */
    boolean isUnchanged(HttpHeaders request) {
        return request.contains(HttpHeaderNames.IF_NONE_MATCH)
                ? isListed(request.getAll(HttpHeaderNames.IF_NONE_MATCH), true)
                : isTime(request, HttpHeaderNames.IF_MODIFIED_SINCE);
    }

    /** Whether the parts that the client has are of this version. */
    boolean allowsRange(HttpHeaders request) {
        String version = request.get(HttpHeaderNames.IF_RANGE);
        return version == null || version.equals(etag) || isTime(request, HttpHeaderNames.IF_RANGE);
    }

    private boolean isTime(HttpHeaders request, CharSequence name) {
        return seconds(request, name).filter(time -> time == modified).isPresent();
    }

    /** Empty if the header is missing or is no date. */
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
