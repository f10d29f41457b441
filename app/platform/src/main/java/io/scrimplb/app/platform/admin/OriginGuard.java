package io.scrimplb.app.platform.admin;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Protects against cross-site request forgery. Any web page can make a browser send a POST to a loopback address. Such
 * requests are recognized by their {@code Sec-Fetch-Site} or {@code Origin} header (RFC 6454). A request with neither
 * header is not from a browser.
 */
final class OriginGuard {
    private static final Set<String> OWN = Set.of("same-origin", "none");

    private OriginGuard() {}

    /**
     * Returns whether a read-only request is allowed. Following a link from another site is allowed. All other
     * cross-site requests, such as those from scripts and frames, are blocked because they could keep the server busy.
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
