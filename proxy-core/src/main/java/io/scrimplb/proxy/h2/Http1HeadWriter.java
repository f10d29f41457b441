package io.scrimplb.proxy.h2;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.HeaderField;
import org.jspecify.annotations.Nullable;

/** Writes the head of an HTTP/2 request in HTTP/1.1 form. Reused; not thread-safe. */
final class Http1HeadWriter {
    /** The index used for a missing pseudo-header field. */
    static final int ABSENT = -1;

    private static final byte[] GET = "GET".getBytes(US_ASCII);
    private static final byte[] SPACE = {' '};
    private static final byte[] VERSION = " HTTP/1.1\r\n".getBytes(US_ASCII);
    private static final byte[] HOST = "host".getBytes(US_ASCII);
    private static final byte[] COOKIE = "cookie".getBytes(US_ASCII);
    private static final byte[] CRUMB = "; ".getBytes(US_ASCII);
    private static final byte[] COLON = ": ".getBytes(US_ASCII);
    private static final byte[] WEBSOCKET =
            "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: ".getBytes(US_ASCII);

    private final HeadBuffer out = new HeadBuffer();

    /** The head that was written last. */
    HeadBuffer head() {
        return out;
    }

    /**
     * Writes a request head that has already been validated.
     *
     * @param pseudo maps each {@link PseudoHeader} constant to the position of that field in {@code in}
     * @param cookies whether the request has cookies
     * @param key the {@code Sec-WebSocket-Key} if the request becomes a WebSocket upgrade, otherwise null
     */
    void write(FieldSection in, int[] pseudo, boolean cookies, byte @Nullable [] key) {
        out.clear();
        boolean webSocket = key != null;
        int authority = pseudo[PseudoHeader.AUTHORITY];
        boolean plainConnect = pseudo[PseudoHeader.PATH] == ABSENT;
        if (webSocket) {
            out.put(GET);
        } else {
            putValue(in, pseudo[PseudoHeader.METHOD]);
        }
        out.put(SPACE);
        putValue(in, plainConnect ? authority : pseudo[PseudoHeader.PATH]);
        out.put(VERSION);
        if (authority != ABSENT) {
            putName(HOST, 0, HOST.length, webSocket);
            putValue(in, authority);
            out.putCrlf();
        }
        for (int i = 0; i < in.count; i++) {
            if (passes(in, i, authority != ABSENT, webSocket)) {
                putName(in.bytes, in.nameStart[i], in.valueStart[i], webSocket);
                putValue(in, i);
                out.putCrlf();
            }
        }
        if (cookies) {
            joinCrumbs(in, webSocket);
        }
        if (key != null) {
            out.put(WEBSOCKET);
            out.put(key);
            out.putCrlf();
        }
        out.putCrlf();
    }

    private static boolean passes(FieldSection in, int field, boolean hostWritten, boolean webSocket) {
        byte[] b = in.bytes;
        int from = in.nameStart[field];
        return switch (in.valueStart[field] - from) {
            case 4 -> !hostWritten || !HeaderField.is(b, from, "host");
            case 6 -> !HeaderField.is(b, from, "cookie");
            case 17 -> !webSocket || !HeaderField.is(b, from, "sec-websocket-key");
            default -> b[from] != ':';
        };
    }

    /** Combines all {@code cookie} fields into a single header, as HTTP/1.1 requires (RFC 9113, 8.2.3). */
    private void joinCrumbs(FieldSection in, boolean webSocket) {
        boolean first = true;
        for (int i = 0; i < in.count; i++) {
            int from = in.nameStart[i];
            if (in.valueStart[i] - from == 6 && HeaderField.is(in.bytes, from, "cookie")) {
                if (first) {
                    putName(COOKIE, 0, COOKIE.length, webSocket);
                } else {
                    out.put(CRUMB);
                }
                first = false;
                putValue(in, i);
            }
        }
        out.putCrlf();
    }

    /**
     * Writes a lower-case name and its colon. In a WebSocket handshake, the name is spelt as in RFC 6455, because some
     * devices compare names letter by letter. Other proxies let browsers use HTTP/1.1, which keeps that spelling.
     */
    private void putName(byte[] b, int start, int end, boolean webSocket) {
        if (webSocket) {
            out.put(capitalized(b, start, end).replace("Websocket", "WebSocket").getBytes(US_ASCII));
        } else {
            out.put(b, start, end);
        }
        out.put(COLON);
    }

    private static String capitalized(byte[] b, int start, int end) {
        StringBuilder name = new StringBuilder();
        for (int i = start; i < end; i++) {
            boolean startsWord = i == start || b[i - 1] == '-';
            name.append(startsWord ? Character.toUpperCase((char) b[i]) : (char) b[i]);
        }
        return name.toString();
    }

    private void putValue(FieldSection in, int field) {
        out.put(in.bytes, in.valueStart[field], in.valueEnd[field]);
    }

    /** Numbers for the pseudo-header fields of a request (RFC 9113, 8.3.1; RFC 8441, 4). */
    static final class PseudoHeader {
        static final int METHOD = 0;
        static final int SCHEME = 1;
        static final int AUTHORITY = 2;
        static final int PATH = 3;
        static final int PROTOCOL = 4;
        static final int COUNT = 5;
        static final int UNKNOWN = -1;

        private PseudoHeader() {}

        /** Returns the constant for a lower-case pseudo-header name. */
        static int of(byte[] b, int start, int end) {
            return switch (end - start) {
                case 5 -> is(b, start, ":path") ? PATH : UNKNOWN;
                case 7 -> is(b, start, ":method") ? METHOD : is(b, start, ":scheme") ? SCHEME : UNKNOWN;
                case 9 -> is(b, start, ":protocol") ? PROTOCOL : UNKNOWN;
                case 10 -> is(b, start, ":authority") ? AUTHORITY : UNKNOWN;
                default -> UNKNOWN;
            };
        }

        private static boolean is(byte[] b, int start, String word) {
            // HTTP/2 requires lower-case names, but HeaderField.is ignores case. That is harmless, because names with
            // upper-case letters were rejected earlier.
            return HeaderField.is(b, start, word);
        }
    }
}
