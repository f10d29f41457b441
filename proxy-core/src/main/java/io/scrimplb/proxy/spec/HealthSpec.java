package io.scrimplb.proxy.spec;

import java.time.Duration;
import java.util.Optional;

/**
 * Specifies how the proxy detects and handles failing endpoints in an upstream.
 *
 * @param check the periodic health check, if any
 * @param maxEjectedPercent the maximum percentage of endpoints ejected for failed requests, from 0 (never eject) to 100
 * @param slowStart the ramp-up time for an endpoint that joins at least two others; 0 to disable
 * @param retryTimeout how long an idempotent request waits for a response before it is retried on another endpoint;
 *     empty to disable
 * @param site the public address that health checks report to the application
 * @param timeouts the endpoint timeouts
 * @param reuse which requests may reuse an HTTP/1.1 connection
 */
public record HealthSpec(
        Optional<HealthCheckSpec> check,
        int maxEjectedPercent,
        Duration slowStart,
        Optional<Duration> retryTimeout,
        SiteSpec site,
        EndpointTimeouts timeouts,
        Reuse reuse) {
    /** Specifies which requests may reuse an HTTP/1.1 connection. */
    public enum Reuse {
        ALWAYS,

        /**
         * A request may reuse a plaintext connection only if the request is safe to retry. All other requests open a
         * new connection.
         *
         * <p>This helps when an endpoint stops abruptly. On a reused connection, the proxy cannot tell whether the
         * request was processed. A new connection is simply refused, so the request can safely go to another endpoint.
         */
        IF_REPEATABLE,

        /**
         * Each connection serves one request. Use this for endpoints that do not reliably respect message boundaries.
         */
        NEVER
    }

    /** No health checks, ejection of up to half of the endpoints, and a slow start of 30 seconds. */
    public static final HealthSpec DEFAULT = new HealthSpec(Optional.empty(), 50, Duration.ofSeconds(30));

    /** Creates a spec that uses the proxy's timeouts. */
    public HealthSpec(
            Optional<HealthCheckSpec> check,
            int maxEjectedPercent,
            Duration slowStart,
            Optional<Duration> retryTimeout,
            SiteSpec site) {
        this(check, maxEjectedPercent, slowStart, retryTimeout, site, EndpointTimeouts.NONE, Reuse.ALWAYS);
    }

    /** Creates a spec with no retry timeout and an unknown site. */
    public HealthSpec(Optional<HealthCheckSpec> check, int maxEjectedPercent, Duration slowStart) {
        this(check, maxEjectedPercent, slowStart, Optional.empty(), SiteSpec.UNKNOWN);
    }

    public HealthSpec with(Optional<HealthCheckSpec> other) {
        return new HealthSpec(other, maxEjectedPercent, slowStart, retryTimeout, site, timeouts, reuse);
    }

    public HealthSpec with(SiteSpec other) {
        return new HealthSpec(check, maxEjectedPercent, slowStart, retryTimeout, other, timeouts, reuse);
    }

    public HealthSpec with(EndpointTimeouts other) {
        return new HealthSpec(check, maxEjectedPercent, slowStart, retryTimeout, site, other, reuse);
    }
}
