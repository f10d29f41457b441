package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HttpHeader;
import java.time.Duration;
import java.util.List;

/**
 * A GET request that a filter sends to an upstream on behalf of a client request. It uses normal balancing, connection
 * pooling, retries and tunnels, but bypasses all filters. The proxy adds the client request's {@code X-Forwarded-For},
 * {@code X-Real-IP} and {@code X-Request-Id}.
 *
 * @param upstream the name of the upstream, which does not need a route
 * @param target the path and query
 * @param headers the headers, including {@code Host}; forwarding headers are sent unchanged
 * @param mayPassProxy if false, any intermediate Scrimp LB rejects the subrequest as a loop
 * @param timeout the time limit for the complete response
 * @param maxBodyBytes the maximum body size; a larger response is treated as invalid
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
