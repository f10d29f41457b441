package io.scrimplb.proxy.h2;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.ResponseHead;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Validates an HTTP/2 response head (RFC 9113, 8.2 and 8.3.2), converts it to HTTP/1.1 form, and passes it to the
 * normal parser. Each event loop reuses one instance. Not thread-safe.
 */
final class ResponseTranslator {
    private static final byte[] VERSION = "HTTP/1.1 ".getBytes(US_ASCII);
    private static final byte[] COLON = ": ".getBytes(US_ASCII);
    private static final byte[] SPACE = {' '};
    private static final byte[] STATUS = ":status".getBytes(US_ASCII);

    private final HeadBuffer form = new HeadBuffer();

    /**
     * Validates HTTP/2 response headers and stores them in {@code head}.
     *
     * @param answersHead whether the request method was HEAD
     * @param endsStream whether the headers had the END_STREAM flag
     * @return a constant error message, or null on success
     */
    @Nullable
    String translate(FieldSection in, ResponseHead head, boolean answersHead, boolean endsStream) {
        String fault = in.overflown() ? "the response head is too large" : write(in);
        if (fault == null) {
            fault = head.parse(form.array(), form.length());
        }
        if (fault != null) {
            return fault;
        }
        head.http2 = true;
        head.endsStream = endsStream;
        if (head.status == 101 || (head.status < 200 && endsStream)) {
            return "an interim response that ends the stream or has status 101";
        }
        return endsStream && head.lines.contentLength > 0 && !head.bodiless(answersHead)
                ? "a content-length without data"
                : null;
    }

    private @Nullable String write(FieldSection in) {
        form.clear();
        String fault = translateStatus(in);
        for (int i = 1; i < in.count && fault == null; i++) {
            fault = translateField(in, i);
        }
        if (fault == null) {
            form.putCrlf();
        }
        return fault;
    }

    private @Nullable String translateStatus(FieldSection in) {
        if (in.count == 0 || !Arrays.equals(in.bytes, in.nameStart[0], in.valueStart[0], STATUS, 0, STATUS.length)) {
            return "no :status";
        }
        if (in.valueEnd[0] - in.valueStart[0] != 3) {
            return "the status is not three digits";
        }
        form.put(VERSION);
        form.put(in.bytes, in.valueStart[0], in.valueEnd[0]);
        form.put(SPACE);
        form.putCrlf();
        return null;
    }

    private @Nullable String translateField(FieldSection in, int field) {
        byte[] b = in.bytes;
        int from = in.nameStart[field];
        int to = in.valueStart[field];
        // This check also rejects any pseudo-header after :status, because a regular field name cannot contain a colon.
        String fault = FieldRules.regular(in, field);
        if (fault != null) {
            return fault;
        }
        form.put(b, from, to);
        form.put(COLON);
        form.put(b, to, in.valueEnd[field]);
        form.putCrlf();
        return null;
    }
}
