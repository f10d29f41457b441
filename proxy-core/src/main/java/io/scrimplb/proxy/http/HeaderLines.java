package io.scrimplb.proxy.http;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Parses and validates header lines in one pass (RFC 9112, 5). The results are offsets into the head's byte array.
 * Instances are reused and are not thread-safe.
 */
public final class HeaderLines {
    /** Value of {@link #contentLength} if the head has none. */
    public static final long NO_LENGTH = -1;

    /** Returned by {@link #parse} if there are more lines than allowed. */
    public static final String TOO_MANY = "too many header lines";

    /** Maximum number of options in the {@code Connection} headers of a message. Each is compared with every line. */
    private static final int MAX_CONNECTION_OPTIONS = 128;

    public byte[] bytes = new byte[0];

    /** Number of parsed lines, which is the number of valid elements in each array. */
    public int count;

    public int[] nameStart = new int[32];
    public int[] nameEnd = new int[32];
    public int[] valueStart = new int[32];
    public int[] valueEnd = new int[32];

    /** The {@link HeaderField} kind of each line. */
    public int[] kind = new int[32];

    public long contentLength;
    public boolean chunked;
    public int transferEncodings;
    public boolean close;
    public boolean keepAlive;
    public boolean connectionUpgrade;

    /** Start of the line that {@link #parse} refused. */
    int faultAt;

    private boolean namesFields;
    private boolean trailer;

    /**
     * Parses a trailer section in the same way as {@link #parse}, except that {@code Content-Length}, {@code
     * Transfer-Encoding} and {@code Connection} are not interpreted.
     */
    @Nullable
    public String parseTrailer(byte[] section, int maxCount) {
        trailer = true;
        return parseLines(section, 0, section.length, maxCount);
    }

    /**
     * Parses header lines from {@code start} up to and including the empty line.
     *
     * @param end the index after the empty line
     * @return null if the lines are valid, otherwise a constant error message
     */
    @Nullable
    public String parse(byte[] head, int start, int end, int maxCount) {
        trailer = false;
        return parseLines(head, start, end, maxCount);
    }

    private @Nullable String parseLines(byte[] head, int start, int end, int maxCount) {
        bytes = head;
        count = 0;
        contentLength = NO_LENGTH;
        chunked = false;
        transferEncodings = 0;
        close = false;
        keepAlive = false;
        connectionUpgrade = false;
        namesFields = false;
        int at = start;
        while (head[at] != '\r') {
            if (count == maxCount) {
                return recordFault(at, TOO_MANY);
            }
            int from = at;
            while (Ascii.isToken(head[at])) {
                at++;
            }
            if (head[at] != ':' || at == from) {
                return recordFault(from, lineFault(head[from], head[at]));
            }
            int nameTo = at++;
            while (Ascii.isBlank(head[at])) {
                at++;
            }
            int valueFrom = at;
            while (Ascii.isValue(head[at])) {
                at++;
            }
            if (head[at] != '\r' || head[at + 1] != '\n') {
                return recordFault(from, "a header value contains a control character or a bare CR or LF");
            }
            int valueTo = at;
            while (valueTo > valueFrom && Ascii.isBlank(head[valueTo - 1])) {
                valueTo--;
            }
            at += 2;
            String fault = add(from, nameTo, valueFrom, valueTo);
            if (fault != null) {
                return recordFault(from, fault);
            }
        }
        if (head[at + 1] != '\n' || at + 2 != end) {
            return recordFault(at, "a bare CR in the header");
        }
        return namesFields ? dropFieldsNamedInConnection() : null;
    }

    private String recordFault(int line, String what) {
        faultAt = line;
        return what;
    }

    private static String lineFault(byte first, byte at) {
        if (Ascii.isBlank(first)) {
            return "a folded header line";
        }
        return Ascii.isBlank(at) ? "a space before the colon of a header" : "a header line without a valid name";
    }

    private @Nullable String add(int nameFrom, int nameTo, int valueFrom, int valueTo) {
        if (count == nameStart.length) {
            grow();
        }
        int fieldKind = HeaderField.kind(bytes, nameFrom, nameTo - nameFrom);
        nameStart[count] = nameFrom;
        nameEnd[count] = nameTo;
        valueStart[count] = valueFrom;
        valueEnd[count] = valueTo;
        kind[count] = fieldKind;
        count++;
        if (trailer) {
            return null;
        }
        if (fieldKind == HeaderField.CONTENT_LENGTH) {
            return parseLength(valueFrom, valueTo);
        }
        if (fieldKind == HeaderField.TRANSFER_ENCODING) {
            transferEncodings++;
            chunked = Ascii.equals(bytes, valueFrom, valueTo, "chunked");
            return chunked && transferEncodings == 1 ? null : "a Transfer-Encoding other than a single 'chunked'";
        }
        if (fieldKind == HeaderField.CONNECTION) {
            parseConnection(valueFrom, valueTo);
        }
        return null;
    }

