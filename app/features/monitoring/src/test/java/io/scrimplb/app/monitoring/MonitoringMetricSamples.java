package io.scrimplb.app.monitoring;

import io.scrimplb.app.monitoring.metrics.FakeTraffic;
import io.scrimplb.app.monitoring.metrics.LoadBalancerMetrics;
import io.scrimplb.app.monitoring.metrics.MachineCollector;
import io.scrimplb.app.platform.certificates.CertificateSource;
import io.scrimplb.app.platform.certificates.CertificateStatus;
import io.scrimplb.app.platform.metrics.MetricSamples;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.HostLoad;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import io.scrimplb.proxy.telemetry.CacheUsage;
import io.scrimplb.proxy.telemetry.DropReason;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.HandshakeResult;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

public final class MonitoringMetricSamples implements MetricSamples {
    @Override
    public void addTo(Metrics metrics) {
        long now = System.nanoTime();
        FakeTraffic traffic = new FakeTraffic();
        RequestCounters requests = new RequestCounters("blog", "443", 1);
        EndpointCounters endpoint = new EndpointCounters("blog", "web-1@10.0.0.3:3000", 1);
        for (int status : new int[] {0, 101, 200, 302, 404, 500}) {
            requests.finished(0, status, 1, now);
            endpoint.ended(0, status, now);
        }
        traffic.requests.add(requests);
        traffic.endpoints.add(endpoint);
        ApplicationCounters application = new ApplicationCounters("blog", 1);
        for (ErrorCause cause : ErrorCause.values()) {
            application.countError(0, cause);
        }
        for (CacheOutcome outcome : CacheOutcome.values()) {
            application.countCacheOutcome(0, outcome);
        }
        traffic.cacheUsage.put("blog", CacheUsage.NONE);
        traffic.applications.add(application);
        ListenerCounters listener = new ListenerCounters("443", 1);
        for (HandshakeResult result : HandshakeResult.values()) {
            listener.countHandshake(0, result);
        }
        for (DropReason reason : DropReason.values()) {
            listener.dropped(0, reason);
        }
        traffic.listeners.add(listener);
        Map<EndpointFact, Instant> facts = new EnumMap<>(EndpointFact.class);
        for (EndpointFact fact : EndpointFact.values()) {
            facts.put(fact, Instant.EPOCH);
        }
        traffic.conditions.add(new UpstreamCondition(
                "blog", 1, List.of(new UpstreamCondition.OfEndpoint("web-1", endpoint.backend(), 3, facts, false))));
        LoadBalancerMetrics.registerTraffic(metrics, traffic, UnaryOperator.identity());
        CertificateStatus certificate = new CertificateStatus(
                "chain.pem", CertificateSource.FILE, List.of(), Instant.EPOCH, Instant.now(), null, null);
        LoadBalancerMetrics.registerCertificates(metrics, () -> List.of(certificate), Clock.systemUTC());
        LoadBalancerMetrics.registerMaintenance(metrics, () -> List.of("blog"));
        MemberStatus member = new MemberStatus(
                "1",
                "web-1",
                "web",
                Role.BACKEND,
                new InetSocketAddress("10.0.0.3", 1),
                MemberStatus.Condition.CONFIRMED,
                false,
                Claims.UNLIMITED);
        HostLoad load = new HostLoad(0.5, 2, 1, 2, Optional.of(new HostLoad.Traffic(1, 2)));
        metrics.bind(meters -> MachineCollector.register(meters, () -> List.of(member), id -> Optional.of(load)));
        metrics.addGauge(MonitoringModule.LEASES, () -> 1);
        LoadBalancerMetrics.registerMemory(metrics, new MemoryBudget(1));
    }
}
