package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.ResponseStage;
import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.ResponseHead;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps a client on HTTPS when an application that is unaware of TLS redirects it to {@code http://} on the same host.
 * Instances are reused, so that other responses cost no allocation. Confined to one event loop.
 */
final class HttpsLocation implements ResponseStage {
    /** The longest DNS name, followed by a colon and a port. */
    private static final int MAX_AUTHORITY_BYTES = 260;

    /** The authority, the path with its query, and the fragment. */
    private static final Pattern HTTP_URL = Pattern.compile("(?is)http://([^/?#]*+)([^#]*+)(.*)");

    private byte[] authority = {};
    private int authorityLength;
    private int hostLength;

    /** The {@link String#hashCode} of the path and query. A collision only leaves a redirect unchanged. */
    private int targetHash;

    private boolean isGetOrHead;

    /** Records the URL of a request that arrived over HTTPS. */
    void remember(RequestHead head) {
        int length = head.authorityEnd - head.authorityStart;
        if (length == 0 || length > MAX_AUTHORITY_BYTES) {
            return;
        }
        if (authority.length < length) {
            authority = new byte[length];
        }
        System.arraycopy(head.bytes, head.authorityStart, authority, 0, length);
        authorityLength = length;
        hostLength = head.hostEnd - head.authorityStart;
        isGetOrHead = head.methodIs("GET") || head.methodIs("HEAD");
        targetHash = 0;
        for (int i = head.pathStart; i < head.targetEnd; i++) {
            targetHash = 31 * targetHash + (head.bytes[i] & 0xff);
        }
    }

    void clear() {
        authorityLength = 0;
    }

    /** Returns whether a request was recorded, and its response has one {@code Location} that no filter replaces. */
    boolean mayChange(ResponseHead head, HeaderEdits edits) {
        HeaderLines lines = head.lines;
        int locations = 0;
        for (int i = 0; authorityLength > 0 && i < lines.count; i++) {
            if (Ascii.equals(head.bytes, lines.nameStart[i], lines.nameEnd[i], "location") && head.passes(i, edits)) {
                locations++;
            }
        }
        return locations == 1;
    }

    @Override
    public void onResponse(Response response) {
        Matcher url = HTTP_URL.matcher(response.header("Location").orElse(""));
        String requested = new String(authority, 0, authorityLength, StandardCharsets.ISO_8859_1);
        if (url.matches() && isSameSite(url.group(1), requested) && !wouldLoop(response.status(), url.group(2))) {
            response.edit(HeaderEdit.set("Location", "https://" + requested + url.group(2) + url.group(3)));
        }
    }

    /** Accepts port 80 and the port that the client used. Any other port may belong to a service without TLS. */
    private boolean isSameSite(String named, String requested) {
        String host = requested.substring(0, hostLength);
        return named.equalsIgnoreCase(requested)
                || named.equalsIgnoreCase(requested + ":443")
                || named.equalsIgnoreCase(host)
                || named.equalsIgnoreCase(host + ":80");
    }

    /** Returns whether the client would repeat the same request, as it would for an application that insists on HTTP. */
    private boolean wouldLoop(int status, String target) {
        boolean keepsMethod = status == 307 || status == 308 || (isGetOrHead && status / 100 == 3);
        return keepsMethod && (target.startsWith("/") ? target : "/" + target).hashCode() == targetHash;
    }
}
