package io.scrimplb.proxy.spec;

import java.time.Duration;

/**
 * Limits on the resources that clients can consume.
 *
 * @param headerBytes the maximum size of a request or response head, from 1024 to 262144 bytes. Larger requests get a
 *     431
 * @param headerCount the maximum number of request headers, from 1 to 1000. Requests with more get a 431
 * @param connections the maximum total number of client connections, at least 1. Excess connections are closed
 *     immediately
 * @param connectionsPerClient the connection limit per IPv4 address or IPv6 /64. For a trusted proxy, it applies only
 *     to the client address in the PROXY header
 * @param minBytesPerSecond a client's minimum upload and download rate; 0 to disable. Only time spent waiting for the
 *     client counts
 * @param rateGrace the period over which that rate is averaged, from 1 s to 1 h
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
