package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HttpHeader;
import java.time.Duration;
import java.util.List;

/**
 * An extra GET request made by a filter, for example to an authentication server. Subrequests are proxied normally but
 * bypass all filters. They inherit {@code X-Forwarded-For}, {@code X-Real-IP} and {@code X-Request-Id} from the
 * client's request.
 *
 * @param upstream the name of the destination upstream, which needs no route
 * @param target the path and query
 * @param headers the headers, including {@code Host}. Forwarding headers are sent unchanged
 * @param mayPassProxy whether the subrequest may pass through a Scrimp LB without being rejected as a loop
 * @param timeout the time limit for the complete response
 * @param maxBodyBytes the maximum size of the response body; a larger response is invalid
 */
public record Subrequest(
        String upstream,
        String target,
        List<HttpHeader> headers,
        boolean mayPassProxy,
        Duration timeout,
        int maxBodyBytes) {
    public Subrequest {
        headers = List.copyOf(headers);
    }
}
