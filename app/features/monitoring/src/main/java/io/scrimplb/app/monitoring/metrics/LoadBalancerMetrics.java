package io.scrimplb.app.monitoring.metrics;

import io.scrimplb.app.platform.certificates.CertificateSource;
import io.scrimplb.app.platform.certificates.CertificateStatus;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.metrics.Metrics.Descriptor;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import java.time.Clock;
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

/**
 * Registers the metrics for traffic, memory, maintenance and certificates. Their values are read at each scrape, on an
 * arbitrary thread.
 */
public final class LoadBalancerMetrics {
    private static final Descriptor CERTIFICATE_EXPIRY = new Descriptor(
            "scrimp_certificate_expiry_seconds",
            "Time until a certificate expires. Negative once it has expired. Automatic certificates share the"
                    + " label acme, or acme-short-lived if their lifetime is under 25 days.");
    private static final Descriptor MAINTENANCE = new Descriptor(
            "scrimp_maintenance", "1 while an application is closed for maintenance. Otherwise the series is omitted.");
    private static final Descriptor BUFFER_MEMORY = new Descriptor(
            "scrimp_buffer_memory_bytes",
            "Memory that is allocated for network buffers. It includes idle buffers that are pooled for reuse, so it stays high after a burst of traffic.");
    private static final Descriptor BUFFERS_WAITING = new Descriptor(
            "scrimp_buffers_waiting_bytes",
            "Memory used by network buffers that are waiting for slow clients and applications.");
    private static final Descriptor MEMORY_BUDGET_USED = new Descriptor(
            "scrimp_memory_budget_used_ratio",
            "Memory used by connections, as a fraction of the memory reserved for them. At 1, some"
                    + " connections are closed to free memory.");
    private static final Descriptor STALLED_CLOSED = new Descriptor(
            "scrimp_stalled_connections_closed_total",
            "Connections closed because the memory reserved for connections was used up.");

    /**
     * Maximum number of certificate files that are reported individually in the metrics. For the remaining files, only
     * the earliest expiry is reported.
     */
    static final int MAX_CERTIFICATES = 200;

    /**
     * ACME certificates with a shorter lifetime have their own series. They are renewed with only about a week left, or
     * less, so they need a lower alert threshold.
     */
    private static final Duration SHORT_LIFETIME = Duration.ofDays(25);

    private LoadBalancerMetrics() {}

    /** Registers the proxy's traffic metrics. {@code labels} maps an endpoint address to its display name. */
    public static void registerTraffic(Metrics metrics, TrafficCounters source, UnaryOperator<String> labels) {
        metrics.bind(meters -> meters.getPrometheusRegistry().register(new TrafficCollector(source, labels)));
    }

    /** Registers the metrics of the connection memory budget. */
    public static void registerMemory(Metrics metrics, MemoryBudget budget) {
        metrics.addGauge(BUFFER_MEMORY, budget::takenBufferBytes);
        metrics.addGauge(BUFFERS_WAITING, () -> budget.used(Area.BUFFERS));
        metrics.addGauge(MEMORY_BUDGET_USED, budget::utilization);
        metrics.addCounter(STALLED_CLOSED, budget::evicted);
    }

    /** Registers a gauge for the applications in maintenance, so that alert rules can exclude them. */
    public static void registerMaintenance(Metrics metrics, Supplier<? extends Collection<String>> closed) {
        metrics.addGauges(MAINTENANCE, "app", () -> {
            Map<String, Integer> series = new HashMap<>();
            for (String name : new TreeSet<>(closed.get())) {
                series.put(series.size() < TrafficCollector.MAX_APPLICATIONS ? name : CardinalityLimit.OTHER, 1);
            }
            return series;
        });
    }

    /**
     * Registers a gauge for the time until certificates expire. ACME certificates come and go with the applications, so
     * they share a single series, which shows the earliest expiry. Other certificates are labeled by name.
     */
    public static void registerCertificates(Metrics metrics, Supplier<List<CertificateStatus>> source, Clock clock) {
        metrics.addGauges(CERTIFICATE_EXPIRY, "certificate", () -> secondsLeft(source.get(), clock.instant()));
    }

    private static Map<String, Double> secondsLeft(List<CertificateStatus> certificates, Instant now) {
        Map<String, Double> all = new TreeMap<>();
        for (CertificateStatus status : certificates) {
            if (status.notAfter() != null) {
                String label =
                        status.origin() == CertificateSource.FILE || status.origin() == CertificateSource.UPLOADED
                                ? status.name()
                                : status.origin().label();
                if (status.origin() == CertificateSource.ACME
                        && status.notBefore() != null
                        && status.notBefore().plus(SHORT_LIFETIME).isAfter(status.notAfter())) {
                    label += "-short-lived";
                }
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
