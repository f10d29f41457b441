package io.scrimplb.app.routing.traffic;

import io.scrimplb.proxy.telemetry.TrafficCounters;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The recent traffic of this load balancer.
 *
 * @param p99Seconds 0 without requests
 */
public record TrafficLoad(double requestsPerSecond, long inFlight, double p99Seconds) {
    /** The key for the total traffic in the result of {@link #measure}. */
    public static final String TOTAL = "";

    /**
     * Returns a map from application name to traffic. An extra entry with the key {@link #TOTAL} holds the overall
     * traffic.
     */
    public static Map<String, TrafficLoad> measure(TrafficCounters traffic, List<String> applications) {
        TrafficSample sample = new TrafficSample(traffic, System.nanoTime());
        Map<String, TrafficStats> all = sample.all();
        Map<String, TrafficLoad> loads = new HashMap<>();
        applications.forEach(name -> loads.put(name, of(all.getOrDefault(name, new TrafficStats()))));
        loads.put(TOTAL, of(all.values().stream().reduce(new TrafficStats(), TrafficStats::add)));
        return loads;
    }

    private static TrafficLoad of(TrafficStats figures) {
        double p99 = figures.latencies().count() == 0 ? 0 : figures.latencies().percentile(0.99);
        return new TrafficLoad(figures.requestsPerSecond(), figures.inFlight(), p99);
    }
}
