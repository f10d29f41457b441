package io.scrimplb.proxy.h2;

import io.scrimplb.proxy.h2.Http1HeadWriter.PseudoHeader;
import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.HeaderField;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.HostSyntax;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Validates the head of an HTTP/2 or HTTP/3 request and converts it to HTTP/1.1 form. Both protocols require the same
 * checks (RFC 9113, 8.2 and 8.3; RFC 9114, 4). The HTTP/1.1 parser then applies its own checks to the result. Reused
 * for all requests of an event loop; not thread-safe.
 */
public final class RequestTranslator {
    private static final int ABSENT = Http1HeadWriter.ABSENT;

    /** Used in place of a field index when the field occurs more than once. */
    private static final int SEVERAL = Integer.MAX_VALUE;

    /** The maximum number of digits in a Content-Length, chosen so that the value cannot overflow a long. */
    private static final int MAX_LENGTH_DIGITS = 18;

    private static final LocalReply HOST_DISAGREES = LocalReply.badRequest("the :authority and the Host header differ");
    private static final LocalReply UNKNOWN_PROTOCOL =
            new LocalReply(501, ErrorCause.BAD_REQUEST, "the protocol is not supported", 0);

    private final int[] pseudo = new int[PseudoHeader.COUNT];
    private final Http1HeadWriter form = new Http1HeadWriter();
    private byte @Nullable [] webSocketKey;
    private boolean cookies;
    private boolean expectation;
    private int host;
    private long contentLength;
    private @Nullable LocalReply refusal;

    /**
     * Converts a request head. A well-formed request may still be rejected, so check {@link #refusal} afterwards.
     *
     * @param secure whether the connection uses TLS
     * @param endsStream whether the request has no body
     * @return null if the head is well-formed, or else a constant error message. After an error, the caller must reset
     *     the stream (RFC 9113, 8.1.1)
     */
    public @Nullable String translate(FieldSection in, boolean secure, boolean endsStream) {
        Arrays.fill(pseudo, ABSENT);
        webSocketKey = null;
        cookies = false;
        expectation = false;
        host = ABSENT;
        contentLength = HeaderLines.NO_LENGTH;
        refusal = null;
        String fault = fields(in);
        if (fault == null) {
            fault = translatePseudoHeaders(in, secure, endsStream);
        }
        if (fault == null && refusal == null) {
            form.write(in, pseudo, cookies, webSocketKey);
        }
        return fault;
    }

    /** Returns the error reply for a well-formed but rejected request, or null if it is accepted. */
    public @Nullable LocalReply refusal() {
        return refusal;
    }

    /** The head in HTTP/1.1 form. Valid until the next call of {@link #translate}. */
    public HeadBuffer form() {
        return form.head();
    }

    /**
     * Returns the {@code Sec-WebSocket-Key} generated for a WebSocket request, or null for other requests. HTTP/2 and
     * HTTP/3 clients send no key (RFC 8441), but the HTTP/1.1 form of the request needs one.
     */
    public byte @Nullable [] webSocketKey() {
        return webSocketKey;
    }

    /** The announced size of the body, or {@link HeaderLines#NO_LENGTH}. */
    public long contentLength() {
        return contentLength;
    }

    /** Returns whether the method of the translated request normally has no body, and no header announces one. */
    boolean isLikelyBodiless(FieldSection in) {
        int method = pseudo[PseudoHeader.METHOD];
        return contentLength == HeaderLines.NO_LENGTH
                && !expectation
                && (valueIs(in, method, "GET")
                        || valueIs(in, method, "HEAD")
                        || valueIs(in, method, "DELETE")
                        || valueIs(in, method, "OPTIONS"));
    }

    private @Nullable String fields(FieldSection in) {
        byte[] b = in.bytes;
        boolean regular = false;
        for (int i = 0; i < in.count; i++) {
            int from = in.nameStart[i];
            int to = in.valueStart[i];
            String fault;
            if (to > from && b[from] == ':') {
                fault = regular ? "a pseudo-header field after a regular one" : pseudoHeader(in, i);
            } else {
                regular = true;
                fault = translateField(in, i);
            }
            if (fault == null) {
                fault = FieldRules.unpadded(b, to, in.valueEnd[i]);
            }
            if (fault != null) {
                return fault;
            }
        }
        return null;
    }

    private @Nullable String pseudoHeader(FieldSection in, int field) {
        String fault = FieldRules.name(in.bytes, in.nameStart[field] + 1, in.valueStart[field]);
        if (fault == null) {
            fault = FieldRules.value(in.bytes, in.valueStart[field], in.valueEnd[field]);
        }
        if (fault != null) {
            return fault;
        }
        int which = PseudoHeader.of(in.bytes, in.nameStart[field], in.valueStart[field]);
        if (which == PseudoHeader.UNKNOWN) {
            return "an unknown pseudo-header field";
        }
        if (pseudo[which] != ABSENT) {
            return "a repeated pseudo-header field";
        }
        pseudo[which] = field;
        return null;
    }

