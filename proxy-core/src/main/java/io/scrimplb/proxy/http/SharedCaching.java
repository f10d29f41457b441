package io.scrimplb.proxy.http;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps the proxy's cookies out of shared caches. A cache would otherwise hand one client's cookie to other clients
 * (RFC 9111, 7.3).
 */
public final class SharedCaching {
    private static final Pattern PRIVATE = Pattern.compile("(^|,)\\s*+(private|no-store)\\s*+(,|$)");
    private static final Pattern SHARED = Pattern.compile("(^|,)\\s*+(s-maxage|max-age)=\"?0*+[1-9]");
    private static final Pattern PUBLIC = Pattern.compile("(^|,)\\s*+public\\s*+(?=,|$)");
    private static final Pattern STALE = Pattern.compile("(^|,)\\s*+(no-cache|(s-maxage|max-age)=\"?0++\"?)\\s*+(,|$)");
    private static final HeaderEdit ADD_PRIVATE = HeaderEdit.add("Cache-Control", "private");

    private SharedCaching() {}

    /**
     * Tries to mark a response as private, so that shared caches do not store the proxy's cookie (RFC 9111, 4.2.2).
     * This can fail if the application has explicitly asked for shared caching.
     *
     * @param edits receives the header edit
     * @return whether the response is now private
     */
    public static boolean makePrivate(ResponseHead head, HeaderEdits edits) {
        // For a CDN, these two headers override "Cache-Control: private" (RFC 9213). If they allow caching, the
        // response cannot be made private.
        if (isForSharedCaches(
                value("cdn-cache-control", head, edits) + ',' + value("surrogate-control", head, edits), false)) {
            return false;
        }
        String control = value("cache-control", head, edits);
        if (PRIVATE.matcher(control).find()) {
            return true;
        }
        // An invalid date counts as expired (RFC 9111, 5.3).
        Instant expires = HttpDate.parse(value("expires", head, edits)).orElse(Instant.EPOCH);
        boolean shared = isForSharedCaches(control, expires.isAfter(Instant.now()));
        if (shared && value("set-cookie", head, edits).isEmpty()) {
            return false;
        }
        Matcher open = PUBLIC.matcher(control);
        edits.put(open.find() ? HeaderEdit.set("Cache-Control", open.replaceAll("$1private")) : ADD_PRIVATE);
        return true;
    }

    /**
     * Returns whether the application explicitly wants shared caches, such as CDNs, to store the response. {@code
     * public, max-age=0} does not count, because frameworks send it by default.
     */
    private static boolean isForSharedCaches(String control, boolean expiresLater) {
        return SHARED.matcher(control).find()
                || ((expiresLater || PUBLIC.matcher(control).find())
                        && !STALE.matcher(control).find());
    }

    /**
     * Returns the values that a response header will have once {@code edits} are applied, in lower case and joined with
     * commas.
     */
    private static String value(String name, ResponseHead head, HeaderEdits edits) {
        StringJoiner all = new StringJoiner(",");
        for (int i = 0; i < head.lines.count; i++) {
            if (Ascii.equals(head.bytes, head.lines.nameStart[i], head.lines.nameEnd[i], name)
                    && head.passes(i, edits)) {
                all.add(head.value(i));
            }
        }
        for (int i = 0; i < edits.count(); i++) {
            HeaderEdit edit = edits.get(i);
            if (edit.name().equals(name) && edit.line().length > 0) {
                all.add(new String(edit.line(), StandardCharsets.ISO_8859_1)
                        .substring(name.length() + 1)
                        .strip());
            }
        }
        return all.toString().toLowerCase(Locale.ROOT);
    }
}
