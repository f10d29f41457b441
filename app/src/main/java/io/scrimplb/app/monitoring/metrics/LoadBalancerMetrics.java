package io.scrimplb.app.monitoring.metrics;

import io.scrimplb.app.certificates.CertificateSource;
import io.scrimplb.app.certificates.CertificateStatus;
import io.scrimplb.app.feature.metrics.AppMetrics;
import io.scrimplb.app.feature.metrics.Metrics;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import io.scrimplb.proxy.transport.MemoryBudget;
import io.scrimplb.proxy.transport.MemoryBudget.Area;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** The meters of those parts of a load balancer that are not features. Sources are asked at each scrape, on any thread. */
public final class LoadBalancerMetrics {
    /** Certificate files with series of their own. The others share one, which shows the first to expire. */
    static final int MAX_CERTIFICATES = 200;

    private LoadBalancerMetrics() {}

    /** Adds the traffic of the proxy. {@code labels} says what people call the endpoint at an address. */
    public static void traffic(Metrics metrics, TrafficCounters source, UnaryOperator<String> labels) {
        metrics.bind(meters -> meters.getPrometheusRegistry().register(new TrafficCollector(source, labels)));
    }

    /** Adds the memory budget of the connections. */
    public static void memory(Metrics metrics, MemoryBudget budget) {
        metrics.gauge(AppMetrics.BUFFER_MEMORY, budget::takenBufferBytes);
        metrics.gauge(AppMetrics.BUFFERS_WAITING, () -> budget.used(Area.BUFFERS));
        metrics.gauge(AppMetrics.MEMORY_BUDGET_USED, budget::utilization);
        metrics.counter(AppMetrics.STALLED_CLOSED, budget::evicted);
    }

    /** Adds the applications that are closed for maintenance, so that alert rules can be silent about them. */
    public static void maintenance(Metrics metrics, Supplier<? extends Collection<String>> closed) {
        metrics.gauges(AppMetrics.MAINTENANCE, "app", () -> {
            Map<String, Integer> series = new HashMap<>();
            for (String name : new TreeSet<>(closed.get())) {
                series.put(series.size() < TrafficCollector.MAX_APPLICATIONS ? name : CardinalityLimit.OTHER, 1);
            }
            return series;
        });
    }

    /** Adds the time until certificates expire. Ordered ones share a series, because their host names come and go with applications. */
    public static void certificates(Metrics metrics, Supplier<List<CertificateStatus>> source) {
        metrics.gauges(AppMetrics.CERTIFICATE_EXPIRY, "certificate", () -> secondsLeft(source.get()));
    }

    private static Map<String, Double> secondsLeft(List<CertificateStatus> certificates) {
        Map<String, Double> all = new TreeMap<>();
        Instant now = Instant.now();
        for (CertificateStatus status : certificates) {
            if (status.notAfter() != null) {
                String label =
                        status.origin() == CertificateSource.ACME ? CertificateSource.ACME.label() : status.name();
                all.merge(label, Duration.between(now, status.notAfter()).toMillis() / 1e3, Math::min);
            }
        }
        Map<String, Double> series = new HashMap<>();
        all.entrySet().stream()
                .sorted(Map.Entry.comparingByValue())
                .forEachOrdered(left -> series.putIfAbsent(
                        series.size() < MAX_CERTIFICATES ? left.getKey() : CardinalityLimit.OTHER, left.getValue()));
        return series;
    }
}
