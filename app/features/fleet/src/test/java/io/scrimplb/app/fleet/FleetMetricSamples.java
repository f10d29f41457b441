package io.scrimplb.app.fleet;

import io.scrimplb.app.fleet.dns.DnsService;
import io.scrimplb.app.fleet.orchestrator.scaling.OrchestratorFigures;
import io.scrimplb.app.fleet.postgresql.PostgresStore;
import io.scrimplb.app.fleet.vip.VirtualIp;
import io.scrimplb.app.platform.metrics.MetricSamples;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.store.StoreStatus;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import java.util.stream.Stream;

public final class FleetMetricSamples implements MetricSamples {
    @Override
    public void addTo(Metrics metrics) {
        Stream.of("answered", "nxdomain", "servfail", "refused", "malformed", "limited")
                .collect(Collectors.toMap(result -> result, result -> new LongAdder()))
                .forEach((result, count) -> metrics.addCounter(DnsService.DNS_QUERIES, count::sum, "result", result));
        metrics.addGauge(DnsService.DNS_ADDRESSES, () -> 1);
        OrchestratorFigures.register(
                metrics,
                () -> new OrchestratorFigures(
                        true, 1, Map.of("load balancers", new OrchestratorFigures.Machines(3, 2)), Map.of()));
        metrics.addGauge(VirtualIp.VIRTUAL_IP_HELD, () -> 1);
        for (StoreStatus.Delivery way : StoreStatus.Delivery.values()) {
            metrics.addGauge(
                    PostgresStore.CONFIG_WAY,
                    () -> way == StoreStatus.Delivery.PUSH ? 1 : 0,
                    "way",
                    way.name().toLowerCase(Locale.ROOT));
        }
        metrics.addGauge(PostgresStore.CONFIG_SERIAL, () -> 1);
    }
}
