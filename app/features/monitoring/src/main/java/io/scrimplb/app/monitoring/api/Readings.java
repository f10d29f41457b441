package io.scrimplb.app.monitoring.api;

import io.scrimplb.app.monitoring.report.HistorySpan;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.io.Json;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;

/** Helpers for read-only resources, which validate parameters and compress responses. */
final class Readings {
    /** Minimum size of a response to compress. Smaller responses fit in one packet anyway. */
    private static final int SHORTEST_COMPRESSED_BYTES = 1_000;

    /**
     * Maximum length of a text parameter. This is long enough for any name or domain, yet short enough to forward in a
     * cluster message.
     */
    private static final int MAX_TEXT_CHARS = 300;

    private static final Instant LATEST = Instant.parse("9999-01-01T00:00:00Z");

    private static final Pattern GZIP = Pattern.compile("(?i)(^|,)\\s*gzip\\s*(,|$|;\\s*q=(1|0\\.0*[1-9]))");

    interface Reader {
        /** Returns a record or a tree. */
        Object read(AdminRequest request) throws RequestRefusedException;
    }

    private Readings() {}

    /**
     * Creates a GET resource that requires only read access. Responses may be compressed, so they must not contain
     * secrets. The compressed size would leak information about a secret.
     */
    static Resource resource(String name, Reader reader) {
        return new Resource("GET", "/api/v1/" + name, Access.READ, request -> reply(request, reader));
    }

    static Reply reply(AdminRequest request, Reader reader) throws IOException {
        byte[] body = Json.bytes(reader.read(request));
        if (body.length < SHORTEST_COMPRESSED_BYTES
                || !GZIP.matcher(request.headers().getOrDefault("accept-encoding", ""))
                        .find()) {
            return Reply.json(200, body);
        }
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(packed)) {
            out.write(body);
        }
        return Reply.json(200, packed.toByteArray())
                .with("Content-Encoding", "gzip")
                .with("Vary", "Accept-Encoding");
    }

    /** Returns a text parameter, or an empty string if it is missing. */
    static String text(AdminRequest request, String name) throws RequestRefusedException {
        return limited(name, request.parameter(name).orElse(""));
    }

    static String limited(String name, String text) throws RequestRefusedException {
        if (text.length() > MAX_TEXT_CHARS) {
            throw new RequestRefusedException(400, name + " must be at most " + MAX_TEXT_CHARS + " characters long");
        }
        return text;
    }

    static int number(AdminRequest request, String name, int usual, int least, int most)
            throws RequestRefusedException {
        String text = request.parameter(name).orElse(null);
        if (text == null) {
            return usual;
        }
        long number = text.matches("[0-9]{1,10}") ? Long.parseLong(text) : -1;
        if (number < least || number > most) {
            throw new RequestRefusedException(
                    400,
                    name + " must be a number from " + least + (most == Integer.MAX_VALUE ? " on" : " to " + most));
        }
        return (int) number;
    }

    /** Returns a time parameter. One that is far from the present counts as the earliest or the latest time. */
    static Optional<Instant> time(AdminRequest request, String name) throws RequestRefusedException {
        try {
            return request.parameter(name)
                    .filter(text -> !text.isEmpty())
                    .map(Instant::parse)
                    .map(time -> time.isBefore(Instant.EPOCH) ? Instant.EPOCH : time.isAfter(LATEST) ? LATEST : time);
        } catch (DateTimeParseException e) {
            throw new RequestRefusedException(400, "'" + name + "' must be a time such as 2026-05-01T12:00:00Z");
        }
    }

    static HistorySpan span(AdminRequest request, String usual) throws RequestRefusedException {
        return HistorySpan.of(request.parameter("span").orElse(usual))
                .orElseThrow(() -> new RequestRefusedException(400, "span must be 15m, 1h, 24h or 30d"));
    }
}
