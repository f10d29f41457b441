package io.scrimplb.proxy.http;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Removes trailer fields that affect framing, routing, authentication or the handling of the content (RFC 9110, 6.5.1).
 * Some programs merge trailers into the headers, so these fields could override headers that have already been checked.
 */
public final class TrailerFields {
    /** Maximum total size of a message's trailers, except for those of a gRPC response. */
    public static final int MAX_BYTES = 8 * 1024;

    private static final int MAX_LINES = 50;

    private static final Set<String> FORBIDDEN = Set.of(
            "age",
            "authorization",
            "cache-control",
            "content-encoding",
            "content-range",
            "content-type",
            "cookie",
            "date",
            "expires",
            "location",
            "max-forwards",
            "pragma",
            "proxy-authenticate",
            "range",
            "retry-after",
            "set-cookie",
            "vary",
            "warning",
            "www-authenticate");

    /**
     * Matches characters that some applications confuse with a hyphen in a header name, as in {@code Set_Cookie}. See
     * {@link HeaderField#isSpellingOf}.
     */
    private static final Pattern SEPARATOR = Pattern.compile("[^a-z0-9-]");

    /** An empty trailer section. */
    public static final byte[] NONE = {};

    private TrailerFields() {}

    /**
     * Validates a trailer section and removes the forbidden fields.
     *
     * @param section the trailer lines and the empty line after them
     * @return the allowed lines, without the empty line
     */
    public static byte[] allowed(byte[] section) throws MalformedBodyException {
        return filter(section, MAX_LINES, TrailerFields::isForbidden);
    }

    /**
     * Like {@link #allowed}, but for the trailers of a gRPC response. They contain the application's metadata, which
     * may have names such as {@code retry-after}, and which gRPC clients keep apart from the headers.
     */
    public static byte[] allowedInGrpcResponse(byte[] section) throws MalformedBodyException {
        return filter(section, ResponseHead.MAX_LINES, TrailerFields::affectsTransport);
    }

    private static byte[] filter(byte[] section, int maxLines, Predicate<String> forbidden)
            throws MalformedBodyException {
        HeaderLines lines = new HeaderLines();
        String fault = lines.parseTrailer(section, maxLines);
        if (fault != null) {
            throw new MalformedBodyException("trailer: " + fault);
        }
        ByteArrayOutputStream kept = new ByteArrayOutputStream();
        for (int i = 0; i < lines.count; i++) {
            int start = lines.nameStart[i];
            String name = new String(section, start, lines.nameEnd[i] - start, StandardCharsets.US_ASCII)
                    .toLowerCase(Locale.ROOT);
            if (!forbidden.test(SEPARATOR.matcher(name).replaceAll("-"))) {
                kept.write(section, start, lines.lineEnd(i) - start);
            }
        }
        return kept.toByteArray();
    }

    private static boolean affectsTransport(String name) {
        return switch (HeaderEdit.kind(name)) {
            case HeaderField.HOP_BY_HOP,
                    HeaderField.CONNECTION,
                    HeaderField.CONTENT_LENGTH,
                    HeaderField.TRANSFER_ENCODING,
                    HeaderField.UPGRADE,
                    HeaderField.HOST,
                    HeaderField.TE,
                    HeaderField.TRAILER -> true;
            default -> false;
        };
    }

    private static boolean isForbidden(String name) {
        return HeaderEdit.kind(name) != HeaderField.OTHER || FORBIDDEN.contains(name) || name.startsWith("if-");
    }

    /**
     * Removes each trailer whose name matches a header that the edits set or remove. For requests, also removes
     * identity trailers such as {@code Remote-User}.
     *
     * @param lines the trailer lines returned by {@link #allowed}
     * @param edits the header edits, or null
     */
    static byte[] without(byte[] lines, @Nullable HeaderEdits edits) {
        if (edits == null || lines.length == 0) {
            return lines;
        }
        ByteArrayOutputStream kept = new ByteArrayOutputStream(lines.length);
        String text = new String(lines, StandardCharsets.ISO_8859_1);
        int start = 0;
        while (start < lines.length) {
            int end = text.indexOf('\n', start) + 1;
            if (!edits.dropsFromTrailer(lines, start, text.indexOf(':', start))) {
                kept.write(lines, start, end - start);
            }
            start = end;
        }
        return kept.toByteArray();
    }
}
