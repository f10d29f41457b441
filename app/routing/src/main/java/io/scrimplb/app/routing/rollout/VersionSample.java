package io.scrimplb.app.routing.rollout;

import io.scrimplb.proxy.telemetry.LatencyDistribution;

/**
 * Request statistics for one version.
 *
 * @param requests the number of finished attempts
 * @param failures the number of attempts that got no response or a status of 500 or higher
 * @param latencies the times until the response headers arrived; must not be modified
 */
public record VersionSample(long requests, long failures, LatencyDistribution latencies) {
    public static final VersionSample EMPTY = new VersionSample(0, 0, new LatencyDistribution());

    public VersionSample {
        requests = Math.max(0, requests);
        failures = Math.max(0, failures);
    }

    public VersionSample plus(VersionSample other) {
        LatencyDistribution sum = new LatencyDistribution();
        sum.add(latencies);
        sum.add(other.latencies);
        return new VersionSample(requests + other.requests, failures + other.failures, sum);
    }

    /**
     * Returns a copy that counts every request without a response as a failure, even if the client cancelled it.
     * Applies only to HTTP.
     */
    VersionSample countingUnanswered() {
        return new VersionSample(requests, Math.max(failures, requests - latencies.count()), latencies);
    }

    /**
     * Returns the fraction of requests that failed, or 0 if there were no requests. The result is capped at 1, because
     * the failure counter can briefly run ahead of the request counter.
     */
    double failureShare() {
        return requests == 0 ? 0 : Math.min(1, (double) failures / requests);
    }
}
