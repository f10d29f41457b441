package io.scrimplb.app.routing.traffic;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.LatencyDistribution;
import io.scrimplb.proxy.telemetry.RecentPeriod;
import java.util.NoSuchElementException;
import java.util.StringTokenizer;

/**
 * The recent traffic of an application or endpoint. The figures of several load balancers can be added; percentiles are computed from
 * the sum. Not thread-safe.
 */
public final class TrafficStats {
    /**
     * Only between load balancers: pairs of a bucket and its number of requests, such as {@code 17 5 18 1}. A text, because an object
     * would take most of the time to read an answer.
     */
    private static final String LATENCIES = "latencies";

    private static final double PRECISION = 1e3;
    private static final double MICROS_PER_SECOND = 1e6;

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

    private TrafficStats addStreams(long count) {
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

    /** Not a copy. */
    public LatencyDistribution latencies() {
        return latencies;
    }

    /** Reads what {@link #writeTo} wrote, also on another load balancer. Missing figures are 0. */
    public static TrafficStats read(JsonNode from) {
        LatencyDistribution took = new LatencyDistribution();
        StringTokenizer words = new StringTokenizer(from.path(LATENCIES).asText());
        try {
            while (words.hasMoreTokens()) {
                int bucket = Integer.parseInt(words.nextToken());
                long count = Long.parseLong(words.nextToken());
                if (bucket >= 0 && bucket < LatencyDistribution.BUCKETS && count > 0) {
                    took.add(bucket, count);
                }
            }
        } catch (NumberFormatException | NoSuchElementException e) {
            // From a load balancer of another version. Its other figures still count.
            took = new LatencyDistribution();
        }
        return new TrafficStats()
                .addStreams(from.path("streams").asLong())
                .add(
                        from.path("requests-per-second").asDouble(),
                        from.path("errors-per-second").asDouble(),
                        from.path("in-flight").asLong(),
                        took);
    }

    /** Writes the figures for another load balancer. */
    public void writeTo(ObjectNode entry) {
        writeRates(entry);
        StringBuilder counts = new StringBuilder();
        for (int bucket = 0; bucket < LatencyDistribution.BUCKETS; bucket++) {
            if (latencies.count(bucket) > 0) {
                counts.append(bucket)
                        .append(' ')
                        .append(latencies.count(bucket))
                        .append(' ');
            }
        }
        entry.put(LATENCIES, counts.toString());
    }

    /** Writes the figures for a client. There are no percentiles without requests. */
    public void writeForClient(ObjectNode entry) {
        writeRates(entry);
        entry.remove(LATENCIES);
        if (latencies.count() > 0) {
            entry.put("p50-seconds", micros(latencies.percentile(0.5)));
            entry.put("p95-seconds", micros(latencies.percentile(0.95)));
            entry.put("p99-seconds", micros(latencies.percentile(0.99)));
        }
    }

    private void writeRates(ObjectNode entry) {
        entry.put("requests-per-second", rounded(requestsPerSecond));
        entry.put("errors-per-second", rounded(errorsPerSecond));
        entry.put("in-flight", inFlight);
        if (streams > 0) {
            entry.put("streams", streams);
        }
    }

    public static double rounded(double value) {
        return Math.round(value * PRECISION) / PRECISION;
    }

    private static double micros(double seconds) {
        return Math.round(seconds * MICROS_PER_SECOND) / MICROS_PER_SECOND;
    }
}