    private @Nullable String translateField(FieldSection in, int field) {
        byte[] b = in.bytes;
        int from = in.nameStart[field];
        int to = in.valueStart[field];
        String fault = FieldRules.regular(in, field);
        if (fault != null) {
            return fault;
        }
        switch (to - from) {
            case 2 -> {
                if (HeaderField.is(b, from, "te") && !Ascii.equals(b, to, in.valueEnd[field], "trailers")) {
                    return "a te field other than trailers";
                }
            }
            case 4 -> {
                if (HeaderField.is(b, from, "host")) {
                    host = host == ABSENT ? field : SEVERAL;
                }
            }
            case 6 -> {
                cookies |= HeaderField.is(b, from, "cookie");
                expectation |= HeaderField.is(b, from, "expect");
            }
            case 14 -> {
                return HeaderField.is(b, from, "content-length") ? parseLength(b, to, in.valueEnd[field]) : null;
            }
            default -> {}
        }
        return null;
    }

    private @Nullable String parseLength(byte[] b, int from, int to) {
        if (from == to || to - from > MAX_LENGTH_DIGITS) {
            return "a content-length that is not a number";
        }
        long value = 0;
        for (int i = from; i < to; i++) {
            if (!Ascii.isDigit(b[i])) {
                return "a content-length that is not a number";
            }
            value = value * 10 + (b[i] - '0');
        }
        if (contentLength != HeaderLines.NO_LENGTH && contentLength != value) {
            return "two different content-length fields";
        }
        contentLength = value;
        return null;
    }

    private @Nullable String translatePseudoHeaders(FieldSection in, boolean secure, boolean endsStream) {
        if (pseudo[PseudoHeader.METHOD] == ABSENT) {
            return "no :method";
        }
        byte[] b = in.bytes;
        int method = pseudo[PseudoHeader.METHOD];
        if (!isToken(in, method)) {
            return "a :method that is not a token";
        }
        boolean extended = pseudo[PseudoHeader.PROTOCOL] != ABSENT;
        boolean connect = valueIs(in, method, "CONNECT");
        if (connect && !extended) {
            // A plain CONNECT is not supported, but it is rejected later, when the translated request is parsed as
            // HTTP/1.1. Here we only check that it is well-formed (RFC 9113, 8.5).
            return pseudo[PseudoHeader.SCHEME] == ABSENT
                            && pseudo[PseudoHeader.PATH] == ABSENT
                            && pseudo[PseudoHeader.AUTHORITY] != ABSENT
                            && isTarget(in, pseudo[PseudoHeader.AUTHORITY])
                    ? null
                    : "a CONNECT request that has ':scheme' or ':path', or lacks ':authority'";
        }
        if (extended && !connect) {
            return "a :protocol without CONNECT";
        }
        int scheme = pseudo[PseudoHeader.SCHEME];
        int path = pseudo[PseudoHeader.PATH];
        if (scheme == ABSENT || path == ABSENT) {
            return "no :scheme or no :path";
        }
        if (!isTarget(in, path)) {
            return "a :path that is empty or has a forbidden character";
        }
        byte first = b[in.valueStart[path]];
        if (first != '/' && !(valueIs(in, path, "*") && valueIs(in, method, "OPTIONS"))) {
            return "a :path that does not begin with a slash";
        }
        if (endsStream && contentLength > 0) {
            return "a content-length without data";
        }
        if (extended) {
            return translateExtendedConnect(in, endsStream, secure);
        }
        refusal = refusal(in, secure);
        return null;
    }

    private @Nullable String translateExtendedConnect(FieldSection in, boolean endsStream, boolean secure) {
        if (pseudo[PseudoHeader.AUTHORITY] == ABSENT) {
            return "an extended CONNECT without an :authority";
        }
        if (endsStream || contentLength != HeaderLines.NO_LENGTH) {
            return "an extended CONNECT with a content-length or without a body";
        }
        refusal = valueIs(in, pseudo[PseudoHeader.PROTOCOL], "websocket") ? refusal(in, secure) : UNKNOWN_PROTOCOL;
        webSocketKey = refusal == null ? WebSocketKey.next() : null;
        return null;
    }

    private @Nullable LocalReply refusal(FieldSection in, boolean secure) {
        // A TLS connection requires the scheme "https". A plaintext connection accepts both "http" and "https", because
        // a proxy in front of us may have terminated TLS.
        if (!valueIs(in, pseudo[PseudoHeader.SCHEME], "https")
                && (secure || !valueIs(in, pseudo[PseudoHeader.SCHEME], "http"))) {
            return LocalReply.MISDIRECTED;
        }
        int authority = pseudo[PseudoHeader.AUTHORITY];
        if (authority == ABSENT || host == ABSENT) {
            return null;
        }
        boolean same = host != SEVERAL
                && HostSyntax.agree(
                        in.bytes,
                        in.valueStart[authority],
                        in.valueEnd[authority],
                        in.valueStart[host],
                        in.valueEnd[host],
                        HostSyntax.defaultPort(valueIs(in, pseudo[PseudoHeader.SCHEME], "https")));
        return same ? null : HOST_DISAGREES;
    }

    private static boolean isToken(FieldSection in, int field) {
        for (int i = in.valueStart[field]; i < in.valueEnd[field]; i++) {
            if (!Ascii.isToken(in.bytes[i])) {
                return false;
            }
        }
        return in.valueEnd[field] > in.valueStart[field];
    }

    private static boolean isTarget(FieldSection in, int field) {
        int end = in.valueEnd[field];
        return end > in.valueStart[field] && Ascii.targetEnd(in.bytes, in.valueStart[field], end) == end;
    }

    /** Compares a value, case-sensitively. */
    private static boolean valueIs(FieldSection in, int field, String word) {
        return Ascii.equalsExactly(in.bytes, in.valueStart[field], in.valueEnd[field], word);
    }
}
