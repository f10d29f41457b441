package io.scrimplb.proxy.exchange;

import io.netty.util.NetUtil;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.filter.ResponseStage;
import io.scrimplb.proxy.filter.RewrittenTarget;
import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.spec.AuthorityText;
import io.scrimplb.proxy.spec.TunnelAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Corrects the redirects of an application that is unaware of the proxy. The endpoint's own address is replaced by the
 * public one, and a client stays on HTTPS when it is sent to {@code http://} on the same host.
 * Instances are reused, so that other responses cost no allocation. Confined to one event loop.
 */
final class PublicLocation implements ResponseStage {
    /** The longest DNS name, followed by a colon and a port. */
    private static final int MAX_AUTHORITY_BYTES = 260;

    /** The scheme, the authority, the path with its query, and the fragment. */
    private static final Pattern URL = Pattern.compile("(?is)(https?)://([^/?#]*+)([^#]*+)(.*)");

    private @Nullable RewrittenTarget rewritten;
    private @Nullable InetSocketAddress endpoint;
    private boolean https;
    private byte[] authority = {};
    private int authorityLength;
    private int hostLength;

    /** The {@link String#hashCode} of the path and query. A collision only leaves a redirect unchanged. */
    private int targetHash;

    private boolean isGetOrHead;

    /** Records the URL of a request. */
    void remember(RequestHead head, boolean overHttps, @Nullable RewrittenTarget target) {
        rewritten = target;
        https = overHttps;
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
        for (int i = head.pathStart; https && i < head.targetEnd; i++) {
            targetHash = 31 * targetHash + (head.bytes[i] & 0xff);
        }
    }

    void clear() {
        authorityLength = 0;
        rewritten = null;
    }

    /** Returns whether a request was recorded, and its response has one {@code Location} that no filter replaces. */
    boolean mayChange(ResponseHead head, HeaderEdits edits, @Nullable Endpoint from) {
        endpoint = from == null ? null : from.address();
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
        Matcher url = URL.matcher(response.header("Location").orElse(""));
        String requested = new String(authority, 0, authorityLength, StandardCharsets.ISO_8859_1);
        if (!url.matches()) {
            return;
        }
        boolean plain = url.group(1).equalsIgnoreCase("http");
        String corrected = (https ? "https://" : "http://") + requested + url.group(3) + url.group(4);
        if (isSameSite(url.group(2), requested) && https) {
            if (plain && !wouldLoop(response.status(), url.group(3))) {
                response.edit(HeaderEdit.set("Location", corrected));
            }
        } else if (!url.group(2).equalsIgnoreCase(requested) && isEndpoint(url.group(2), plain ? 80 : 443)) {
            response.edit(HeaderEdit.set("Location", rewritten == null ? corrected : rewritten.location(corrected)));
        }
    }

    /** An endpoint at the end of a tunnel knows itself as 127.0.0.1. "localhost" may mean the browser's machine. */
    private boolean isEndpoint(String named, int defaultPort) {
        String host = AuthorityText.host(named);
        String port = AuthorityText.port(named, Integer.toString(defaultPort));
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
        if (address == null || endpoint == null || !port.equals(Integer.toString(endpoint.getPort()))) {
            return false;
        }
        InetAddress own = endpoint.getAddress();
        return address.equals(own) || (TunnelAddress.is(own) && host.equals("127.0.0.1"));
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
