package io.scrimplb.app.core.admin;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Protects against cross-site request forgery. A browser lets a page from another site send a POST to a loopback
 * address, but it reports the request's origin in {@code Sec-Fetch-Site} (W3C Fetch Metadata) or at least in {@code
 * Origin} (RFC 6454). Requests with neither header do not come from browsers.
 */
final class OriginGuard {
    private static final Set<String> OWN = Set.of("same-origin", "none");

    private OriginGuard() {}

    /**
     * Returns whether a read-only request is allowed. A request from another site is allowed only if it opens a
     * top-level page, as a link does. That site's scripts and frames are blocked: although they could not read the
     * response, they could keep the server busy.
     */
    static boolean admitsRead(HttpHeaders headers) {
        List<String> relation = headers.getAll("Sec-Fetch-Site");
        boolean followsLink =
                "navigate".equals(headers.get("Sec-Fetch-Mode")) && "document".equals(headers.get("Sec-Fetch-Dest"));
        return relation.isEmpty() || OWN.containsAll(relation) || followsLink;
    }

    /** Returns whether a modifying request is allowed. */
    static boolean admits(HttpHeaders headers) {
        List<String> relation = headers.getAll("Sec-Fetch-Site");
        if (!relation.isEmpty()) {
            return relation.size() == 1 && OWN.contains(relation.get(0));
        }
        List<String> origin = headers.getAll(HttpHeaderNames.ORIGIN);
        List<String> host = headers.getAll(HttpHeaderNames.HOST);
        if (origin.isEmpty()) {
            return true;
        }
        if (origin.size() != 1 || host.size() != 1) {
            return false;
        }
        String site = origin.get(0).toLowerCase(Locale.ROOT);
        String own = host.get(0).toLowerCase(Locale.ROOT);
        // Accept an https origin too, because a proxy in front of the admin address may terminate TLS.
        return site.equals("http://" + own) || site.equals("https://" + own);
    }
}
