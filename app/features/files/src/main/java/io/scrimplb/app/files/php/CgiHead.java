package io.scrimplb.app.files.php;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.DateFormatter;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.ResponseHead;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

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

    /** The headers with which a script asks Apache or lighttpd to send a file. */
    private static final Pattern SENDFILE = Pattern.compile("(?i)x-sendfile.*|x-lighttpd-send-.*");

    /** The headers that are addressed to the web server. Some contain internal paths, so clients must not see them. */
    private static final Pattern FOR_SERVER = Pattern.compile(SENDFILE.pattern() + "|x-accel-.*|status");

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
    private final StringBuilder line = new StringBuilder();

    private int bytes;
    private boolean complete;

    /**
     * Consumes script output up to the end of the headers.
     *
     * @throws IllegalArgumentException if the headers are invalid
     */
    void read(ByteBuf output) {
        while (!complete && output.isReadable()) {
            char next = (char) output.readUnsignedByte();
            if (++bytes > MAX_BYTES) {
                throw new IllegalArgumentException("it is larger than " + MAX_BYTES / 1024 + " KiB");
            }
            if (next != '\n') {
                line.append(next);
            } else if (line.toString().isBlank()) {
                complete = true;
            } else {
                add(line.toString());
                line.setLength(0);
            }
        }
    }

    private void add(String text) {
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
    }

    boolean isComplete() {
        return complete;
    }

    long memoryBytes() {
        return bytes + line.capacity() + (long) HEADER_FOOTPRINT * headers.size();
    }

    int status() {
        return HttpHeader.first(headers, "Status")
                .map(status -> Integer.parseInt(status.substring(0, 3)))
                .orElse(HttpHeader.first(headers, "Location").isPresent() ? 302 : 200);
    }

    /** Returns the length to announce to the client. A length that is invalid or repeated counts as unknown. */
    long contentLength() {
        int status = status();
        if (status == 205) {
            return 0;
        }
        List<HttpHeader> lengths =
                headers.stream().filter(header -> header.is("Content-Length")).toList();
        return status != 204
                        && lengths.size() == 1
                        && LENGTH.matcher(lengths.get(0).value()).matches()
                ? Long.parseLong(lengths.get(0).value())
                : UNKNOWN_LENGTH;
    }

    Optional<String> internalRedirect() {
        return HttpHeader.first(headers, "X-Accel-Redirect");
    }

    boolean allowsBuffering() {
        return !HttpHeader.first(headers, "X-Accel-Buffering").orElse("").equalsIgnoreCase("no");
    }

    boolean asksForSendfile() {
        return headers.stream()
                .anyMatch(header -> SENDFILE.matcher(header.name()).matches());
    }

    List<HttpHeader> headersForClient() {
        List<HttpHeader> sent = new ArrayList<>(headers);
        sent.removeIf(header -> LocalReply.isReserved(header)
                || FOR_SERVER.matcher(header.name()).matches());
        if (HttpHeader.first(sent, "Date").isEmpty()) {
            sent.add(new HttpHeader("Date", DateFormatter.format(new Date())));
        }
        return sent;
    }

    List<HttpHeader> headersForFile() {
        return headers.stream()
                .filter(header -> KEPT_FOR_FILE.contains(header.name().toLowerCase(Locale.ROOT)))
                .toList();
    }
}
