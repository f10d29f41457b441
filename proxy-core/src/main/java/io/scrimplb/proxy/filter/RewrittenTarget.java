package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The path and host that an application gets instead of the client's. As a stage, it maps the application's {@code Location} and cookies
 * back to what the client knows. One for each rewritten request; used on its event loop.
 */
public final class RewrittenTarget implements ResponseStage {
    private static final String SET_COOKIE = "Set-Cookie";

    /** Scheme, authority, path and the rest of a URL (RFC 3986, B). */
    private static final Pattern URL = Pattern.compile("(?:((?i:https?:)?//)([^/?#]*))?(/[^?#]*)?([?#].*)?");

    private final String scheme;
    private final String authority;
    private @Nullable String host;
    private @Nullable RequestPath path;
    private boolean preflight;

    /** The prefix as the application knows it, and as the client does. Without a slash at the end; null if none was replaced. */
    private @Nullable String inside;

    private @Nullable String outside;

    /** @param secure whether the client uses https */
    public RewrittenTarget(RequestHead head, boolean secure) {
        this.scheme = secure ? "https://" : "http://";
        this.authority = head.text(head.authorityStart, head.authorityEnd);
    }

    /** Null if the client's stays. */
    public @Nullable String host() {
        return host;
    }

    /** Null if the client's stays. */
    public @Nullable RequestPath path() {
        return path;
    }

    /** Whether the request is a {@link Preflight}. The application then gets no query, and the client no interim response or trailer. */
    public boolean isPreflight() {
        return preflight;
    }

    /** Makes the request a {@link #isPreflight preflight}, and returns whether this is the first call. */
    boolean markPreflight() {
        boolean first = !preflight;
        preflight = true;
        return first;
    }

    /** Sets the host unless it is set, and returns whether it did. */
    boolean host(String wanted) {
        boolean first = host == null;
        host = first ? wanted : host;
        return first;
    }

    void path(RequestPath wanted, @Nullable String applicationPrefix, @Nullable String clientPrefix) {
        path = wanted;
        inside = applicationPrefix;
        outside = clientPrefix;
    }

    /** Bytes of heap whose number a client can choose. */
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
                .filter(one -> one.is(SET_COOKIE))
                .map(HttpHeader::value)
                .toList();
        List<String> mapped = cookies.stream().map(this::cookie).toList();
        if (!mapped.equals(cookies)) {
            response.edit(HeaderEdit.remove(SET_COOKIE));
            mapped.forEach(cookie -> response.edit(HeaderEdit.add(SET_COOKIE, cookie)));
        }
    }

    private String location(String sent) {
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

    /** Applications often add the port on which they listen. */
    private boolean isRewrittenHost(String named) {
        return host != null && withoutPort(named).equalsIgnoreCase(withoutPort(host));
    }

    private static String withoutPort(String authority) {
        int colon = authority.lastIndexOf(':');
        return colon > authority.lastIndexOf(']') ? authority.substring(0, colon) : authority;
    }

    private String outsidePath(String sent) {
        if (inside == null || outside == null || !RequestPath.isWithin(sent, inside, false)) {
            return sent;
        }
        if (outside.length() > inside.length()
                && !sent.equals(Objects.requireNonNull(path).text() + "/")
                && RequestPath.isWithin(sent, outside, false)) {
            // The application has read X-Forwarded-Prefix, and does not just add a slash to what it got.
            return sent;
        }
        String mapped = outside + sent.substring(inside.length());
        // Browsers take what follows two slashes for another host.
        return "/" + mapped.replaceFirst("^[/\\\\\\s]+", "");
    }

    private String cookie(String sent) {
        List<String> parts = new ArrayList<>(List.of(sent.split(";", -1)));
        // Browsers accept such a cookie only for the path / (RFC 6265bis, 4.1.3.2).
        boolean forWholeHost = sent.regionMatches(true, 0, "__Host-", 0, "__Host-".length());
        for (int i = parts.size() - 1; i > 0; i--) {
            String[] attribute = parts.get(i).split("=", 2);
            String value = attribute.length == 2 ? attribute[1].strip() : "";
            if (attribute[0].strip().equalsIgnoreCase("Path") && value.startsWith("/") && !forWholeHost) {
                String mapped = outsidePath(value);
                // Without the slash, it also covers the prefix itself.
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
