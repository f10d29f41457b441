package io.scrimplb.proxy.spec;

import java.time.Duration;
import java.util.Optional;

/**
 * Specifies how the proxy detects and handles failing endpoints in an upstream.
 *
 * @param check the periodic health check, if any
 * @param maxEjectedPercent the percentage of endpoints that may be ejected for failing requests, from 0 to 100
 * @param slowStart the ramp-up time for a new endpoint; 0 to disable. Applies only if there are at least two other
 *     endpoints
 * @param retryTimeout how long to wait before retrying an idempotent request on another endpoint; empty to disable
 * @param site the application's public address, which is sent in health check requests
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
         * Reuses a plaintext connection only for requests that are safe to retry, such as a GET. A POST gets a new
         * connection, so that we notice a crashed endpoint before sending anything. TLS connections are reused for all
         * requests.
         */
        IF_REPEATABLE,

        /**
         * Each connection serves one request. Use this for endpoints that do not reliably respect message boundaries.
         */
        NEVER
    }

    /**
     * The default settings. There are no health checks, up to half of the endpoints may be taken out of use after
     * failures, and traffic to a new endpoint ramps up over 30 seconds.
     */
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

    /** Creates a spec with no retry timeout, for an application whose public address is unknown. */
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
