package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HttpHeader;
import java.time.Duration;
import java.util.List;

/**
 * An extra GET request that a filter makes while processing a client's request. A subrequest is proxied like any other
 * request, but bypasses all filters. It inherits {@code X-Forwarded-For}, {@code X-Real-IP} and {@code X-Request-Id}
 * from the client's request.
 *
 * @param upstream the name of the destination upstream, which does not need a route
 * @param target the path and query
 * @param headers the headers, including {@code Host}. Any forwarding headers in this list are sent unchanged
 * @param mayPassProxy whether the destination may itself be behind a Scrimp LB. If false, the subrequest is marked so
 *     that any Scrimp LB that receives it rejects it as a forwarding loop
 * @param timeout the time limit for the complete response
 * @param maxBodyBytes the maximum size of the response body; a larger response is treated as invalid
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
