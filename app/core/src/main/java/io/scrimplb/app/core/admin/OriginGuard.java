package io.scrimplb.app.core.admin;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Keeps web pages of other sites from changing anything (cross-site request forgery). A browser sends such a page's POST
 * to a loopback address without asking, but it says where the request comes from: in {@code Sec-Fetch-Site} (W3C Fetch
 * Metadata), or at least in {@code Origin} (RFC 6454). Requests without either do not come from browsers.
 */
final class OriginGuard {
    private static final Set<String> OWN = Set.of("same-origin", "none");

    private OriginGuard() {}

    /**
     * Whether a request that only reads may go on. Pages of other sites cannot see the answer, but they could keep the
     * server busy. A person may follow their links. An invisible frame is no person.
     */
    static boolean admitsRead(HttpHeaders headers) {
        List<String> relation = headers.getAll("Sec-Fetch-Site");
        boolean followsLink =
                "navigate".equals(headers.get("Sec-Fetch-Mode")) && "document".equals(headers.get("Sec-Fetch-Dest"));
        return relation.isEmpty() || OWN.containsAll(relation) || followsLink;
    }

    /** Whether a request that may change something may go on. */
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
        // Another program may add https in front of the admin address.
        return site.equals("http://" + own) || site.equals("https://" + own);
    }
}
