package io.scrimplb.proxy.spec;

import java.time.Duration;

/**
 * Limits on the resources that clients can consume.
 *
 * @param headerBytes the maximum size of a request or response head, from 1024 to 262144 bytes; a larger request
 *     receives a 431
 * @param headerCount the maximum number of request headers, from 1 to 1000; a request with more receives a 431
 * @param connections the maximum number of client connections across all listeners, at least 1; excess connections are
 *     closed immediately
 * @param connectionsPerClient the connection limit per IPv4 address or IPv6 /64. Trusted proxies are exempt, but the
 *     clients in their PROXY headers are not
 * @param minBytesPerSecond the minimum rate at which a client must send its body and read the response while the proxy
 *     is waiting only for the client; 0 to disable
 * @param rateGrace the period over which the rate is measured, from 1 s to 1 h; a shorter pause never aborts a request
 */
public record LimitSpec(
        int headerBytes,
        int headerCount,
        int connections,
        int connectionsPerClient,
        int minBytesPerSecond,
        Duration rateGrace) {
    private static final int DEFAULT_CONNECTIONS_PER_CLIENT = 5_000;
    private static final int DEFAULT_MIN_BYTES_PER_SECOND = 100;
    private static final Duration DEFAULT_RATE_GRACE = Duration.ofSeconds(30);

    /** Creates a spec with defaults for the remaining limits. */
    public LimitSpec(int headerBytes, int headerCount, int connections) {
        this(
                headerBytes,
                headerCount,
                connections,
                DEFAULT_CONNECTIONS_PER_CLIENT,
                DEFAULT_MIN_BYTES_PER_SECOND,
                DEFAULT_RATE_GRACE);
    }

    /**
     * Returns the default limits: 32 KiB and 100 headers per head, 20,000 connections, 5,000 connections per client,
     * and 100 bytes per second over 30 s.
     */
    public static LimitSpec defaults() {
        return new LimitSpec(32 * 1024, 100, 20_000);
    }

    public LimitSpec withConnectionsPerClient(int other) {
        return new LimitSpec(headerBytes, headerCount, connections, other, minBytesPerSecond, rateGrace);
    }

    public LimitSpec withMinRate(int bytesPerSecond, Duration grace) {
        return new LimitSpec(headerBytes, headerCount, connections, connectionsPerClient, bytesPerSecond, grace);
    }
}
