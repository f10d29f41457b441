package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Copies the parts of a request head that the access log may need, because the next request overwrites the head. Most
 * requests are not logged, so strings are created only on demand. Instances are reused.
 */
final class LoggedRequest {
    /** Initial buffer size, which is enough for most requests. */
    private static final int USUAL_BYTES = 512;

    /** Maximum length of the path and of each header in an abbreviated record. */
    private static final int MAX_ABBREVIATED_BYTES = 256;

    /** The OAuth 2 and OpenID Connect query parameters whose values are masked. */
    private static final String TOKENS = "access_token|id_token|id_token_hint";

    private static final Pattern TOKEN = Pattern.compile("([?&](?:" + TOKENS + ")=)[^&]*");
    private static final Pattern CALLBACK_SECRET = Pattern.compile("([?&](?:code|state|" + TOKENS + ")=)[^&]*");

    private byte[] bytes = new byte[USUAL_BYTES];
    private int methodEnd;
    private int pathEnd;
    private int hostEnd;
    private int agentEnd;
    private int refererEnd;
    private String protocol = "";

    /** @param all whether to record the query, and long texts in full */
    void take(RequestHead head, boolean all) {
        int limit = all ? Integer.MAX_VALUE : MAX_ABBREVIATED_BYTES;
        protocol = head.protocol();
        methodEnd = put(head, 0, head.methodEnd, limit, 0);
        pathEnd = put(head, head.pathStart, all ? head.targetEnd : head.pathEnd, limit, methodEnd);
        hostEnd = put(head, head.hostStart, head.hostEnd, limit, pathEnd);
        agentEnd = putHeader(head, "user-agent", limit, hostEnd);
        refererEnd = putHeader(head, "referer", limit, agentEnd);
    }

    /** Copies the last value of a header, if there is one. */
    private int putHeader(RequestHead head, String name, int limit, int at) {
        HeaderLines lines = head.lines;
        for (int i = lines.count - 1; i >= 0; i--) {
            if (Ascii.equals(head.bytes, lines.nameStart[i], lines.nameEnd[i], name)) {
                return put(head, lines.valueStart[i], lines.valueEnd[i], limit, at);
            }
        }
        return at;
    }

    private int put(RequestHead head, int from, int to, int limit, int at) {
        int end = at + Math.min(limit, to - from);
        if (end > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(end, 2 * bytes.length));
        }
        System.arraycopy(head.bytes, from, bytes, at, end - at);
        return end;
    }

    /** Shrinks the buffer if a long request has enlarged it. */
    void drop() {
        if (bytes.length > USUAL_BYTES) {
            bytes = new byte[USUAL_BYTES];
        }
    }

    int capacity() {
        return bytes.length;
    }

    String method() {
        return text(0, methodEnd);
    }

    /**
     * Returns the path and query, with login secrets masked and bytes above 127 percent-encoded. An empty path is
     * returned as a slash.
     */
    String path() {
        boolean starts = pathEnd > methodEnd && bytes[methodEnd] != '?';
        String target = RequestPath.encodeNonAscii(text(methodEnd, pathEnd));
        return masked(starts ? target : "/" + target);
    }

    String pathWithoutQuery() {
        int end = methodEnd;
        while (end < pathEnd && bytes[end] != '?') {
            end++;
        }
        return text(methodEnd, end);
    }

    /**
     * Masks OAuth secrets in a query string, whether the login is handled by the proxy or by the application.
     * Parameters named {@code code} and {@code state} have many other uses, so they are masked only if the URL looks
     * like an OAuth callback.
     */
    private static String masked(String target) {
        if (target.indexOf('?') < 0) {
            return target;
        }
        boolean callback = target.contains("callback") || (target.contains("code=") && target.contains("state="));
        return (callback ? CALLBACK_SECRET : TOKEN).matcher(target).replaceAll("$1***");
    }

    /** Returns the host without the port, or null if the client sent none. */
    @Nullable
    String host() {
        return hostEnd > pathEnd ? text(pathEnd, hostEnd) : null;
    }

    @Nullable
    String userAgent() {
        return agentEnd > hostEnd ? text(hostEnd, agentEnd) : null;
    }

    /** Returns the referrer with login secrets masked, or null if there is none. */
    @Nullable
    String referer() {
        return refererEnd > agentEnd ? masked(text(agentEnd, refererEnd)) : null;
    }

    String protocol() {
        return protocol;
    }

    private String text(int from, int to) {
        return new String(bytes, from, to - from, StandardCharsets.ISO_8859_1);
    }
}
