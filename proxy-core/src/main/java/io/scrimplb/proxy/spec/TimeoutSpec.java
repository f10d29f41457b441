package io.scrimplb.proxy.spec;

import java.time.Duration;

/**
 * The timeouts for each phase of a connection. All must be positive. They are accurate to half a second.
 *
 * @param clientHeader the time allowed for receiving a request head, counted from its first byte. Expiry causes a 408
 * @param clientIdle how long a client may be idle or make no progress. The proxy notices a download's progress only in
 *     steps of one socket buffer. While the proxy has resources to spare, it extends this timeout to {@code tunnelIdle}
 *     for paused downloads
 * @param connect the time allowed for connecting to an endpoint. On expiry, the next endpoint is tried
 * @param firstByte the time allowed between the end of the request and the start of the response. Expiry causes a 504
 * @param tunnelIdle the idle timeout for WebSockets, TCP sessions and response bodies
 * @param drain the time allowed for requests to finish at shutdown
 * @param expectContinue how long an endpoint has to accept or refuse a request with {@code Expect: 100-continue}. On
 *     expiry, the proxy itself asks the client for the body
 */
public record TimeoutSpec(
        Duration clientHeader,
        Duration clientIdle,
        Duration connect,
        Duration firstByte,
        Duration tunnelIdle,
        Duration drain,
        Duration expectContinue) {
    /** The default of {@link #expectContinue}. It is well below the second for which curl waits. */
    public static final Duration EXPECT_CONTINUE = Duration.ofMillis(200);

    /** Returns the default timeouts. */
    public static TimeoutSpec defaults() {
        return new TimeoutSpec(
                Duration.ofSeconds(10),
                Duration.ofSeconds(60),
                Duration.ofSeconds(3),
                Duration.ofMinutes(10),
                Duration.ofHours(1),
                Duration.ofSeconds(30),
                EXPECT_CONTINUE);
    }
}
