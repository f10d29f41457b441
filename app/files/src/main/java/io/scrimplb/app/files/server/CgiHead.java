package io.scrimplb.app.files.server;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Parses the headers that a script writes and converts them to an HTTP response head (RFC 3875, 6). */
final class CgiHead {

    private static final int MAX_BYTES = 64 * 1024;

    private static final Set<String> HOP_BY_HOP = Set.of("connection", "keep-alive", "transfer-encoding", "upgrade");

    private static final Pattern STATUS = Pattern.compile("[2-5][0-9][0-9]( .*)?");

    private final HttpResponse head = Response.head(HttpResponseStatus.OK);
    private final StringBuilder line = new StringBuilder();

    private int bytes;
    private boolean hasStatus;

    /**
     * Consumes script output up to the end of the headers.
     *
     * @return the response head, or empty if more output is needed
     * @throws IllegalArgumentException if the headers are invalid
     */
    Optional<HttpResponse> read(ByteBuf output) {
        while (output.isReadable()) {
            char next = (char) output.readUnsignedByte();
            if (++bytes > MAX_BYTES) {
                throw new IllegalArgumentException("it is larger than " + MAX_BYTES / 1024 + " KiB");
            }
            if (next != '\n') {
                line.append(next);
            } else if (line.toString().isBlank()) {
                return Optional.of(complete());
            } else {
                add(line.toString());
                line.setLength(0);
            }
        }
        return Optional.empty();
    }

    private void add(String text) {
        int colon = text.indexOf(':');
        if (colon < 0) {
            throw new IllegalArgumentException("a line has no colon");
        }
        String name = text.substring(0, colon);
        String value = text.substring(colon + 1).strip();
        if (name.equalsIgnoreCase("status")) {
            if (!STATUS.matcher(value).matches()) {
                throw new IllegalArgumentException("its status is " + value);
            }
            head.setStatus(HttpResponseStatus.valueOf(Integer.parseInt(value.substring(0, 3))));
            hasStatus = true;
        } else if (name.equalsIgnoreCase("date")) {
            head.headers().set(name, value);
        } else if (!HOP_BY_HOP.contains(name.toLowerCase(Locale.ROOT))) {
            head.headers().add(name, value);
        }
    }

    private HttpResponse complete() {
        if (!hasStatus && head.headers().contains(HttpHeaderNames.LOCATION)) {
            head.setStatus(HttpResponseStatus.FOUND);
        }
        List<String> lengths = head.headers().getAll(HttpHeaderNames.CONTENT_LENGTH);
        if (lengths.size() > 1 || !lengths.stream().allMatch(length -> length.matches("[0-9]{1,18}"))) {
            head.headers().remove(HttpHeaderNames.CONTENT_LENGTH);
        }
        return head;
    }
}
