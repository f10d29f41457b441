package io.scrimplb.app.routing.traffic;

import static io.scrimplb.app.routing.traffic.TrafficStats.rounded;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.scrimplb.proxy.telemetry.LatencyDistribution;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.StringTokenizer;

/**
 * The JSON form of {@link TrafficStats}.
 *
 * <p>API clients receive latency percentiles, which are absent if there were no requests. Other load balancers receive
 * a histogram instead, because histograms can be added up and percentiles cannot.
 *
 * @param latencies the histogram as pairs of bucket index and request count, such as {@code 17 5 18 1}. A string is
 *     much faster to parse than a JSON object
 */
public record TrafficFigures(
        double requestsPerSecond,
        double errorsPerSecond,
        long inFlight,
        @JsonInclude(Include.NON_DEFAULT) long streams,
        @JsonInclude(Include.NON_DEFAULT) String latencies,
        Optional<Double> p50Seconds,
        Optional<Double> p95Seconds,
        Optional<Double> p99Seconds) {
    public static final TrafficFigures NONE = forClient(new TrafficStats());

    private static final double MICROS_PER_SECOND = 1e6;

    /** Returns figures in a form that can be summed across load balancers. */
    public static TrafficFigures forMerging(TrafficStats stats) {
        StringBuilder counts = new StringBuilder();
        for (int bucket = 0; bucket < LatencyDistribution.BUCKETS; bucket++) {
            long count = stats.latencies().count(bucket);
            if (count > 0) {
                counts.append(bucket).append(' ').append(count).append(' ');
            }
        }
        return new TrafficFigures(
                rounded(stats.requestsPerSecond()),
                rounded(stats.errorsPerSecond()),
                stats.inFlight(),
                stats.streams(),
                counts.toString(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    /** Adds up several results of {@link #forMerging}. The total is formatted for API clients. */
    public static TrafficFigures sum(Iterable<TrafficFigures> parts) {
        TrafficStats sum = new TrafficStats();
        for (TrafficFigures part : parts) {
            sum.addStreams(part.streams)
                    .add(part.requestsPerSecond, part.errorsPerSecond, part.inFlight, part.distribution());
        }
        return forClient(sum);
    }

    private static TrafficFigures forClient(TrafficStats stats) {
        return new TrafficFigures(
                rounded(stats.requestsPerSecond()),
                rounded(stats.errorsPerSecond()),
                stats.inFlight(),
                stats.streams(),
                "",
                percentile(stats.latencies(), 0.5),
                percentile(stats.latencies(), 0.95),
                percentile(stats.latencies(), 0.99));
    }

    /** Returns a percentile in seconds, rounded to microseconds, or empty if there were no requests. */
    public static Optional<Double> percentile(LatencyDistribution distribution, double share) {
        return distribution.count() == 0
                ? Optional.empty()
                : Optional.of(Math.round(distribution.percentile(share) * MICROS_PER_SECOND) / MICROS_PER_SECOND);
    }

    private LatencyDistribution distribution() {
        LatencyDistribution distribution = new LatencyDistribution();
        StringTokenizer words = new StringTokenizer(latencies);
        try {
            while (words.hasMoreTokens()) {
                int bucket = Integer.parseInt(words.nextToken());
                long count = Long.parseLong(words.nextToken());
                if (bucket >= 0 && bucket < LatencyDistribution.BUCKETS && count > 0) {
                    distribution.add(bucket, count);
                }
            }
            return distribution;
        } catch (NumberFormatException | NoSuchElementException e) {
            // The histogram comes from a load balancer running a different version. Ignore it, but keep the other
            // figures.
            return new LatencyDistribution();
        }
    }
}
