package io.scrimplb.app.routing.traffic;

import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.LatencyDistribution;
import io.scrimplb.proxy.telemetry.RecentPeriod;

/**
 * The recent traffic of an application or endpoint. The figures of several load balancers can be added; percentiles are computed from
 * the sum. Not thread-safe.
 */
public final class TrafficStats {
    private static final double PRECISION = 1e3;

    private double requestsPerSecond;
    private double errorsPerSecond;
    private long inFlight;
    private long streams;
    private final LatencyDistribution latencies = new LatencyDistribution();

    static TrafficStats of(EndpointCounters counters, long nowNanos) {
        double seconds = RecentPeriod.RATE.seconds(nowNanos);
        return new TrafficStats()
                .addStreams(counters.streams())
                .add(
                        counters.recentAttempts(nowNanos) / seconds,
                        counters.recentFailures(nowNanos) / seconds,
                        counters.inFlight(),
                        counters.latencies(nowNanos));
    }

    TrafficStats add(double requests, double errors, long active, LatencyDistribution took) {
        requestsPerSecond += requests;
        errorsPerSecond += errors;
        inFlight += active;
        latencies.add(took);
        return this;
    }

    TrafficStats addStreams(long count) {
        streams += count;
        return this;
    }

    public TrafficStats add(TrafficStats other) {
        return addStreams(other.streams)
                .add(other.requestsPerSecond, other.errorsPerSecond, other.inFlight, other.latencies);
    }

    public double requestsPerSecond() {
        return requestsPerSecond;
    }

    public double errorsPerSecond() {
        return errorsPerSecond;
    }

    public long inFlight() {
        return inFlight;
    }

    /** Returns the internal latency distribution without copying it. */
    public LatencyDistribution latencies() {
        return latencies;
    }

    long streams() {
        return streams;
    }

    public static double rounded(double value) {
        return Math.round(value * PRECISION) / PRECISION;
    }
}
