package io.scrimplb.app.core.admin;

import io.netty.handler.codec.http.HttpHeaders;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Recognises requests that a proxy has passed on. Such a request comes from the proxy's address, which may be loopback, but anybody may
 * have sent it.
 */
final class ForwardingGuard {

    /** RFC 7239, RFC 9110 7.6.3, RFC 8586, and the usual ones of proxies and CDNs. */
    private static final Set<String> HEADERS =
            Set.of("forwarded", "via", "cdn-loop", "x-real-ip", "x-client-ip", "true-client-ip", "cf-connecting-ip");

    /** The names that a load balancer adds to {@code CDN-Loop} of every request. No setting removes them. */
    private static final Pattern LOAD_BALANCER = Pattern.compile("(?:^|,)\\s*scrimp(?:-child)?\\s*(?:,|$)");

    private ForwardingGuard() {}

    /** Whether any proxy has passed the request on. */
    static boolean isForwarded(HttpHeaders headers) {
        return headers.names().stream()
                .map(name -> name.toLowerCase(Locale.ROOT))
                .anyMatch(name -> HEADERS.contains(name) || name.startsWith("x-forwarded-"));
    }

    /** Whether a load balancer, also one on another machine, takes this admin address for an endpoint. */
    static boolean isFromLoadBalancer(HttpHeaders headers) {
        return headers.getAll("cdn-loop").stream()
                .anyMatch(names -> LOAD_BALANCER.matcher(names).find());
    }
}
