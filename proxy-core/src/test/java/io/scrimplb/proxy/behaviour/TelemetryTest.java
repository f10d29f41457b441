package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.RecordingEndpoint;
import io.scrimplb.proxy.partners.TcpEchoEndpoint;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.StatusClass;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import io.scrimplb.testing.RefusingAddress;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Counters and access log for exchanges with known values. */
class TelemetryTest {
    private static final String NOT_FOUND = "HTTP/1.1 404 Not Found\r\nContent-Length: 2\r\n\r\nno";

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final RecordingEndpoint endpoint = proxy.with(RecordingEndpoint.start());

    private TrafficCounters traffic() {
        return proxy.server().traffic();
    }

    private RequestCounters requests(String application) {
        return traffic().requests().stream()
                .filter(counters -> counters.application().equals(application)
                        && counters.listener().equals(SpecBuilder.WEB))
                .findFirst()
                .orElseThrow();
    }

    private ApplicationCounters application(String name) {
        return traffic().applications().stream()
                .filter(counters -> counters.application().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private EndpointCounters endpoint(int port) {
        return traffic().endpoints().stream()
                .filter(counters -> counters.backend().contains(Integer.toString(port)))
                .findFirst()
                .orElseThrow();
    }

    private ListenerCounters listener(String name) {
        return traffic().listeners().stream()
                .filter(counters -> counters.listener().equals(name))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void withoutAnAccessLogOnlyFailedAndSlowRequestsAreRecordedWithoutTheirQuery() throws Exception {
        RecordingAccessLog log = proxy.logged().onlyTrouble();
        RecordingEndpoint mixed = proxy.with(RecordingEndpoint.answering(
                RecordingEndpoint.OK,
                "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n",
                NOT_FOUND,
                RecordingEndpoint.OK));
        proxy.start(SpecBuilder.web().upstream("app", mixed.address()).route("a.test", "/", "app"));
        RawClient client = proxy.client();
        client.get("a.test", "/good?token=1");
        client.get("a.test", "/bad?token=1");
        client.get("a.test", "/missing");
        requests("app").setSlow(0);
        client.get("a.test", "/slow");
        client.get("b.test", "/nowhere");

        AccessRecord bad = log.next();
        assertThat(bad.path()).isEqualTo("/bad");
        assertThat(bad.host()).isEqualTo("a.test");
        assertThat(bad.method()).isEqualTo("GET");
        assertThat(bad.status()).isEqualTo(503);
        assertThat(bad.requestId()).isNotEmpty();
        assertThat(bad.userAgent()).isNull();
        assertThat(log.next().path()).isEqualTo("/slow");
        assertThat(log.next().error()).isEqualTo(ErrorCause.UNKNOWN_HOST);
        assertThat(log.isEmpty()).isTrue();
    }

    @Test
    void theAccessLogLearnsWhichApplicationsAreGone() {
        RecordingAccessLog log = proxy.logged();
        proxy.start(SpecBuilder.web().upstream("app", endpoint.address()).upstream("old", endpoint.address()));
        assertThat(log.applications()).containsExactlyInAnyOrder("app", "old");

        proxy.server()
                .apply(SpecBuilder.web().upstream("app", endpoint.address()).build());
        assertThat(log.applications()).containsExactly("app");
    }

    @Test
    void requestsAreCountedByApplicationListenerAndClass() throws Exception {
        RecordingEndpoint mixed = proxy.with(RecordingEndpoint.answering(
                RecordingEndpoint.OK, RecordingEndpoint.OK, NOT_FOUND, RecordingEndpoint.OK));
        proxy.start(SpecBuilder.web().upstream("app", mixed.address()).route("a.test", "/", "app"));
        RawClient client = proxy.client();
        for (int i = 0; i < 4; i++) {
            client.get("a.test", "/");
        }
        client.get("b.test", "/");

        await().untilAsserted(() -> {
            assertThat(requests("app").requests(StatusClass.SUCCESS)).isEqualTo(3);
            assertThat(requests("app").requests(StatusClass.CLIENT_ERROR)).isEqualTo(1);
            assertThat(requests("app").requests()).isEqualTo(4);
            assertThat(requests("app").durationNanos()).isPositive();
            assertThat(requests(RequestCounters.NO_APPLICATION).requests(StatusClass.CLIENT_ERROR))
                    .isEqualTo(1);
            assertThat(application(RequestCounters.NO_APPLICATION).errors(ErrorCause.UNKNOWN_HOST))
                    .isEqualTo(1);
            assertThat(endpoint(mixed.address().getPort()).requests(StatusClass.SUCCESS))
                    .isEqualTo(3);
            assertThat(endpoint(mixed.address().getPort()).responses()).isEqualTo(4);
            assertThat(endpoint(mixed.address().getPort()).responseNanos()).isPositive();
            assertThat(endpoint(mixed.address().getPort()).inFlight()).isZero();
        });
        assertThat(Arrays.stream(ErrorCause.values())
                        .mapToLong(cause -> application("app").errors(cause))
                        .sum())
                .as("an application's own 404 is no error of the proxy")
                .isZero();
    }

    @Test
    void theUsageOfAnApplicationHasEachRequestAndTheBytesOfTheAccessLog() throws Exception {
        RecordingAccessLog log = proxy.logged();
        RecordingEndpoint mixed = proxy.with(RecordingEndpoint.answering(
                NOT_FOUND, "HTTP/1.1 500 Oops\r\nContent-Length: 0\r\n\r\n", RecordingEndpoint.OK));
        proxy.start(SpecBuilder.web().upstream("app", mixed.address()).route("a.test", "/", "app"));
        RawClient client = proxy.client();
        client.get("a.test", "/");
        client.get("a.test", "/");
        client.get("b.test", "/");

        List<AccessRecord> lines = Stream.of(log.next(), log.next(), log.next())
                .filter(line -> "app".equals(line.application()))
                .toList();
        ApplicationCounters usage = application("app");
        assertThat(usage.requests()).isEqualTo(2);
        assertThat(usage.failedRequests()).isEqualTo(1);
        assertThat(usage.bytesIn())
                .isPositive()
                .isEqualTo(lines.stream().mapToLong(AccessRecord::bytesIn).sum());
        assertThat(usage.bytesOut())
                .isPositive()
                .isEqualTo(lines.stream().mapToLong(AccessRecord::bytesOut).sum());
        assertThat(application(RequestCounters.NO_APPLICATION).bytesOut()).isPositive();
    }

    @Test
    void aDownloadCountsBeforeItEnds() throws Exception {
        RecordingEndpoint unfinished = proxy.with(
                RecordingEndpoint.answering("HTTP/1.1 200 OK\r\nContent-Length: 9000\r\n\r\n" + "x".repeat(5_000)));
        proxy.start(SpecBuilder.web().upstream("app", unfinished.address()).route("a.test", "/", "app"));

        proxy.client().head("GET / HTTP/1.1", "Host: a.test").responseHead();

        await().until(() -> application("app").bytesOut() > 5_000);
        assertThat(application("app").requests()).isEqualTo(1);
        assertThat(requests("app").requests()).as("ended").isZero();
    }

    @Test
    void retriesAndTheirCausesAreCounted() throws Exception {
        RefusingAddress refusing = proxy.with(RefusingAddress.open());
        proxy.start(SpecBuilder.webTo(refusing.address(), endpoint.address()));
        RawClient client = proxy.client();

        for (int i = 0; i < 4; i++) {
            assertThat(client.get("a.test", "/").status()).isEqualTo(200);
        }

        await().untilAsserted(() -> {
            assertThat(application("app").retries()).isBetween(1L, 4L);
            assertThat(requests("app").requests(StatusClass.SUCCESS)).isEqualTo(4);
            assertThat(endpoint(refusing.address().getPort()).requests(StatusClass.NONE))
                    .isEqualTo(application("app").retries());
        });
    }

    @Test
    void theLastSecondsShowRatesFailuresAndLatencies() throws Exception {
        RefusingAddress refusing = proxy.with(RefusingAddress.open());
        proxy.start(SpecBuilder.webTo(endpoint.address())
                .upstream("gone", refusing.address())
                .route("gone.test", "/", "gone"));
        RawClient client = proxy.client();
        client.get("a.test", "/");
        client.get("a.test", "/");
        client.get("gone.test", "/");

        await().untilAsserted(() -> {
            long now = proxy.nanoTime();
            assertThat(requests("app").recent(StatusClass.SUCCESS, now)).isEqualTo(2);
            assertThat(requests("app").latencies(now).count()).isEqualTo(2);
            assertThat(endpoint(endpoint.address().getPort()).latencies(now).count())
                    .isEqualTo(2);
            assertThat(endpoint(endpoint.address().getPort()).recentFailures(now))
                    .isZero();
            assertThat(requests("gone").recent(StatusClass.SERVER_ERROR, now)).isEqualTo(1);
            assertThat(requests("gone").latencies(now).count())
                    .as("the proxy's own response says nothing about the application")
                    .isZero();
            assertThat(endpoint(refusing.address().getPort()).recentFailures(now))
                    .isPositive();
        });
    }

    @Test
    void failuresAreCountedByCause() throws Exception {
        RefusingAddress refusing = proxy.with(RefusingAddress.open());
        proxy.start(SpecBuilder.webTo(refusing.address()));
        proxy.client().get("a.test", "/");
        proxy.client().head("GET / HTTP/1.1", "Host: a.test", "Bad Name: 1").response();

        await().untilAsserted(() -> {
            assertThat(application("app").errors(ErrorCause.CONNECT_FAILED)).isEqualTo(1);
            assertThat(requests("app").requests(StatusClass.SERVER_ERROR)).isEqualTo(1);
            assertThat(application(RequestCounters.NO_APPLICATION).errors(ErrorCause.BAD_REQUEST))
                    .isEqualTo(1);
        });
    }

    @Test
    void connectionsAndBytesOfAListenerAreExact() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();
        String request = "GET / HTTP/1.1\r\nHost: a.test\r\n\r\n";
        client.send(request);
        client.response();
        client.send(request);
        client.response();

        await().untilAsserted(() -> {
            assertThat(listener(SpecBuilder.WEB).connections()).isEqualTo(1);
            assertThat(listener(SpecBuilder.WEB).bytesIn()).isEqualTo(2L * request.length());
            assertThat(listener(SpecBuilder.WEB).bytesOut())
                    .isEqualTo(client.reader().consumed());
        });
        client.close();
        await().untilAsserted(() ->
                assertThat(listener(SpecBuilder.WEB).connections()).isZero());
    }

    @Test
    void bytesOfAConnectionThatTurnsToHttp2AreCountedOnce() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client client = proxy.with(H2Client.silent(proxy.web(), 0)).answeringNothing();

        client.preface().send(H2Frame.settings()).stillServes();

        // The preface, an empty SETTINGS frame, and a PING of eight bytes.
        assertThat(listener(SpecBuilder.WEB).bytesIn()).isEqualTo(24 + 9 + 9 + 8);
    }

    @Test
    void bytesOfATcpListenerAreExact() throws Exception {
        TcpEchoEndpoint echo = proxy.with(new TcpEchoEndpoint());
        RecordingAccessLog log = proxy.logged();
        proxy.start(SpecBuilder.tcpTo(echo.address()));
        RawClient client = proxy.with(RawClient.connect(proxy.address("raw")));
        client.send("x".repeat(1000));
        client.exactly(1000);
        client.halfClose();
        assertThat(client.untilClosed()).isEmpty();

        await().untilAsserted(() -> {
            assertThat(listener("raw").bytesIn()).isEqualTo(1000);
            assertThat(listener("raw").bytesOut()).isEqualTo(1000);
        });
        AccessRecord logged = log.next();
        assertThat(logged.protocol()).isEqualTo("tcp");
        assertThat(logged.application()).isEqualTo("app");
        assertThat(logged.listener()).isEqualTo("raw");
        assertThat(logged.bytesIn()).isEqualTo(1000);
        assertThat(logged.bytesOut()).isEqualTo(1000);
        assertThat(logged.backend()).isEqualTo(echo.address());
        assertThat(logged.error()).isNull();
    }

    @Test
    void routesAndSwapsAreTold() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        long swaps = traffic().swaps();
        assertThat(traffic().routes()).isEqualTo(1);

        proxy.swap(SpecBuilder.webTo(endpoint.address()).revision(2).route("b.test", "/", "app"));

        assertThat(traffic().routes()).isEqualTo(2);
        assertThat(traffic().swaps()).isEqualTo(swaps + 1);
    }

