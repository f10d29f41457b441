package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.http.ScriptContext;
import io.scrimplb.proxy.spec.AuthorityText;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Holds a request's rewritten path and host. It also reverses the rewrite in the response's {@code Location} header and
 * cookies. Each instance belongs to one request and is confined to that request's event loop.
 */
public final class RewrittenTarget implements ResponseStage {
    private static final String SET_COOKIE = "Set-Cookie";

    /**
     * Maximum number of bytes that restored prefixes may add to the cookies of one response. A cookie that does not fit is
     * dropped. Without this limit, a long prefix could be copied thousands of times.
     */
    private static final int MAX_COOKIE_GROWTH_BYTES = 16 * 1024;

    /** Scheme, authority, path and the rest of a URL (RFC 3986, B). */
    private static final Pattern URL =
            Pattern.compile("(?:((?i:https?:)?//)([^/?#]*))?(/[^?#]*)?([?#].*)?", Pattern.DOTALL);

    private final String scheme;
    private final String authority;
    private @Nullable String host;
    private @Nullable RequestPath path;
    private boolean preflight;
    private int cookieGrowthBytes;

    /**
     * A rewrite from {@code /shop} to {@code /app} sets {@code outside} to "/shop" and {@code inside} to "/app". The
     * prefixes have no trailing slash, and are null if no prefix was replaced.
     */
    private @Nullable String inside;

    private @Nullable String outside;

    /** @param secure whether the client uses https */
    public RewrittenTarget(RequestHead head, boolean secure) {
        this.scheme = secure ? "https://" : "http://";
        this.authority = head.text(head.authorityStart, head.authorityEnd);
    }

    /** Returns the rewritten host, or null if it is unchanged. */
    public @Nullable String host() {
        return host;
    }

    /** Returns the rewritten path, or null if it is unchanged. */
    public @Nullable RequestPath path() {
        return path;
    }

    /**
     * Returns whether this is a CORS preflight request that was allowed to bypass the login; see {@link Preflight}. To
     * keep such a request from fetching protected data, its query, interim responses and trailers are not forwarded.
     */
    public boolean isPreflight() {
        return preflight;
    }

    /** Marks the request as a {@link #isPreflight CORS preflight}. Returns false if it was already marked. */
    boolean markPreflight() {
        boolean first = !preflight;
        preflight = true;
        return first;
    }

    /** Sets the rewritten host if none is set yet. Returns whether this call set it. */
    boolean setHostIfAbsent(String wanted) {
        boolean first = host == null;
        host = first ? wanted : host;
        return first;
    }

    void setPath(RequestPath wanted, @Nullable String applicationPrefix, @Nullable String clientPrefix) {
        path = wanted;
        inside = applicationPrefix;
        outside = clientPrefix;
    }

    /** Describes how the path of {@code head} has been rewritten. */
    public ScriptContext.Mount mount(RequestHead head) {
        if (path == null) {
            return ScriptContext.Mount.ROOT;
        }
        return inside == null || outside == null
                ? new ScriptContext.Mount(head.path().text(), path.text(), true)
                : new ScriptContext.Mount(outside, inside, false);
    }

    /**
     * Estimates the heap that this object retains, in bytes. Only the host and the path are counted, because a client
     * can make them long.
     */
    public int keptBytes() {
        return authority.length() + (path == null ? 0 : path.text().length());
    }

    @Override
    public void onResponse(Response response) {
        List<HttpHeader> headers = response.headers();
        HttpHeader.first(headers, "Location").ifPresent(sent -> {
            String mapped = location(sent);
            if (!mapped.equals(sent)) {
                response.edit(HeaderEdit.set("Location", mapped));
            }
        });
        List<String> cookies = headers.stream()
                .filter(header -> header.is(SET_COOKIE))
                .map(HttpHeader::value)
                .toList();
        List<String> mapped =
                cookies.stream().map(this::cookie).filter(Objects::nonNull).toList();
        if (!mapped.equals(cookies)) {
            response.edit(HeaderEdit.remove(SET_COOKIE));
            mapped.forEach(cookie -> response.edit(HeaderEdit.add(SET_COOKIE, cookie)));
        }
    }

    /** Returns the URL for the client, given one that the application has sent. */
    public String location(String sent) {
        Matcher url = URL.matcher(sent);
        if (!url.matches() || (url.group(1) == null && url.group(3) == null)) {
            return sent;
        }
        String site = "";
        if (url.group(1) != null) {
            if (url.group(2).equalsIgnoreCase(authority)) {
                site = url.group(1) + url.group(2);
            } else if (isRewrittenHost(url.group(2))) {
                site = authority.isEmpty() ? "" : scheme + authority;
            } else {
                return sent;
            }
        }
        return site
                + outsidePath(Objects.requireNonNullElse(url.group(3), "/"))
                + Objects.requireNonNullElse(url.group(4), "");
    }

    /**
     * Compares a host with the rewritten host. The port is ignored, because applications often append their listening
     * port.
     */
    private boolean isRewrittenHost(String named) {
        return host != null && AuthorityText.host(named).equalsIgnoreCase(AuthorityText.host(host));
    }

    private String outsidePath(String sent) {
        if (inside == null || outside == null || !RequestPath.isWithin(sent, inside, false)) {
            return sent;
        }
        if (outside.length() > inside.length()
                && !sent.equals(Objects.requireNonNull(path).text() + "/")
                && RequestPath.isWithin(sent, outside, false)) {
            // The path already starts with the public prefix, so avoid turning /shop/cart into /shop/shop/cart.
            return sent;
        }
        String mapped = outside + sent.substring(inside.length());
        // Collapse leading slashes, because browsers treat "//" as the start of a host name.
        return "/" + mapped.replaceFirst("^[/\\\\\\s]+", "");
    }

    /** Returns the cookie for the client, or null if it exceeds {@link #MAX_COOKIE_GROWTH_BYTES}. */
    private @Nullable String cookie(String sent) {
        List<String> parts = new ArrayList<>(List.of(sent.split(";", -1)));
        // Browsers accept a cookie with the __Host- prefix only if its path is / (RFC 6265bis, 4.1.3.2), so that path
        // must not be changed.
        boolean forWholeHost = sent.regionMatches(true, 0, "__Host-", 0, "__Host-".length());
        for (int i = parts.size() - 1; i > 0; i--) {
            String[] attribute = parts.get(i).split("=", 2);
            String value = attribute.length == 2 ? attribute[1].strip() : "";
            if (attribute[0].strip().equalsIgnoreCase("Path") && value.startsWith("/") && !forWholeHost) {
                String mapped = outsidePath(value);
                cookieGrowthBytes += Math.max(0, mapped.length() - value.length());
                if (cookieGrowthBytes > MAX_COOKIE_GROWTH_BYTES) {
                    return null;
                }
                // If the application is published under "/app", its cookie path "/" maps to "/app/". Drop the trailing
                // slash, or the browser would not send the cookie for "/app" itself.
                parts.set(
                        i,
                        attribute[0] + "="
                                + (value.equals("/") && mapped.length() > 1 ? RequestPath.bare(mapped) : mapped));
            } else if (attribute[0].strip().equalsIgnoreCase("Domain")
                    && isRewrittenHost(value.replaceFirst("^\\.", ""))) {
                parts.remove(i);
            }
        }
        return String.join(";", parts);
    }
}
