package io.scrimplb.proxy.http;

/**
 * Character classes and comparisons for HTTP/1.x heads (RFC 9110, 5.5 and 5.6.2; RFC 9112, 3). String arguments must be
 * in lower case.
 */
public final class Ascii {
    private static final byte TOKEN = 1;
    private static final byte TARGET = 2;
    private static final byte VALUE = 4;
    private static final byte HOST = 8;
    private static final byte[] CLASSES = classes();

    private Ascii() {}

    public static boolean isToken(byte b) {
        return (CLASSES[b & 0xff] & TOKEN) != 0;
    }

    /**
     * Returns the index of the first byte that is not allowed in a request target, or {@code to} if there is none.
     *
     * <p>A target consists of visible ASCII except {@code #}, since a request has no fragment. The query may also contain
     * bytes above 127, which clients such as curl do not encode. The path may not, because applications disagree about
     * the character set of such bytes, and routes and filters depend on the path.
     */
    public static int targetEnd(byte[] bytes, int from, int to) {
        boolean inQuery = false;
        for (int at = from; at < to; at++) {
            byte b = bytes[at];
            if ((CLASSES[b & 0xff] & TARGET) == 0 && !(inQuery && b < 0)) {
                return at;
            }
            inQuery |= b == '?';
        }
        return to;
    }

    /** Returns whether a byte may appear in a header value: visible ASCII, space, tab, or a byte above 127. */
    public static boolean isValue(byte b) {
        return (CLASSES[b & 0xff] & VALUE) != 0;
    }

    /** Returns whether a byte may appear in a host name: a letter, a digit or one of {@code - . _ ~}. */
    public static boolean isHost(byte b) {
        return (CLASSES[b & 0xff] & HOST) != 0;
    }

    /** The value of a hexadecimal digit, or -1. */
    public static int hex(byte b) {
        if (b >= '0' && b <= '9') {
            return b - '0';
        }
        int folded = b | 0x20;
        return folded >= 'a' && folded <= 'f' ? folded - 'a' + 10 : -1;
    }

    public static boolean isDigit(byte b) {
        return b >= '0' && b <= '9';
    }

    /** Returns whether a byte range equals a word, ignoring case. */
    public static boolean equals(byte[] b, int start, int end, String word) {
        return end - start == word.length() && HeaderField.is(b, start, word);
    }

    /** Returns whether the range is {@code word}, in exactly that case. */
    public static boolean equalsExactly(byte[] b, int start, int end, String word) {
        if (end - start != word.length()) {
            return false;
        }
        for (int i = 0; i < word.length(); i++) {
            if (b[start + i] != word.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether a byte range starts with a word, ignoring case. */
    public static boolean startsWith(byte[] b, int start, int end, String word) {
        return end - start >= word.length() && HeaderField.is(b, start, word);
    }

    public static boolean sameIgnoringCase(byte[] b, int start, int end, int otherStart, int otherEnd) {
        if (end - start != otherEnd - otherStart) {
            return false;
        }
        for (int i = 0; i < end - start; i++) {
            if (lower(b[start + i]) != lower(b[otherStart + i])) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns whether the comma-separated list in the byte range contains {@code token}, ignoring case. An element with
     * parameters, such as {@code token;q=1}, does not match.
     */
    public static boolean listHas(byte[] b, int start, int end, String token) {
        return count(b, start, end, token, false) > 0;
    }

    /** Counts the occurrences of a token in a comma-separated list, ignoring case and parameters. */
    public static int countInList(byte[] b, int start, int end, String token) {
        return count(b, start, end, token, true);
    }

    private static int count(byte[] b, int start, int end, String token, boolean parameters) {
        int count = 0;
        int at = start;
        while (at < end) {
            int comma = at;
            int to = -1;
            while (comma < end && b[comma] != ',') {
                if (parameters && b[comma] == ';' && to < 0) {
                    to = comma;
                }
                comma++;
            }
            int from = at;
            to = to < 0 ? comma : to;
            while (from < to && isBlank(b[from])) {
                from++;
            }
            while (to > from && isBlank(b[to - 1])) {
                to--;
            }
            if (equals(b, from, to, token)) {
                count++;
            }
            at = comma + 1;
        }
        return count;
    }

    /** Returns whether a byte range contains a word, ignoring case. */
    public static boolean contains(byte[] b, int start, int end, String word) {
        for (int i = start; i <= end - word.length(); i++) {
            if (HeaderField.is(b, i, word)) {
                return true;
            }
        }
        return false;
    }

    public static boolean isBlank(byte b) {
        return b == ' ' || b == '\t';
    }

    /** Converts an ASCII letter to lower case, and leaves every other byte as it is. */
    public static byte lower(byte b) {
        return b >= 'A' && b <= 'Z' ? (byte) (b + 32) : b;
    }

    private static byte[] classes() {
        byte[] classes = new byte[256];
        for (int c = 0; c < 256; c++) {
            boolean alphanumeric = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
            if (alphanumeric || (c > 0 && c < 127 && "!#$%&'*+-.^_`|~".indexOf(c) >= 0)) {
                classes[c] |= TOKEN;
            }
            if (alphanumeric || c == '-' || c == '.' || c == '_' || c == '~') {
                classes[c] |= HOST;
            }
            if (c > 0x20 && c < 0x7f && c != '#') {
                classes[c] |= TARGET;
            }
            if (c == '\t' || (c >= 0x20 && c != 0x7f)) {
                classes[c] |= VALUE;
            }
        }
        return classes;
    }
}