    @Test
    void countersStayWhileWhatTheyCountExistsAndGoWithIt() throws Exception {
        RecordingEndpoint other = proxy.with(RecordingEndpoint.start());
        proxy.start(SpecBuilder.web()
                .upstream("stays", endpoint.address())
                .upstream("goes", other.address())
                .route("a.test", "/", "stays")
                .route("b.test", "/", "goes"));
        RawClient client = proxy.client();
        client.get("a.test", "/");
        client.get("b.test", "/");
        RequestCounters before = requests("stays");

        proxy.swap(SpecBuilder.web()
                .revision(2)
                .upstream("stays", endpoint.address())
                .route("a.test", "/", "stays"));

        assertThat(requests("stays")).isSameAs(before);
        assertThat(traffic().requests())
                .extracting(RequestCounters::application)
                .doesNotContain("goes");
        assertThat(traffic().applications())
                .extracting(ApplicationCounters::application)
                .contains("stays")
                .doesNotContain("goes");
        assertThat(traffic().endpoints())
                .extracting(EndpointCounters::application)
                .doesNotContain("goes");
    }

    @Test
    void aRecordTellsTheWholeExchange() throws Exception {
        RecordingAccessLog log = proxy.logged();
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();
        long before = System.currentTimeMillis();
        String request = "POST /a%2fb?q=1 HTTP/1.1\r\nHost: Blog.test:8080\r\nUser-Agent: test/1\r\n"
                + "Referer: https://blog.test/callback?code=secret\r\n"
                + "X-Request-Id: abc-123\r\nContent-Length: 5\r\n\r\nhello";
        client.send(request);
        RawResponse response = client.response();

        AccessRecord logged = log.next();

        assertThat(response.status()).isEqualTo(200);
        assertThat(logged.startMillis()).isBetween(before - 1000, System.currentTimeMillis());
        assertThat(logged.application()).isEqualTo("app");
        assertThat(logged.listener()).isEqualTo(SpecBuilder.WEB);
        assertThat(logged.host()).isEqualToIgnoringCase("blog.test");
        assertThat(logged.method()).isEqualTo("POST");
        assertThat(logged.path()).isEqualTo("/a%2fb?q=1");
        assertThat(logged.protocol()).isEqualTo("HTTP/1.1");
        assertThat(logged.status()).isEqualTo(200);
        assertThat(logged.bytesIn()).isEqualTo(request.length());
        assertThat(logged.bytesOut()).isEqualTo(client.reader().consumed());
        assertThat(logged.clientAddress().getHostAddress()).isEqualTo("127.0.0.1");
        assertThat(logged.backend()).isEqualTo(endpoint.address());
        assertThat(logged.connectNanos()).isPositive();
        assertThat(logged.firstByteNanos()).isPositive();
        assertThat(logged.totalNanos()).isGreaterThanOrEqualTo(logged.firstByteNanos());
        assertThat(logged.retries()).isZero();
        assertThat(logged.error()).isNull();
        assertThat(logged.requestId()).isEqualTo("abc-123");
        assertThat(logged.userAgent()).isEqualTo("test/1");
        assertThat(logged.referer()).isEqualTo("https://blog.test/callback?code=***");

        client.get("a.test", "/again");
        AccessRecord pooled = log.next();
        assertThat(pooled.connectNanos()).as("a pooled connection").isZero();
        assertThat(pooled.userAgent()).isNull();
        assertThat(pooled.path()).isEqualTo("/again");

        client.get("a.test", "/?q=\u00d1\u0085\u009b\u00ff&access_token=a\u0085b");
        assertThat(log.next().path()).isEqualTo("/?q=%D1%85%9B%FF&access_token=***");
        assertThat(log.isEmpty()).isTrue();
    }

