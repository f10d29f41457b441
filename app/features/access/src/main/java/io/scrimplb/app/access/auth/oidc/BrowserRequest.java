package io.scrimplb.app.access.auth.oidc;

import io.scrimplb.proxy.filter.FilteredRequest;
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

/**
 * Gives the login code access to a request's URL, headers and cookies. It reads them from the underlying {@link
 * FilteredRequest}, so it must not be used once that object is no longer valid.
 */
public final class BrowserRequest {

    /**
     * A cookie name prefix. Browsers accept such cookies only over HTTPS and only from the exact host (RFC 6265bis,
     * 4.1.3.2).
     */
    private static final String HOST_ONLY = "__Host-";

    /**
     * The only query parameters that are kept from an OpenID Connect callback. Keeping all of them would let a client
     * tie up memory: a query with thousands of parameters grows to 30 times its size when parsed.
     */
    private static final Set<String> PARAMETERS = Set.of("code", "state", "iss", "error");

    private static final int MAX_PARAMETER_CHARS = 4096;

    private final RequestHead head;
    private final boolean secure;
    private final String host;

    public BrowserRequest(FilteredRequest request) {
        this(request.head(), request.isHttps());
    }

    BrowserRequest(RequestHead head, boolean secure) {
        this.head = head;
        this.secure = secure;
        this.host = head.host().toLowerCase(Locale.ROOT);
    }

    boolean secure() {
        return secure;
    }

    String host() {
        return host;
    }

    /** Returns the scheme and host. The port is omitted because browsers send a host's cookies to all of its ports. */
    public String site() {
        return scheme() + host;
    }

    /** Returns the scheme, host and port. */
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

    /** Returns the path exactly as the client sent it. */
    public String path() {
        return head.text(head.pathStart, head.pathEnd);
    }

    /** Returns the path and query exactly as the client sent them. */
    public String target() {
        return head.text(head.pathStart, head.targetEnd);
    }

    /**
     * Returns the query parameters of the provider's callback. Returns an empty map if any of them is repeated, too
     * long or invalid (RFC 6749, 3.1).
     */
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

    /**
     * Returns whether the browser is navigating to a page. Only such requests can be redirected to the identity
     * provider.
     */
    public boolean navigates() {
        return head.methodIs("GET")
                && head.upgradeLine == -1
                && header("accept").contains("text/html")
                && !header("x-requested-with").equalsIgnoreCase("XMLHttpRequest")
                && !header("sec-fetch-mode").endsWith("cors");
    }

    /** Returns whether a page from another origin initiated this request. */
    public boolean isCrossOrigin() {
        String site = header("sec-fetch-site");
        String origin = header("origin");
        return site.isEmpty() ? !origin.isEmpty() && !origin.equals(origin()) : !site.equals("same-origin");
    }

    private String header(String name) {
        return String.join(",", head.values(name));
    }

    /**
     * Finds up to {@code limit} cookies that start with {@code beginning}, and returns the rest of each. For example,
     * "id=" yields "42" for the cookie "id=42". Over HTTPS, our cookie names have the prefix "__Host-", which this
     * method adds to {@code beginning} automatically.
     */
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

    /** Returns a {@code Set-Cookie} header value. A duration of zero deletes the cookie. */
    public String setCookie(String name, String value, Duration time) {
        return (secure ? HOST_ONLY : "") + name + "=" + value + "; Path=/; Max-Age=" + time.toSeconds()
                + "; HttpOnly; SameSite=Lax" + (secure ? "; Secure" : "");
    }
}