    /**
     * Parses {@code Content-Length}. It must consist of digits, fit in 63 bits, and agree with any duplicate header
     * (RFC 9112, 6.3).
     */
    private @Nullable String parseLength(int from, int to) {
        if (to == from || to - from > 19) {
            return "Content-Length is not a number";
        }
        long value = 0;
        for (int i = from; i < to; i++) {
            if (!Ascii.isDigit(bytes[i])) {
                return "Content-Length is not a number";
            }
            value = value * 10 + (bytes[i] - '0');
            if (value < 0) {
                return "Content-Length is too large";
            }
        }
        if (contentLength != NO_LENGTH && contentLength != value) {
            return "two different Content-Length headers";
        }
        contentLength = value;
        return null;
    }

    private void parseConnection(int from, int to) {
        // Fast path: most Connection headers are exactly "keep-alive" or "close".
        if (Ascii.equals(bytes, from, to, "keep-alive")) {
            keepAlive = true;
        } else if (Ascii.equals(bytes, from, to, "close")) {
            close = true;
            // Every token in the Connection header also names a header that must not be forwarded. So "Connection:
            // close" means that any header called "Close" must be dropped.
            namesFields = true;
        } else {
            close |= Ascii.listHas(bytes, from, to, "close");
            keepAlive |= Ascii.listHas(bytes, from, to, "keep-alive");
            connectionUpgrade |= Ascii.listHas(bytes, from, to, "upgrade");
            namesFields = true;
        }
    }

    /** Returns an error message if there are too many options, and otherwise null. */
    private @Nullable String dropFieldsNamedInConnection() {
        int options = 0;
        for (int c = 0; c < count; c++) {
            if (kind[c] != HeaderField.CONNECTION) {
                continue;
            }
            int at = valueStart[c];
            while (at < valueEnd[c]) {
                int from = at;
                while (at < valueEnd[c] && Ascii.isToken(bytes[at])) {
                    at++;
                }
                if (at > from) {
                    if (++options > MAX_CONNECTION_OPTIONS) {
                        return recordFault(nameStart[c], "too many options in the Connection header");
                    }
                    drop(from, at);
                }
                at++;
            }
        }
        return null;
    }

    private void drop(int from, int to) {
        for (int i = 0; i < count; i++) {
            boolean may = !HeaderField.protectedFromConnection(kind[i])
                    && kind[i] != HeaderField.CONNECTION
                    && kind[i] != HeaderField.UPGRADE
                    && kind[i] != HeaderField.TE;
            if (may && Ascii.sameIgnoringCase(bytes, from, to, nameStart[i], nameEnd[i])) {
                kind[i] = HeaderField.HOP_BY_HOP;
            }
        }
    }

    /** Returns whether a line is a forwarding header to which each proxy adds an entry, such as {@code Forwarded}. */
    public boolean isForwardingList(int line) {
        int start = nameStart[line];
        int end = nameEnd[line];
        return HeaderField.isForwarding(kind[line])
                && (Ascii.equals(bytes, start, end, "forwarded") || Ascii.contains(bytes, start, end, "forwarded-for"));
    }

    /**
     * Returns whether a line is a forwarding header with a single value that a later line replaces. The last line is the
     * one that the trusted proxy has written, whereas an earlier one may come from its client.
     */
    public boolean isSuperseded(int line) {
        return HeaderField.isForwarding(kind[line]) && !isForwardingList(line) && isRepeatedLater(line);
    }

    public boolean isRepeatedLater(int line) {
        for (int i = line + 1; i < count; i++) {
            if (haveSameName(line, i)) {
                return true;
            }
        }
        return false;
    }

    public boolean haveSameName(int line, int other) {
        return Ascii.sameIgnoringCase(bytes, nameStart[line], nameEnd[line], nameStart[other], nameEnd[other]);
    }

    /** Index after the CRLF of a line. */
    public int lineEnd(int line) {
        // Scan for the line feed, because whitespace may follow the value.
        int at = valueEnd[line];
        while (bytes[at] != '\n') {
            at++;
        }
        return at + 1;
    }

    /** Returns copies of the headers whose indexes match the predicate. */
    public List<HttpHeader> toList(IntPredicate wanted) {
        List<HttpHeader> headers = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            if (wanted.test(i)) {
                headers.add(new HttpHeader(
                        new String(bytes, nameStart[i], nameEnd[i] - nameStart[i], StandardCharsets.US_ASCII),
                        new String(bytes, valueStart[i], valueEnd[i] - valueStart[i], StandardCharsets.ISO_8859_1)));
            }
        }
        return headers;
    }

    private void grow() {
        int size = nameStart.length * 2;
        nameStart = Arrays.copyOf(nameStart, size);
        nameEnd = Arrays.copyOf(nameEnd, size);
        valueStart = Arrays.copyOf(valueStart, size);
        valueEnd = Arrays.copyOf(valueEnd, size);
        kind = Arrays.copyOf(kind, size);
    }

    /** Returns the heap used by the five arrays that describe the lines. It can exceed the size of the lines. */
    public int indexBytes() {
        return 5 * Integer.BYTES * kind.length;
    }
}