    @Test
    void aRecordOfARequestThatNoRouteTookSaysWhy() throws Exception {
        RecordingAccessLog log = proxy.logged();
        proxy.start(SpecBuilder.web().upstream("app", endpoint.address()).route("a.test", "/", "app"));
        RawResponse response = proxy.client().get("b.test", "/x");

        AccessRecord logged = log.next();

        assertThat(logged.application()).isNull();
        assertThat(logged.host()).isEqualTo("b.test");
        assertThat(logged.status()).isEqualTo(404);
        assertThat(logged.error()).isEqualTo(ErrorCause.UNKNOWN_HOST);
        assertThat(logged.backend()).isNull();
        assertThat(logged.connectNanos()).isEqualTo(-1);
        assertThat(logged.requestId()).isEqualTo(response.head().value("X-Request-Id"));
    }

    @Test
    void aRecordTellsTheClientThatATrustedProxySpokeFor() throws Exception {
        RecordingAccessLog log = proxy.logged();
        proxy.start(SpecBuilder.webTo(endpoint.address()).trusted("127.0.0.0/8"));
        proxy.client().get("a.test", "/", "X-Forwarded-For: 6.6.6.6, 198.51.100.7");

        // The last address that is not a trusted proxy. Anybody can write the addresses before it.
        assertThat(log.next().clientAddress().getHostAddress()).isEqualTo("198.51.100.7");
    }

