package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Starts a new trace if a request has no valid {@code traceparent} header (W3C Trace Context, 3.2 and 4.3). A valid
 * header is forwarded unchanged, because the proxy records no spans of its own.
 */
public record TraceFilter() implements RequestFilter {
    private static final String TRACE_PARENT = "traceparent";
    private static final HeaderEdit NO_STATE = HeaderEdit.remove("tracestate");

    /** Length of a {@code traceparent} value: version, trace ID, parent ID and flags, separated by hyphens. */
    private static final int LENGTH = 2 + 1 + 32 + 1 + 16 + 1 + 2;

    private static final int TRACE_ID = 3;
    private static final int PARENT_ID = 36;
    private static final int FLAGS = 53;

    @Override
    public String name() {
        return TRACE_PARENT;
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        if (!isTraced(request.head())) {
            request.editRequest(HeaderEdit.set(TRACE_PARENT, next()));
            // We have started a new trace, so the client's tracestate header no longer applies.
            request.editRequest(NO_STATE);
        }
        return null;
    }

    /**
     * Generates a {@code traceparent} value. It is flagged as sampled, because most applications would otherwise record
     * nothing.
     */
    private static String next() {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        return "00-" + hex(random.nextLong()) + hex(random.nextLong() | 1) + '-' + hex(random.nextLong() | 1) + "-01";
    }

    private static String hex(long bits) {
        String digits = Long.toHexString(bits);
        return "0".repeat(16 - digits.length()) + digits;
    }

    private static boolean isTraced(RequestHead head) {
        HeaderLines lines = head.lines;
        int found = -1;
        for (int i = 0; i < lines.count; i++) {
            if (Ascii.equals(head.bytes, lines.nameStart[i], lines.nameEnd[i], TRACE_PARENT)) {
                if (found >= 0) {
                    return false;
                }
                found = i;
            }
        }
        return found >= 0 && isValid(head.bytes, lines.valueStart[found], lines.valueEnd[found]);
    }

    private static boolean isValid(byte[] b, int from, int to) {
        int length = to - from;
        if (length < LENGTH || !isHex(b, from, from + 2) || (b[from] == 'f' && b[from + 1] == 'f')) {
            return false;
        }
        // Version 00 of traceparent has a fixed length. Accept extra fields in later versions.
        boolean first = b[from] == '0' && b[from + 1] == '0';
        return (length == LENGTH || (!first && b[from + LENGTH] == '-'))
                && b[from + TRACE_ID - 1] == '-'
                && isId(b, from + TRACE_ID, from + PARENT_ID - 1)
                && b[from + PARENT_ID - 1] == '-'
                && isId(b, from + PARENT_ID, from + FLAGS - 1)
                && b[from + FLAGS - 1] == '-'
                && isHex(b, from + FLAGS, from + LENGTH);
    }

    /** Returns whether the bytes are hexadecimal digits and not all zeros. */
    private static boolean isId(byte[] b, int from, int to) {
        boolean zero = true;
        for (int i = from; i < to; i++) {
            zero &= b[i] == '0';
        }
        return !zero && isHex(b, from, to);
    }

    private static boolean isHex(byte[] b, int from, int to) {
        for (int i = from; i < to; i++) {
            if (!Ascii.isDigit(b[i]) && (b[i] < 'a' || b[i] > 'f')) {
                return false;
            }
        }
        return true;
    }
}
