package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.RequestHead;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A copy of the parts of a request's head that its record may need, because the next request overwrites the head. Most requests need no
 * record, so the texts are only made if somebody asks. Used again for each request.
 */
final class LoggedRequest {
    /** Enough for most requests. */
    private static final int USUAL_BYTES = 512;

    /** Bytes of the path that are kept without an access log. */
    private static final int MAX_PATH = 256;

    /** Parameters of OAuth 2 and OpenID Connect. */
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

    /** @param all whether to keep the whole target, the user agent and the referrer, else only the beginning of the path without the query */
    void take(RequestHead head, boolean all) {
        protocol = head.protocol();
        methodEnd = put(head, 0, head.methodEnd, 0);
        int end = all ? head.targetEnd : Math.min(head.pathEnd, head.pathStart + MAX_PATH);
        pathEnd = put(head, head.pathStart, end, methodEnd);
        hostEnd = put(head, head.hostStart, head.hostEnd, pathEnd);
        agentEnd = all ? putHeader(head, "user-agent", hostEnd) : hostEnd;
        refererEnd = all ? putHeader(head, "referer", agentEnd) : agentEnd;
    }

    /** Copies the last value of a header, if there is one. */
    private int putHeader(RequestHead head, String name, int at) {
        HeaderLines lines = head.lines;
        for (int i = lines.count - 1; i >= 0; i--) {
            if (Ascii.equals(head.bytes, lines.nameStart[i], lines.nameEnd[i], name)) {
                return put(head, lines.valueStart[i], lines.valueEnd[i], at);
            }
        }
        return at;
    }

    private int put(RequestHead head, int from, int to, int at) {
        int end = at + to - from;
        if (end > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(end, 2 * bytes.length));
        }
        System.arraycopy(head.bytes, from, bytes, at, to - from);
        return end;
    }

    /** Frees what a long request needed. */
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

    /** As the client sent it, but at least a slash, and without the secrets of a login. */
    String path() {
        boolean starts = pathEnd > methodEnd && bytes[methodEnd] != '?';
        return masked(starts ? text(methodEnd, pathEnd) : "/" + text(methodEnd, pathEnd));
    }

    /** Covers the logins of applications too. Elsewhere, {@code code} and {@code state} alone are harmless names. */
    private static String masked(String target) {
        if (target.indexOf('?') < 0) {
            return target;
        }
        boolean callback = target.contains("callback") || (target.contains("code=") && target.contains("state="));
        return (callback ? CALLBACK_SECRET : TOKEN).matcher(target).replaceAll("$1***");
    }

    /** Without the port; null if the client named none. */
    @Nullable
    String host() {
        return hostEnd > pathEnd ? text(pathEnd, hostEnd) : null;
    }

    @Nullable
    String userAgent() {
        return agentEnd > hostEnd ? text(hostEnd, agentEnd) : null;
    }

    /** Without the secrets of a login. */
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
