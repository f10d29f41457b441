package io.scrimplb.app.platform.admin;

import io.netty.handler.codec.http.HttpHeaders;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderField;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Detects requests forwarded by a proxy. Such a request arrives from the proxy's address, which may be loopback, but it
 * could have originated anywhere.
 */
final class ForwardingGuard {

    /** The headers in which proxies name themselves (RFC 9110, 7.6.3 and RFC 8586). */
    private static final Set<String> HEADERS = Set.of("via", "cdn-loop");

    /**
     * Matches Scrimp's entry in the {@code CDN-Loop} header. Load balancers add this entry to every request, and it
     * cannot be turned off.
     */
    private static final Pattern LOAD_BALANCER = Pattern.compile("(?:^|,)\\s*scrimp(?:-child)?\\s*(?:,|$)");

    private ForwardingGuard() {}

    /** Returns whether the request was forwarded by any proxy. */
    static boolean isForwarded(HttpHeaders headers) {
        return headers.names().stream()
                .map(name -> name.toLowerCase(Locale.ROOT))
                .anyMatch(name -> HEADERS.contains(name) || HeaderField.isForwarding(HeaderEdit.kind(name)));
    }

    /**
     * Returns whether an admin API request has passed through a Scrimp load balancer. This happens if someone
     * configures the admin API's address as the endpoint of an application.
     */
    static boolean isFromLoadBalancer(HttpHeaders headers) {
        return headers.getAll("cdn-loop").stream()
                .anyMatch(names -> LOAD_BALANCER.matcher(names).find());
    }
}
