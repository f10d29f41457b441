package io.scrimplb.app.files.php;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.DateFormatter;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.ResponseHead;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses the headers that a script writes and converts them to an HTTP response head (RFC 3875, 6). */
final class CgiHead {
    static final long UNKNOWN_LENGTH = -1;

    private static final int MAX_BYTES = 64 * 1024;

    /** Estimated heap use of a header, apart from its text. */
    private static final int HEADER_FOOTPRINT = 128;

    private static final Pattern STATUS = Pattern.compile("[2-9][0-9][0-9]( .*)?", Pattern.DOTALL);
    private static final Pattern LENGTH = Pattern.compile("[0-9]{1,18}");

    /**
     * A line that results from a common mistake such as {@code header('Pragma', 'no-cache')} or {@code
     * header('charset=utf-8')}. It is ignored, because such scripts work with nginx.
     */
    private static final Pattern STRAY_WORD = Pattern.compile("\\p{Graph}+\r?");

    /**
     * The script's response headers that are kept when {@code X-Accel-Redirect} sends a file. The list is that of
     * nginx, plus headers that protect private files.
     */
    private static final Set<String> KEPT_FOR_FILE = Set.of(
            "content-type",
            "content-disposition",
            "set-cookie",
            "cache-control",
            "expires",
            "content-security-policy",
            "x-content-type-options");

    private final List<HttpHeader> headers = new ArrayList<>();
    private final List<HttpHeader> forClient = new ArrayList<>();

    /** The start of a line whose end has not arrived yet. */
    private final StringBuilder line = new StringBuilder(0);

    // The first value of each header that we act on.
    private @Nullable String status;
    private @Nullable String length;
    private @Nullable String redirect;
    private @Nullable String buffering;

    private boolean hasLocation;
    private boolean hasDate;
    private boolean asksForSendfile;
    private int bytes;
    private boolean complete;

    /**
     * Consumes script output up to the end of the headers.
     *
     * @throws IllegalArgumentException if the headers are invalid
     */
    void read(ByteBuf output) {
        while (!complete && output.isReadable()) {
            int before = output.bytesBefore((byte) '\n');
            int taken = before < 0 ? output.readableBytes() : before + 1;
            bytes += taken;
            if (bytes > MAX_BYTES) {
                throw new IllegalArgumentException("it is larger than " + MAX_BYTES / 1024 + " KiB");
            }
            String text = output.readString(before < 0 ? taken : before, StandardCharsets.ISO_8859_1);
            if (before < 0) {
                line.append(text);
            } else {
                output.skipBytes(1);
                add(line.isEmpty() ? text : line + text);
                line.setLength(0);
            }
        }
    }

    private void add(String text) {
        if (text.isBlank()) {
            complete = true;
            return;
        }
        int colon = text.indexOf(':');
        if (colon < 0) {
            if (STRAY_WORD.matcher(text).matches()) {
                return;
            }
            throw new IllegalArgumentException("a line has no colon");
        }
        if (headers.size() == ResponseHead.MAX_LINES) {
            throw new IllegalArgumentException("it has more than " + ResponseHead.MAX_LINES + " lines");
        }
        HttpHeader header = new HttpHeader(
                text.substring(0, colon), text.substring(colon + 1).strip());
        if (header.is("Status") && !STATUS.matcher(header.value()).matches()) {
            throw new IllegalArgumentException("its status is " + header.value());
        }
        headers.add(header);
        String name = header.name().toLowerCase(Locale.ROOT);
        switch (name) {
            case "status" -> status = Objects.requireNonNullElse(status, header.value());
            case "content-length" -> length = length == null ? header.value() : "";
            case "x-accel-redirect" -> redirect = Objects.requireNonNullElse(redirect, header.value());
            case "x-accel-buffering" -> buffering = Objects.requireNonNullElse(buffering, header.value());
            case "location" -> hasLocation = true;
            case "date" -> hasDate = true;
            default -> {}
        }
        // With these headers, a script asks Apache or lighttpd to send a file.
        boolean sendfile = name.startsWith("x-sendfile") || name.startsWith("x-lighttpd-send-");
        asksForSendfile |= sendfile;
        // Some of the headers that are addressed to the web server contain internal paths, so clients must not see
        // them.
        if (!(sendfile || name.startsWith("x-accel-") || name.equals("status") || LocalReply.isReserved(header))) {
            forClient.add(header);
        }
    }

    boolean isComplete() {
        return complete;
    }

    long memoryBytes() {
        return bytes + line.capacity() + (long) HEADER_FOOTPRINT * headers.size();
    }

    int status() {
        if (status != null) {
            return Integer.parseInt(status, 0, 3, 10);
        }
        return hasLocation ? 302 : 200;
    }

    /** Returns the length to announce to the client. A length that is invalid or repeated counts as unknown. */
    long contentLength() {
        if (status() == 205) {
            return 0;
        }
        return status() != 204 && length != null && LENGTH.matcher(length).matches()
                ? Long.parseLong(length)
                : UNKNOWN_LENGTH;
    }

    Optional<String> internalRedirect() {
        return Optional.ofNullable(redirect);
    }

    boolean allowsBuffering() {
        return !"no".equalsIgnoreCase(buffering);
    }

    boolean asksForSendfile() {
        return asksForSendfile;
    }

    List<HttpHeader> headersForClient() {
        if (!hasDate) {
            hasDate = true;
            forClient.add(new HttpHeader("Date", DateFormatter.format(new Date())));
        }
        return forClient;
    }

    List<HttpHeader> headersForFile() {
        return headers.stream()
                .filter(header -> KEPT_FOR_FILE.contains(header.name().toLowerCase(Locale.ROOT)))
                .toList();
    }
}
