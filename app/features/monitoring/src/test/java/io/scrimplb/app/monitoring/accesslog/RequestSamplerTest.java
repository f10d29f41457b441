package io.scrimplb.app.monitoring.accesslog;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.monitoring.accesslog.LogQuery.Scope;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class RequestSamplerTest {
    private final AtomicLong nanos = new AtomicLong(-5);
    private final RequestSampler requests = new RequestSampler(nanos::get);

    /** Returns whether the request is kept. */
    private boolean happens(@Nullable String application, RequestSeverity severity, String path) {
        AccessLog receiver = requests.receiver(application, severity, false);
        if (receiver != null) {
            receiver.write(Records.full(path, "curl", "TLSv1.3"));
        }
        return receiver != null;
    }

    @Test
    void aRequestIsKeptWithoutItsQuery() {
        happens("blog", RequestSeverity.FAILED, "/login?password=secret");

        assertThat(requests.latest("blog")).singleElement().satisfies(request -> {
            assertThat(request.url()).isEqualTo("https://blog.example.com:8080/login");
            assertThat(request.endpointText()).isEqualTo("10.0.0.3:3000");
            assertThat(request.requestId()).isEqualTo("req-1");
            assertThat(request.toString()).doesNotContain("secret");
        });
        assertThat(requests.latest("shop")).isEmpty();
        assertThat(happens("blog", RequestSeverity.NONE, "/")).isFalse();
    }

    @Test
    void aStormKeepsOnlySomeRequestsAndDisplacesNeitherSlowOnesNorThoseOfOthers() {
        happens("blog", RequestSeverity.SLOW, "/slow");
        happens("shop", RequestSeverity.FAILED, "/shop");
        int kept = 0;
        for (int i = 0; i < 10_000; i++) {
            nanos.addAndGet(TimeUnit.MICROSECONDS.toNanos(100));
            kept += happens("blog", RequestSeverity.FAILED, "/" + i) ? 1 : 0;
        }

        assertThat(kept).as("in a second").isBetween(40, 50);
        assertThat(requests.latest("")).hasSize(RequestSampler.KEPT + 2);
        assertThat(requests.latest("")).extracting(SampledRequest::url).anyMatch(url -> url.endsWith("/slow"));
        assertThat(requests.latest("")).extracting(SampledRequest::url).anyMatch(url -> url.endsWith("/shop"));
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
        assertThat(happens("blog", RequestSeverity.FAILED, "/later")).isTrue();
    }

    @Test
    void thousandsOfFailingApplicationsTakeNoMoreMemory() {
        for (int i = 0; i < 10 * RequestSampler.MAX_PROBLEM_RINGS; i++) {
            nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
            assertThat(happens("app" + i, RequestSeverity.FAILED, "/")).isTrue();
        }

        assertThat(requests.latest("")).hasSize(RequestSampler.MAX_PROBLEM_RINGS + RequestSampler.KEPT);
    }

    @Test
    void applicationsThatAreGoneMakeRoomForOthers() {
        for (int i = 0; i < RequestSampler.MAX_PROBLEM_RINGS - 2; i++) {
            happens("old" + i, RequestSeverity.FAILED, "/");
        }
        happens("blog", RequestSeverity.FAILED, "/kept");
        happens("old1", RequestSeverity.SLOW, "/");
        happens(null, RequestSeverity.FAILED, "/no-application");
        requests.retain(Set.of("blog", "shop", "wiki"));
        assertThat(requests.latest("")).hasSize(2);

        for (int i = 0; i < RequestSampler.KEPT; i++) {
            happens("shop", RequestSeverity.FAILED, "/");
            happens("wiki", RequestSeverity.FAILED, "/");
        }
        assertThat(requests.latest("")).hasSize(2 + 2 * RequestSampler.KEPT);
    }

    private void logs(@Nullable String application, RequestSeverity severity, String path) {
        AccessLog receiver = requests.receiver(application, severity, true);
        if (receiver != null) {
            receiver.write(Records.full(path, "curl"));
        }
    }

    private List<String> log(Scope scope, int withinSeconds) {
        return requests.log(new LogQuery("", scope, LogQuery.MAX_LIMIT, withinSeconds, 0, "", true)).stream()
                .map(request -> request.url().replaceAll(".*/", ""))
                .toList();
    }

    @Test
    void theLogHasWhatIsChosenWithItsClientAndTheLastOneFirst() {
        logs("blog", RequestSeverity.NONE, "/first?password=secret");
        happens("blog", RequestSeverity.FAILED, "/not-chosen");
        logs("blog", RequestSeverity.FAILED, "/failed");
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(10));
        logs("shop", RequestSeverity.SLOW, "/slow");

        assertThat(log(Scope.ALL, 0)).containsExactly("slow", "failed", "first");
        assertThat(log(Scope.FAILED, 0)).containsExactly("failed");
        assertThat(log(Scope.ALL, 5)).containsExactly("slow");
        assertThat(requests.latest(""))
                .filteredOn(request -> request.client() == null)
                .hasSize(1);
    }

    @Test
    void aBusyApplicationDisplacesNothingOfAQuietOneAndTheLogSaysWhatIsMissing() {
        logs("quiet", RequestSeverity.NONE, "/quiet");
        for (int i = 0; i < 1_000; i++) {
            logs("busy", RequestSeverity.NONE, "/");
        }
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
        logs("busy", RequestSeverity.NONE, "/");

        List<SampledRequest> log = requests.log(new LogQuery("", Scope.ALL, LogQuery.MAX_LIMIT, 0, 0, "", true));
        assertThat(log).hasSizeLessThan(RequestSampler.KEPT_ORDINARY);
        assertThat(log.size() + log.get(0).place().omitted()).isEqualTo(1_002);
        assertThat(log(Scope.ALL, 0)).endsWith("quiet");
    }

    private void logsUnrouted(String client, String path) throws Exception {
        nanos.addAndGet(TimeUnit.MILLISECONDS.toNanos(1));
        Objects.requireNonNull(requests.receiver(null, RequestSeverity.UNROUTED, true))
                .write(Records.from(InetAddress.getByName(client), path));
    }

    @Test
    void aScannerKeepsOnlyItsNewestRequestsEvenIfItChangesItsIpv6Address() throws Exception {
        logsUnrouted("192.0.2.1", "/typo");
        for (int i = 0; i < 1_000; i++) {
            logsUnrouted("2001:db8:0:" + i + "::1", "/" + i);
        }

        assertThat(log(Scope.UNROUTED, 0))
                .hasSize(RequestSampler.KEPT_UNROUTED_PER_CLIENT + 1)
                .startsWith("999", "998")
                .endsWith("typo");
    }

    @Test
    void manyScannersFillOnlyTheirOwnBuffer() throws Exception {
        logs(null, RequestSeverity.FAILED, "/failed");
        for (int i = 0; i < 1_000; i++) {
            logsUnrouted("2001:db8:" + i + "::1", "/");
        }

        assertThat(log(Scope.FAILED, 0)).containsExactly("failed");
        assertThat(log(Scope.ALL, 0)).hasSize(RequestSampler.KEPT_UNROUTED + 1);
    }

    @Test
    void thousandsOfApplicationsMakeTheLogNoLarger() {
        for (int i = 0; i < 10_000; i++) {
            nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
            logs("app" + i, RequestSeverity.NONE, "/");
        }
        assertThat(log(Scope.ALL, 0)).hasSize(RequestSampler.MAX_ORDINARY_RINGS + RequestSampler.KEPT_ORDINARY);
    }
}