    @Test
    void aRecordTellsRetriesAndTheEndpointThatAnswered() throws Exception {
        RecordingAccessLog log = proxy.logged();
        RefusingAddress refusing = proxy.with(RefusingAddress.open());
        proxy.start(SpecBuilder.webTo(refusing.address(), endpoint.address()));
        int retries = 0;

        for (int i = 0; i < 2; i++) {
            proxy.client().get("a.test", "/");
            AccessRecord logged = log.next();
            assertThat(logged.status()).isEqualTo(200);
            assertThat(logged.backend()).isEqualTo(endpoint.address());
            assertThat(logged.error()).isNull();
            retries += logged.retries();
        }
        assertThat(retries).isBetween(1, 2);
    }

    @Test
    void aRecordOfAResponseThatWasCutSaysSo() throws Exception {
        RecordingAccessLog log = proxy.logged();
        RecordingEndpoint cutting =
                proxy.with(RecordingEndpoint.answeringAndClosing("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nhalf"));
        proxy.start(SpecBuilder.webTo(cutting.address()));
        proxy.client().get("a.test", "/");

        AccessRecord logged = log.next();

        assertThat(logged.status()).isEqualTo(200);
        assertThat(logged.error()).isEqualTo(ErrorCause.RESPONSE_CUT);
        await().untilAsserted(() ->
                assertThat(application("app").errors(ErrorCause.RESPONSE_CUT)).isEqualTo(1));
    }

    @Test
    void aRecordOfAMalformedRequestSaysSo() throws Exception {
        RecordingAccessLog log = proxy.logged();
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        proxy.client().send("nonsense\r\n\r\n").response();

        AccessRecord logged = log.next();

        assertThat(logged.status()).isEqualTo(400);
        assertThat(logged.error()).isEqualTo(ErrorCause.BAD_REQUEST);
        assertThat(logged.backend()).isNull();
    }

    @Test
    void aRecordOfAClientThatLeftSaysSo() throws Exception {
        RecordingAccessLog log = proxy.logged();
        var stalling = proxy.with(io.scrimplb.proxy.partners.StallingEndpoint.withoutAnswer());
        proxy.start(SpecBuilder.webTo(stalling.address()));
        RawClient client = proxy.client();
        client.head("GET / HTTP/1.1", "Host: a.test");
        await().until(() -> stalling.requests() == 1);
        client.reset();

        AccessRecord logged = log.next();

        assertThat(logged.status()).isZero();
        assertThat(logged.error()).isEqualTo(ErrorCause.CLIENT_ABORTED);
    }
}
