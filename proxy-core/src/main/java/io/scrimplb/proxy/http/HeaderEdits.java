package io.scrimplb.proxy.http;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Changes to the header of one message, in the order in which they were asked for. Used again for the next message; not thread-safe. */
public final class HeaderEdits {
    private static final HeaderEdit[] NONE = {};

    private final boolean anySpelling;
    private HeaderEdit[] edits = NONE;
    private int count;
    private List<String> reservedCookies = List.of();
    private @Nullable IdentityHeaders identity;

    private HeaderEdits(boolean anySpelling) {
        this.anySpelling = anySpelling;
    }

    /** For a request. To set or remove a field also removes its {@linkplain HeaderField#isSpellingOf other spellings}. */
    public static HeaderEdits ofRequest() {
        return new HeaderEdits(true);
    }

    /** For a response. Clients tell spellings apart. */
    public static HeaderEdits ofResponse() {
        return new HeaderEdits(false);
    }

    /** Adds a change. It also applies to the lines that earlier ones add. */
    public void put(HeaderEdit edit) {
        if (setsReservedCookie(edit.line(), 0, edit.nameLength(), edit.line().length)) {
            return;
        }
        int kept = 0;
        for (int i = 0; i < count; i++) {
            if (!edits[i].isUndoneBy(edit)) {
                edits[kept++] = edits[i];
            }
        }
        if (kept == edits.length) {
            edits = Arrays.copyOf(edits, Math.max(4, kept * 2));
        }
        edits[kept] = edit;
        count = kept + 1;
    }

    public void clear() {
        if (count > 0) {
            // A line with placeholders can be long.
            Arrays.fill(edits, null);
        }
        count = 0;
        reservedCookies = List.of();
        identity = null;
    }

    /** Causes the given identity headers to be removed from the request's trailer, even if the sender is trusted. */
    public void guardTrailer(IdentityHeaders forbidden) {
        identity = forbidden;
    }

    /** Returns whether the trailer field whose name is in the given range of bytes has to be removed. */
    boolean dropsFromTrailer(byte[] b, int nameStart, int nameEnd) {
        return drops(b, nameStart, nameEnd)
                || (identity != null && identity.forbids(IdentityHeaders.Sender.CLIENT, b, nameStart, nameEnd));
    }

    /** Keeps the application and later changes from setting cookies whose names begin with one of these. See {@link #dropReserved}. */
    public void reserveCookies(List<String> beginnings) {
        reservedCookies = beginnings;
    }

    /** Drops the lines of an application's response that set a reserved cookie. */
    public void dropReserved(HeaderLines lines) {
        for (int i = 0; !reservedCookies.isEmpty() && i < lines.count; i++) {
            if (setsReservedCookie(lines.bytes, lines.nameStart[i], lines.nameEnd[i], lines.valueEnd[i])) {
                lines.kind[i] = HeaderField.HOP_BY_HOP;
            }
        }
    }

    /** A browser sends a cookie without a name back as its value alone, so an equals sign in front hides nothing. */
    private boolean setsReservedCookie(byte[] b, int nameStart, int nameEnd, int end) {
        if (reservedCookies.isEmpty() || end <= nameEnd || !Ascii.equals(b, nameStart, nameEnd, "set-cookie")) {
            return false;
        }
        int start = nameEnd + 1;
        while (start < end && (Ascii.isBlank(b[start]) || b[start] == '=')) {
            start++;
        }
        return reservedCookies.stream()
                .anyMatch(new String(b, start, end - start, StandardCharsets.ISO_8859_1)::startsWith);
    }

    public int count() {
        return count;
    }

    public HeaderEdit get(int index) {
        return edits[index];
    }

    /** Whether a line of the message, named by these bytes, is left out. */
    public boolean drops(byte[] b, int nameStart, int nameEnd) {
        for (int i = 0; i < count; i++) {
            if (edits[i].replaces(b, nameStart, nameEnd, anySpelling)) {
                return true;
            }
        }
        return false;
    }

    /** Length of all new lines. */
    public int bytes() {
        int bytes = 0;
        for (int i = 0; i < count; i++) {
            bytes += edits[i].line().length;
        }
        return bytes;
    }

    /**
     * Returns headers with the changes.
     *
     * @param fixed whether a field must stay as it is, by its name in lower case
     */
    public List<HttpHeader> applyTo(List<HttpHeader> headers, Predicate<String> fixed) {
        List<HttpHeader> edited = new ArrayList<>(headers);
        for (int i = 0; i < count; i++) {
            if (!fixed.test(edits[i].name())) {
                edits[i].applyTo(edited);
            }
        }
        return List.copyOf(edited);
    }

    /** Writes the new lines. */
    public void write(HeadBuffer out) {
        for (int i = 0; i < count; i++) {
            out.put(edits[i].line());
        }
    }
}
