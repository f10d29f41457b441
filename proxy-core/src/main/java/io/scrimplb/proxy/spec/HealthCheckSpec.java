package io.scrimplb.proxy.spec;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A health check that the proxy periodically sends to every endpoint of an upstream.
 *
 * @param path the path to GET, with an optional query. If empty, the check only opens a connection. Ignored for {@link
 *     EndpointProtocol#RAW} endpoints
 * @param host the Host header; defaults to the host of the {@link SiteSpec}, or else the endpoint's address
 * @param expectedStatus the status codes that count as success
 * @param interval the time between checks, with up to 10% jitter; must be positive
 * @param timeout the time limit for one check; must be positive
 * @param up the number of consecutive successes that make an endpoint healthy; at least 1
 * @param down the number of consecutive failures that make an endpoint unhealthy; at least 1
 */
public record HealthCheckSpec(
        Optional<String> path,
        Optional<String> host,
        List<StatusRange> expectedStatus,
        Duration interval,
        Duration timeout,
        int up,
        int down) {
    public HealthCheckSpec {
        expectedStatus = List.copyOf(expectedStatus);
    }

    /** A check that requests a path and expects {@link StatusRange#SUCCESS}. */
    public HealthCheckSpec(String path, Duration interval, Duration timeout, int up, int down) {
        this(Optional.of(path), Optional.empty(), List.of(StatusRange.SUCCESS), interval, timeout, up, down);
    }

    /** Returns a copy with a different interval. */
    public HealthCheckSpec every(Duration other) {
        return new HealthCheckSpec(path, host, expectedStatus, other, timeout, up, down);
    }
}
