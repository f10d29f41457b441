package io.scrimplb.app.routing.rollout;

import io.scrimplb.proxy.telemetry.LatencyDistribution;

/**
 * How the requests to a version went.
 *
 * @param requests attempts that have ended
 * @param failures those with a status of 500 or more, or without a response
 * @param latencies times to the head of the response; must not be changed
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

    /** The same, but requests that ended without a response count as failures, even if their client gave up. Only for HTTP. */
    VersionSample countingUnanswered() {
        return new VersionSample(requests, Math.max(failures, requests - latencies.count()), latencies);
    }

    /** From 0 to 1; 0 without requests. A failure may be counted before its request has ended. */
    double failureShare() {
        return requests == 0 ? 0 : Math.min(1, (double) failures / requests);
    }
}
