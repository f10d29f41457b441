package io.scrimplb.proxy.spec;

import java.time.Duration;
import java.util.Optional;

/**
 * How the proxy learns which endpoints of an upstream are fit for requests.
 *
 * @param check regular checks; empty for none
 * @param maxEjectedPercent largest part of the endpoints that is ejected because of failed requests, 0 to 100; 0 for never
 * @param slowStart time in which an endpoint that joins two or more others comes to its full share of requests; 0 for at once
 * @param retryTimeout time without a response after which an idempotent request goes to another endpoint; empty for never
 * @param site what checks tell the application
 * @param timeouts how long to wait for an endpoint
 * @param reuse which requests may take an HTTP/1.1 connection that has served another request
 */
public record HealthSpec(
        Optional<HealthCheckSpec> check,
        int maxEjectedPercent,
        Duration slowStart,
        Optional<Duration> retryTimeout,
        SiteSpec site,
        EndpointTimeouts timeouts,
        Reuse reuse) {
    /** Which requests may take an HTTP/1.1 connection that has served another request. */
    public enum Reuse {
        ALWAYS,

        /**
         * In clear text, only requests that can be repeated. An endpoint that stops without notice closes its idle connections, while a
         * request may be on its way. A new connection is refused instead, and the request goes to another endpoint.
         */
        IF_REPEATABLE,

        /** Every connection ends after one request, for endpoints that cannot be trusted to keep messages apart. */
        NEVER
    }

    /** No checks; up to half of the endpoints may be ejected; full share after 30 s. */
    public static final HealthSpec DEFAULT = new HealthSpec(Optional.empty(), 50, Duration.ofSeconds(30));

    /** With the timeouts of the proxy. */
    public HealthSpec(
            Optional<HealthCheckSpec> check,
            int maxEjectedPercent,
            Duration slowStart,
            Optional<Duration> retryTimeout,
            SiteSpec site) {
        this(check, maxEjectedPercent, slowStart, retryTimeout, site, EndpointTimeouts.NONE, Reuse.ALWAYS);
    }

    /** Without a timeout for retries, and for an unknown site. */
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
