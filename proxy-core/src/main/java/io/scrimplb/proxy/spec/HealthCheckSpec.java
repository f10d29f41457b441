package io.scrimplb.proxy.spec;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A check that the proxy sends to every endpoint of an upstream at regular intervals.
 *
 * @param path path of a GET request, which may have a query. Empty to only connect, which is all that is done with {@link
 *     EndpointProtocol#RAW}
 * @param host the request's Host header; empty for that of the {@link SiteSpec}, or else the endpoint's address
 * @param expectedStatus status codes that are a success
 * @param interval time between two checks of an endpoint, positive; each one varies by up to a tenth
 * @param timeout time limit of one check, positive
 * @param up successes in a row after which an unhealthy endpoint is used again, at least 1
 * @param down failures in a row after which an endpoint is unhealthy, at least 1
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

    /** The same check with another interval. */
    public HealthCheckSpec every(Duration other) {
        return new HealthCheckSpec(path, host, expectedStatus, other, timeout, up, down);
    }
}
