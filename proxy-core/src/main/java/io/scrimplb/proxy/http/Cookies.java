package io.scrimplb.proxy.http;

import java.util.Iterator;
import java.util.List;

/**
 * Iterates over a request's cookies, creating strings only on demand. Supports multiple {@code Cookie} headers, which
 * HTTP/2 clients may send (RFC 9113, 8.2.3). Not thread-safe.
 */
public final class Cookies {
    private final Iterator<String> lines;
    private String line = "";
    private int start;
    private int end;

    /** @param lines values of the header {@code Cookie} */
    public Cookies(List<String> lines) {
        this.lines = lines.iterator();
    }

    public static Cookies of(RequestHead head) {
        return new Cookies(head.values("cookie"));
    }

    /** Moves to the next cookie that is not blank. Returns false if there is none. */
    public boolean next() {
        for (start = end; ; start++) {
            while (start == line.length()) {
                if (!lines.hasNext()) {
                    end = start;
                    return false;
                }
                line = lines.next();
                start = 0;
            }
            if (line.charAt(start) > ' ' && line.charAt(start) != ';') {
                int semicolon = line.indexOf(';', start);
                end = semicolon < 0 ? line.length() : semicolon;
                return true;
            }
        }
    }

    /** Returns whether the current {@code name=value} pair starts with a prefix. */
    public boolean startsWith(String text) {
        return text.length() <= end - start && line.startsWith(text, start);
    }

    /**
     * Returns the current {@code name=value} pair without the given prefix. The pair must {@linkplain #startsWith start
     * with} that prefix.
     */
    public String after(String text) {
        return line.substring(start + text.length(), end);
    }

    /** Appends the current {@code name=value} pair. */
    public void appendTo(StringBuilder text) {
        text.append(line, start, end);
    }
}
