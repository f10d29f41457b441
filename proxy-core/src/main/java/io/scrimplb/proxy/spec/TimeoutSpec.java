package io.scrimplb.proxy.spec;

import java.time.Duration;

/**
 * The timeouts for each phase of a connection. All must be positive, and are enforced to within half a second.
 *
 * @param clientHeader the time to receive a request head, from its first byte; results in a 408
 * @param clientIdle the idle time between requests, or without progress during a request. A client that reads less than
 *     a socket buffer in this time counts as stalled
 * @param connect the time to connect to an endpoint, after which the next endpoint is tried
 * @param firstByte the time from the end of the request to the first response byte; results in a 504
 * @param tunnelIdle the idle time in a WebSocket, a TCP session or a response body, which may be a slow event stream
 * @param drain the time allowed for requests to finish when the proxy stops
 */
public record TimeoutSpec(
        Duration clientHeader,
        Duration clientIdle,
        Duration connect,
        Duration firstByte,
        Duration tunnelIdle,
        Duration drain) {
    /** Returns the default timeouts. */
    public static TimeoutSpec defaults() {
        return new TimeoutSpec(
                Duration.ofSeconds(10),
                Duration.ofSeconds(60),
                Duration.ofSeconds(3),
                Duration.ofSeconds(60),
                Duration.ofHours(1),
                Duration.ofSeconds(30));
    }
}
