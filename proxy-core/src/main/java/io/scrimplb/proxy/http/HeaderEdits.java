package io.scrimplb.proxy.http;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** An ordered list of header edits for one message. Instances are reused and are not thread-safe. */
public final class HeaderEdits {
    private static final HeaderEdit[] NONE = {};

    private final boolean anySpelling;
    private HeaderEdit[] edits = NONE;
    private int count;
    private boolean dependsOnStatus;
    private List<String> reservedCookies = List.of();
    private @Nullable IdentityHeaders identity;

    private HeaderEdits(boolean anySpelling) {
        this.anySpelling = anySpelling;
    }

    /**
     * Creates an edit list for requests. Setting or removing a header such as {@code X-Foo} also removes {@linkplain
     * HeaderField#isSpellingOf alternative spellings} such as {@code X_Foo}, because some applications cannot tell them
     * apart.
     */
    public static HeaderEdits ofRequest() {
        return new HeaderEdits(true);
    }

    /**
     * Creates an edit list for responses. Editing a header such as {@code X-Foo} does not affect a similar name such as
     * {@code X_Foo}, because clients treat the two as different headers.
     */
    public static HeaderEdits ofResponse() {
        return new HeaderEdits(false);
    }

    /** Appends an edit. If it sets or removes a header, it overrides all earlier edits of that header. */
    public void put(HeaderEdit edit) {
        if (!setsReservedCookie(edit)) {
            dependsOnStatus |= edit.dependsOnStatus();
            append(edit, !edit.dependsOnStatus());
        }
    }

    /** Appends the edits of another list as they are. */
    public void addAll(HeaderEdits others) {
        for (int i = 0; i < others.count; i++) {
            append(others.edits[i], false);
        }
    }

    /** Inserts an edit before all others, so that it overrides none of them. */
    public void putFirst(HeaderEdit edit) {
        append(edit, false);
        System.arraycopy(edits, 0, edits, 1, count - 1);
        edits[0] = edit;
    }

    /** Replaces an edit without changing the order. Does nothing if a later edit has overridden {@code placeholder}. */
    public void replace(HeaderEdit placeholder, HeaderEdit edit) {
        for (int i = 0; i < count; i++) {
            if (edits[i] == placeholder && !setsReservedCookie(edit)) {
                edits[i] = edit;
                return;
            }
        }
    }

    /** Discards the edits that are limited to other statuses. Must be called before the edits are applied to a response. */
    public void selectStatus(int status) {
        if (!dependsOnStatus) {
            return;
        }
        HeaderEdit[] candidates = Arrays.copyOf(edits, count);
        Arrays.fill(edits, null);
        count = 0;
        for (HeaderEdit edit : candidates) {
            if (edit.appliesTo(status)) {
                append(edit, true);
            }
        }
    }

    private void append(HeaderEdit edit, boolean overrides) {
        int kept = 0;
        for (int i = 0; i < count; i++) {
            if (!overrides || !edits[i].isUndoneBy(edit)) {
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
            // Release the edits, because a value with expanded placeholders can be large.
            Arrays.fill(edits, null);
        }
        count = 0;
        dependsOnStatus = false;
        reservedCookies = List.of();
        identity = null;
    }

    /**
     * Causes identity headers, such as {@code Remote-User}, to be removed from the request's trailers. Not even a
     * trusted proxy may send them as trailers.
     */
    public void guardTrailer(IdentityHeaders forbidden) {
        identity = forbidden;
    }

    /** Returns whether the trailer field whose name is in the given range of bytes has to be removed. */
    boolean dropsFromTrailer(byte[] b, int nameStart, int nameEnd) {
        return drops(b, nameStart, nameEnd)
                || (identity != null && identity.forbids(IdentityHeaders.Sender.CLIENT, b, nameStart, nameEnd));
    }

    /**
     * Reserves cookie name prefixes, so that the application cannot overwrite the proxy's own cookies. Header edits
     * added after this call cannot set these cookies either. See {@link #dropReserved}.
     */
    public void reserveCookies(List<String> beginnings) {
        reservedCookies = beginnings;
    }

    /** Drops any {@code Set-Cookie} header whose cookie name is reserved for the proxy. */
    public void dropReserved(HeaderLines lines) {
        for (int i = 0; !reservedCookies.isEmpty() && i < lines.count; i++) {
            if (setsReservedCookie(lines.bytes, lines.nameStart[i], lines.nameEnd[i], lines.valueEnd[i])) {
                lines.kind[i] = HeaderField.HOP_BY_HOP;
            }
        }
    }

    private boolean setsReservedCookie(HeaderEdit edit) {
        return setsReservedCookie(edit.line(), 0, edit.nameLength(), edit.line().length);
    }

    /**
     * Returns whether a header sets a cookie whose name is reserved for the proxy. Leading equals signs are skipped,
     * because a browser stores {@code =name=value} as a nameless cookie and sends it back as {@code name=value}.
     */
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

    /** Returns whether any edit concerns a header. The name is case-insensitive. */
    public boolean changes(String name) {
        for (int i = 0; i < count; i++) {
            if (edits[i].name().equalsIgnoreCase(name)) {
                return true;
            }
        }
        return false;
    }

    public int count() {
        return count;
    }

    public HeaderEdit get(int index) {
        return edits[index];
    }

    /** Returns whether the edits remove the header whose name is in the given byte range. */
    public boolean drops(byte[] b, int nameStart, int nameEnd) {
        for (int i = 0; i < count; i++) {
            if (edits[i].replaces(b, nameStart, nameEnd, anySpelling)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the total size in bytes of the header lines that the edits add. */
    public int bytes() {
        int bytes = 0;
        for (int i = 0; i < count; i++) {
            bytes += edits[i].line().length;
        }
        return bytes;
    }

    /**
     * Returns a copy of {@code headers} with the edits applied.
     *
     * @param fixed receives a lower-case header name, and returns true if edits to that header must be skipped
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

    /** Writes the header lines that the edits add. */
    public void write(HeadBuffer out) {
        for (int i = 0; i < count; i++) {
            out.put(edits[i].line());
        }
    }
}
