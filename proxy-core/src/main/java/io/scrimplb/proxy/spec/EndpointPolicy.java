package io.scrimplb.proxy.spec;

import java.time.Duration;
import java.util.Optional;

/**
 * Specifies how the proxy treats the endpoints of an upstream: how it detects and handles their failures, how long it waits for them, and whether it reuses connections.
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
public record EndpointPolicy(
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
    public static final EndpointPolicy DEFAULT = new EndpointPolicy(Optional.empty(), 50, Duration.ofSeconds(30));

    /** Creates a spec that uses the proxy's timeouts. */
    public EndpointPolicy(
            Optional<HealthCheckSpec> check,
            int maxEjectedPercent,
            Duration slowStart,
            Optional<Duration> retryTimeout,
            SiteSpec site) {
        this(check, maxEjectedPercent, slowStart, retryTimeout, site, EndpointTimeouts.NONE, Reuse.ALWAYS);
    }

    /** Creates a spec with no retry timeout, for an application whose public address is unknown. */
    public EndpointPolicy(Optional<HealthCheckSpec> check, int maxEjectedPercent, Duration slowStart) {
        this(check, maxEjectedPercent, slowStart, Optional.empty(), SiteSpec.UNKNOWN);
    }

    public EndpointPolicy with(Optional<HealthCheckSpec> other) {
        return new EndpointPolicy(other, maxEjectedPercent, slowStart, retryTimeout, site, timeouts, reuse);
    }

    public EndpointPolicy with(SiteSpec other) {
        return new EndpointPolicy(check, maxEjectedPercent, slowStart, retryTimeout, other, timeouts, reuse);
    }

    public EndpointPolicy with(EndpointTimeouts other) {
        return new EndpointPolicy(check, maxEjectedPercent, slowStart, retryTimeout, site, other, reuse);
    }
}
