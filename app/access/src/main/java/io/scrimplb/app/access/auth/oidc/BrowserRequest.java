package io.scrimplb.app.access.auth.oidc;

import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.ParsedRequest;
import io.scrimplb.proxy.http.Cookies;
import io.scrimplb.proxy.http.RequestHead;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** What a login reads of a request. Valid as long as the {@link FilteredRequest}. */
public final class BrowserRequest {

    /** Only the host itself can set a cookie with this prefix, and only by HTTPS (RFC 6265bis, 4.1.3.2). */
    private static final String HOST_ONLY = "__Host-";

    /** A callback keeps its parameters while it waits for the provider. Thousands of others would take 30 times their length. */
    private static final Set<String> PARAMETERS = Set.of("code", "state", "iss", "error");

    private static final int MAX_PARAMETER_CHARS = 4096;

    private final RequestHead head;
    private final boolean secure;
    private final String host;

    public BrowserRequest(FilteredRequest filtered) {
        this(ParsedRequest.of(filtered).head(), ParsedRequest.of(filtered).isHttps());
    }

    BrowserRequest(RequestHead head, boolean secure) {
        this.head = head;
        this.secure = secure;
        this.host = head.text(head.hostStart, head.hostEnd).toLowerCase(Locale.ROOT);
    }

    boolean secure() {
        return secure;
    }

    String host() {
        return host;
    }

    /** Scheme and host. Browsers send the cookies of a host to all its ports. */
    public String site() {
        return scheme() + host;
    }

    /** Scheme, host and port. */
    public String origin() {
        String authority = head.text(head.authorityStart, head.authorityEnd).toLowerCase(Locale.ROOT);
        return scheme() + authority.replaceFirst(secure ? ":443$" : ":80$", "");
    }

    private String scheme() {
        return secure ? "https://" : "http://";
    }

    public boolean methodIs(String method) {
        return head.methodIs(method);
    }

    /** As the client wrote it. */
    public String path() {
        return head.text(head.pathStart, head.pathEnd);
    }

    /** Path and query as the client wrote them. */
    public String target() {
        return head.text(head.pathStart, head.targetEnd);
    }

    /** The parameters of a provider's response. Empty if one is repeated, too long or not valid (RFC 6749, 3.1). */
    public Map<String, String> parameters() {
        Map<String, String> all = new HashMap<>();
        for (String pair : head.text(Math.min(head.pathEnd + 1, head.targetEnd), head.targetEnd)
                .split("&", -1)) {
            String[] parts = pair.split("=", 2);
            try {
                String value = parts.length == 2 ? URLDecoder.decode(parts[1], StandardCharsets.UTF_8) : "";
                if (PARAMETERS.contains(parts[0])
                        && (value.length() > MAX_PARAMETER_CHARS || all.put(parts[0], value) != null)) {
                    return Map.of();
                }
            } catch (IllegalArgumentException badEscape) {
                return Map.of();
            }
        }
        return all;
    }

    /** Whether a browser asks for a page to show. Only then a redirect to the provider can succeed. */
    public boolean navigates() {

        return head.methodIs("GET")
                && head.upgradeLine == -1
                && header("accept").contains("text/html")
                && !header("x-requested-with").equalsIgnoreCase("XMLHttpRequest")
                && !header("sec-fetch-mode").endsWith("cors");
    }

    /** Whether a page of another origin has made the browser send it. */
    public boolean isCrossOrigin() {
        String site = header("sec-fetch-site");
        String origin = header("origin");
        return site.isEmpty() ? !origin.isEmpty() && !origin.equals(origin()) : !site.equals("same-origin");
    }

    private String header(String name) {
        return String.join(",", head.values(name));
    }

    /** Finds the cookies that begin with a text, and returns the rest of each. By HTTPS, only those with the prefix count. */
    public List<String> cookies(String beginning, int limit) {
        String wanted = (secure ? HOST_ONLY : "") + beginning;
        List<String> found = new ArrayList<>(1);
        for (Cookies cookies = Cookies.of(head); found.size() < limit && cookies.next(); ) {
            if (cookies.startsWith(wanted)) {
                found.add(cookies.after(wanted));
            }
        }
        return found;
    }

    /** A value for {@code Set-Cookie}. A time of zero removes the cookie. */
    public String setCookie(String name, String value, Duration time) {
        return (secure ? HOST_ONLY : "") + name + "=" + value + "; Path=/; Max-Age=" + time.toSeconds()
                + "; HttpOnly; SameSite=Lax" + (secure ? "; Secure" : "");
    }
}
