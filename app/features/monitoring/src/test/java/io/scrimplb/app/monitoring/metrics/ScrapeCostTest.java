package io.scrimplb.app.monitoring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import io.scrimplb.testing.Part;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a scrape of a large installation costs: 200 applications with 10 endpoints each. */
@Tag(Part.SLOW)
class ScrapeCostTest {
    private static final int APPLICATIONS = 200;
    private static final int ENDPOINTS = 10;
    private static final int MAX_BYTES = 2_000_000;

    private final Metrics metrics = new Metrics();

    @BeforeEach
    void aLargeInstallation() {
        FakeTraffic traffic = new FakeTraffic();
        long now = System.nanoTime();
        for (int a = 0; a < APPLICATIONS; a++) {
            String name = "customer-portal-" + a;
            RequestCounters requests = new RequestCounters(name, "443", 1);
            for (int status : new int[] {200, 302, 404, 500}) {
                requests.finished(0, status, 1_234_567, now);
            }
            traffic.requests.add(requests);
            ApplicationCounters faults = new ApplicationCounters(name, 1);
            faults.countError(0, ErrorCause.CONNECT_FAILED);
            faults.countError(0, ErrorCause.CLIENT_ABORTED);
            traffic.applications.add(faults);
            List<UpstreamCondition.OfEndpoint> states = new ArrayList<>();
            for (int e = 0; e < ENDPOINTS; e++) {
                String backend = "10.20." + a + "." + (100 + e) + ":8080";
                EndpointCounters endpoint = new EndpointCounters(name, backend, 1);
                for (int status : new int[] {200, 302, 404, 500}) {
                    endpoint.responded(0, 1_234_567, now);
                    endpoint.ended(0, status, now);
                }
                traffic.endpoints.add(endpoint);
                states.add(new UpstreamCondition.OfEndpoint("web-" + e, backend, 0, Map.of(), false));
            }
            traffic.conditions.add(new UpstreamCondition(name, 0, states));
        }
        LoadBalancerMetrics.registerTraffic(metrics, traffic, UnaryOperator.identity());
    }

    @AfterEach
    void close() {
        metrics.close();
    }

    private int scrape() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream(MAX_BYTES);
        metrics.scrape(out);
        return out.size();
    }

    @Test
    void aScrapeOfALargeInstallationHasLessThanTwoMegabytes() throws IOException {
        assertThat(scrape()).isBetween(MAX_BYTES / 2, MAX_BYTES);
    }
}
