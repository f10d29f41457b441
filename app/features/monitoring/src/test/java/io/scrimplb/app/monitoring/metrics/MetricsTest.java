package io.scrimplb.app.monitoring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.certificates.CertificateSource;
import io.scrimplb.app.platform.certificates.CertificateStatus;
import io.scrimplb.app.platform.metrics.AppMetrics;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.process.TestProblems;
import io.scrimplb.app.routing.registry.MemberEvent;
import io.scrimplb.app.routing.status.ClusterMetrics;
import io.scrimplb.membership.MembershipStats;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import io.scrimplb.proxy.telemetry.CacheUsage;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.testing.TestClock;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class MetricsTest {
    private static final long NOW = System.nanoTime();
    private final TestClock clock = new TestClock();
    private final Metrics metrics = new Metrics();
    private final FakeTraffic traffic = new FakeTraffic();

    @AfterEach
    void close() {
        metrics.close();
    }

    /** The value of each series. */
    private Map<String, Double> scrape() throws IOException {
        Map<String, Double> series = new TreeMap<>();
        for (String line : text().split("\n")) {
            if (!line.startsWith("#") && !line.isEmpty()) {
                int space = line.lastIndexOf(' ');
                series.put(line.substring(0, space), Double.parseDouble(line.substring(space + 1)));
            }
        }
        return series;
    }

    private String text() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        metrics.scrape(out);
        return out.toString(StandardCharsets.UTF_8);
    }

    private void someTraffic() {
        RequestCounters requests = new RequestCounters("blog", "8080", 2);
        requests.finished(0, 200, 1_500_000_000L, NOW);
        requests.finished(1, 502, 500_000_000L, NOW);
        traffic.requests.add(requests);
        RequestCounters second = new RequestCounters("blog", "443", 2);
        second.finished(0, 204, 1_000_000_000L, NOW);
        traffic.requests.add(second);
        EndpointCounters endpoint = new EndpointCounters("blog", "web-1@10.0.0.3:3000", 2);
        endpoint.begun(0, NOW);
        endpoint.begun(1, NOW);
        endpoint.responded(0, 250_000_000L, NOW);
        endpoint.ended(0, 200, NOW);
        traffic.endpoints.add(endpoint);
        ApplicationCounters application = new ApplicationCounters("blog", 2);
        application.countError(0, ErrorCause.CONNECT_FAILED);
        application.retry(1);
        application.retry(1);
        traffic.applications.add(application);
        ListenerCounters listener = new ListenerCounters("8080", 2);
        listener.opened(0);
        listener.opened(1);
        listener.closed(1);
        listener.received(0, 100);
        listener.sent(0, 2000);
        traffic.listeners.add(listener);
    }

    @Test
    void anApplicationHasSeriesOfTheCacheOnlyWhileItsCacheIsOn() throws IOException {
        someTraffic();
        ApplicationCounters shop = new ApplicationCounters("shop", 2);
        shop.countCacheOutcome(0, CacheOutcome.SETS_COOKIE);
        shop.countCacheOutcome(1, CacheOutcome.SETS_COOKIE);
        traffic.applications.add(shop);
        traffic.cacheUsage.put("shop", new CacheUsage(3, 4_000));
        LoadBalancerMetrics.registerTraffic(metrics, traffic, UnaryOperator.identity());

        assertThat(text().lines().filter(line -> line.startsWith("scrimp_cache")))
                .containsExactlyInAnyOrder(
                        "scrimp_cache_requests_total{app=\"shop\",kind=\"hit\",outcome=\"hit\"} 0.0",
                        "scrimp_cache_requests_total{app=\"shop\",kind=\"not-stored\",outcome=\"sets-cookie\"} 2.0",
                        "scrimp_cache_objects{app=\"shop\"} 3.0",
                        "scrimp_cache_bytes{app=\"shop\"} 4000.0");

        traffic.cacheUsage.clear();
        assertThat(text()).doesNotContain("scrimp_cache");
    }

    @Test
    void trafficHasTheDocumentedNames() throws IOException {
        someTraffic();
        LoadBalancerMetrics.registerTraffic(metrics, traffic, UnaryOperator.identity());
        String backend = "{app=\"blog\",backend=\"web-1@10.0.0.3:3000\"";
        assertThat(scrape())
                .containsEntry("scrimp_requests_total{app=\"blog\",code_class=\"2xx\",listener=\"8080\"}", 1.0)
                .containsEntry("scrimp_requests_total{app=\"blog\",code_class=\"5xx\",listener=\"8080\"}", 1.0)
                .containsEntry("scrimp_requests_total{app=\"blog\",code_class=\"2xx\",listener=\"443\"}", 1.0)
                .containsEntry("scrimp_request_duration_seconds_count{app=\"blog\"}", 3.0)
                .containsEntry("scrimp_request_duration_seconds_sum{app=\"blog\"}", 3.0)
                .containsEntry("scrimp_backend_requests_total" + backend + ",code_class=\"2xx\"}", 1.0)
                .containsEntry("scrimp_backend_response_seconds_count" + backend + "}", 1.0)
                .containsEntry("scrimp_backend_response_seconds_sum" + backend + "}", 0.25)
                .containsEntry("scrimp_backend_inflight" + backend + "}", 1.0)
                .containsEntry("scrimp_retries_total{app=\"blog\"}", 2.0)
                .containsEntry("scrimp_errors_total{app=\"blog\",cause=\"connect-failed\"}", 1.0)
                .containsEntry("scrimp_connections{listener=\"8080\"}", 1.0)
                .containsEntry("scrimp_bytes_total{direction=\"in\",listener=\"8080\"}", 100.0)
                .containsEntry("scrimp_bytes_total{direction=\"out\",listener=\"8080\"}", 2000.0)
                .containsEntry("scrimp_routes", 7.0)
                .containsEntry("scrimp_routing_swaps_total", 9.0);
        assertThat(text())
                .contains("# TYPE scrimp_requests_total counter")
                .contains("# TYPE scrimp_request_duration_seconds summary")
                .contains("# TYPE scrimp_connections gauge");
    }

    @Test
    void clusterAndSeedsAreShown() throws IOException {
        ClusterMetrics.registerMembers(metrics, role -> role == Role.BACKEND ? 3 : 2);
        ClusterMetrics.memberChanged(metrics, Role.BACKEND, MemberEvent.JOIN);
        ClusterMetrics.memberChanged(metrics, Role.BACKEND, MemberEvent.JOIN);
        metrics.addCounter(AppMetrics.SEED_PUSHES, "provider", "s3", "result", "ok")
                .increment();
        assertThat(scrape())
                .containsEntry("scrimp_members{role=\"backend\"}", 3.0)
                .containsEntry("scrimp_members{role=\"load-balancer\"}", 2.0)
                .containsEntry("scrimp_member_changes_total{event=\"join\",role=\"backend\"}", 2.0)
                .containsEntry("scrimp_seed_push_total{provider=\"s3\",result=\"ok\"}", 1.0);
    }

    @Test
    void onlyJoinLeaveAndSuspectAreCounted() throws IOException {
        for (MemberEvent event : MemberEvent.values()) {
            ClusterMetrics.memberChanged(metrics, Role.BACKEND, event);
        }
        assertThat(scrape())
                .containsEntry("scrimp_member_changes_total{event=\"join\",role=\"backend\"}", 1.0)
                .containsEntry("scrimp_member_changes_total{event=\"leave\",role=\"backend\"}", 1.0)
                .containsEntry("scrimp_member_changes_total{event=\"suspect\",role=\"backend\"}", 1.0)
                .doesNotContainKey("scrimp_member_changes_total{event=\"unsuspect\",role=\"backend\"}");
    }

    @Test
    void refusedAndDroppedMessagesAreShown() throws IOException {
        AtomicReference<MembershipStats> stats = new AtomicReference<>(new MembershipStats(1, 2, 3, 5, 6));
        ClusterMetrics.registerMessages(metrics, stats::get);
        assertThat(scrape()).containsEntry("scrimp_member_messages_refused_total{reason=\"hostile\"}", 2.0);
        stats.set(new MembershipStats(5, 6, 7, 9, 10));
        System.gc();
        assertThat(scrape())
                .containsEntry("scrimp_member_messages_refused_total{reason=\"ignored\"}", 5.0)
                .containsEntry("scrimp_member_messages_refused_total{reason=\"hostile\"}", 6.0)
                .containsEntry("scrimp_member_messages_refused_total{reason=\"frame\"}", 7.0)
                .containsEntry("scrimp_member_messages_refused_total{reason=\"connection\"}", 9.0)
                .containsEntry("scrimp_member_messages_dropped_total", 10.0);
    }

    @Test
    void theProcessAndTheJvmAreShown() throws IOException {
        assertThat(scrape())
                .containsKeys(
                        "process_start_time_seconds",
                        "process_cpu_seconds_total",
                        "process_open_fds",
                        "process_max_fds",
                        "jvm_threads_live_threads")
                .anySatisfy((series, value) -> assertThat(series).startsWith("jvm_memory_used_bytes{"))
                .anySatisfy((series, value) -> assertThat(series).startsWith("jvm_gc_"));
        if (System.getProperty("os.name").equals("Linux")) {
            assertThat(scrape().get("process_resident_memory_bytes")).isGreaterThan(10e6);
        }
    }

    @Test
    void removedThingsHaveNoSeries() throws IOException {
        someTraffic();
        LoadBalancerMetrics.registerTraffic(metrics, traffic, UnaryOperator.identity());
        assertThat(scrape().keySet()).anyMatch(series -> series.contains("web-1"));
        traffic.endpoints.clear();
        traffic.requests.clear();
        traffic.applications.clear();
        assertThat(scrape().keySet()).noneMatch(series -> series.contains("blog"));
    }

    @Test
    void applicationsBeyondTheLimitShareASeriesThatNeverFalls() throws IOException {
        for (int i = 0; i < TrafficCollector.MAX_APPLICATIONS + 10; i++) {
            RequestCounters counters = new RequestCounters("app" + i, "8080", 1);
            counters.finished(0, 200, 1_000_000, NOW);
            traffic.requests.add(counters);
        }
        LoadBalancerMetrics.registerTraffic(metrics, traffic, UnaryOperator.identity());
        String other = "scrimp_requests_total{app=\"other\",code_class=\"2xx\",listener=\"8080\"}";
        // One series is reserved for requests without an application.
        assertThat(scrape()).containsEntry(other, 11.0);
        assertThat(scrape().keySet().stream().filter(series -> series.startsWith("scrimp_requests_total")))
                .hasSize(2 * TrafficCollector.MAX_APPLICATIONS);

        traffic.requests.remove(traffic.requests.size() - 1);
        assertThat(scrape()).containsEntry(other, 11.0);
        traffic.requests.get(traffic.requests.size() - 1).finished(0, 200, 1_000_000, NOW);
        assertThat(scrape()).containsEntry(other, 12.0);
    }

    @Test
    void endpointsBeyondTheLimitShareASeries() throws IOException {
        for (int i = 0; i < TrafficCollector.MAX_ENDPOINTS + 5; i++) {
            EndpointCounters counters = new EndpointCounters("blog", "web" + i, 1);
            counters.begun(0, NOW);
            traffic.endpoints.add(counters);
        }
        LoadBalancerMetrics.registerTraffic(metrics, traffic, UnaryOperator.identity());
        assertThat(scrape()).containsEntry("scrimp_backend_inflight{app=\"blog\",backend=\"other\"}", 5.0);
    }

    @Test
    void aHostileNameCannotForgeALine() throws IOException {
        traffic.requests.add(new RequestCounters("x\"} 1\nscrimp_forged 1", "8080", 1));
        LoadBalancerMetrics.registerTraffic(metrics, traffic, UnaryOperator.identity());
        assertThat(scrape()).doesNotContainKey("scrimp_forged");
    }

    @Test
    void certificatesThatExpireFirstHaveSeriesOfTheirOwn() throws IOException {
        Instant now = clock.instant();
        List<CertificateStatus> many = new ArrayList<>();
        many.add(certificate("over.pem", now.minusSeconds(100)));
        many.add(new CertificateStatus(
                "none.pem",
                CertificateSource.FILE,
                List.of(),
                null,
                null,
                TestProblems.of("certificate", "is empty"),
                null));
        for (int i = 0; i < LoadBalancerMetrics.MAX_CERTIFICATES + 10; i++) {
            many.add(certificate(i + ".pem", now.plusSeconds(1000 + 100L * i)));
        }
        LoadBalancerMetrics.registerCertificates(metrics, () -> many, clock);

        Map<String, Double> series = scrape();
        assertThat(series.get("scrimp_certificate_expiry_seconds{certificate=\"over.pem\"}"))
                .isBetween(-200.0, -100.0);
        assertThat(series.get("scrimp_certificate_expiry_seconds{certificate=\"5.pem\"}"))
                .isBetween(1400.0, 1500.0);
        assertThat(series).containsKey("scrimp_certificate_expiry_seconds{certificate=\"other\"}");
        assertThat(series.keySet().stream().filter(name -> name.startsWith("scrimp_certificate")))
                .hasSize(LoadBalancerMetrics.MAX_CERTIFICATES + 1);
    }

    @Test
    void orderedCertificatesShareOneSeriesWithoutAHost() throws IOException {
        Instant now = clock.instant();
        LoadBalancerMetrics.registerCertificates(
                metrics,
                () -> List.of(
                        certificate("chain.pem", now.plusSeconds(900)),
                        ordered("shop.example.com", now.plusSeconds(500)),
                        ordered("www.example.com", now.plusSeconds(300))),
                clock);

        Map<String, Double> series = scrape();

        assertThat(series.get("scrimp_certificate_expiry_seconds{certificate=\"acme\"}"))
                .isBetween(200.0, 300.0);
        assertThat(series.keySet().stream().filter(name -> name.startsWith("scrimp_certificate")))
                .hasSize(2)
                .noneMatch(name -> name.contains("example.com"));
    }

    private static CertificateStatus ordered(String name, Instant end) {
        return new CertificateStatus(name, CertificateSource.ACME, List.of(name), Instant.EPOCH, end, null, null);
    }

    private static CertificateStatus certificate(String name, Instant end) {
        return new CertificateStatus(name, CertificateSource.FILE, List.of("a.test"), Instant.EPOCH, end, null, null);
    }
}
