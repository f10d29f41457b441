package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Endpoint;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.StatusClass;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How gRPC calls end, frame by frame: statuses, resets, cancellations and silence. */
class GrpcEndingsTest {
    private static final String GRPC = "content-type: application/grpc";
    private static final Duration MOMENT = Duration.ofMillis(20);

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private H2Endpoint endpoint;
    private H2Client client;

    private void start(H2Endpoint.Handler handler) {
        endpoint = proxy.with(H2Endpoint.start(handler));
        proxy.start(SpecBuilder.webToHttp2(endpoint.address()));
        client = proxy.with(H2Client.connect(proxy.web()));
    }

    private int call(String path) throws IOException {
        int stream = client.begin("POST", "a.test", path, GRPC);
        client.send(H2Frame.data(stream, true, "message"));
        return stream;
    }

    /** What roll-outs go by. */
    private long failuresOfTheEndpoint() {
        proxy.awaitNothingInFlight();
        return proxy.server().traffic().endpoints().stream()
                .mapToLong(EndpointCounters::failures)
                .sum();
    }

    @ParameterizedTest
    @CsvSource({
        "0, false, 0",
        "1, true, 0",
        "5, true, 0",
        "16, false, 0",
        "x, true, 0",
        "2, true, 1",
        "13, false, 1",
        "14, true, 1"
    })
    void onlyAStatusThatBlamesTheServerCountsAsAFailure(String code, boolean trailersOnly, int failures)
            throws Exception {
        RecordingAccessLog log = proxy.logged();
        start(exchange -> {
            if (trailersOnly) {
                exchange.headers(true, ":status: 200", GRPC, "grpc-status: " + code);
            } else {
                exchange.headers(false, ":status: 200", GRPC);
                exchange.headers(true, "grpc-status: " + code);
            }
        });

        assertThat(client.response(call("/")).status()).isEqualTo(200);

        AccessRecord logged = log.next();
        assertThat(logged.status()).isEqualTo(200);
        assertThat(logged.error() == null ? "" : logged.error().label()).isEqualTo(failures == 0 ? "" : "grpc-error");
        await().until(() -> failuresOfTheEndpoint() == failures);
        assertThat(proxy.server().traffic().requests().stream()
                        .mapToLong(counters -> counters.requests(StatusClass.SERVER_ERROR))
                        .sum())
                .isEqualTo(failures);
    }

    /** After a head, NO_ERROR (0) and REFUSED_STREAM (7) would be untrue. CANCEL (8) is no fault. */
    @ParameterizedTest
    @CsvSource({
        "8, false, 8, 0",
        "8, true, 8, 0",
        "11, false, 11, 1",
        "11, true, 11, 1",
        "0, true, 2, 1",
        "7, true, 2, 1",
        "99, false, 2, 1"
    })
    void aServersResetArrivesWithItsCode(int code, boolean afterHead, int arrives, int failures) throws Exception {
        start(exchange -> {
            if (afterHead) {
                exchange.headers(false, ":status: 200", GRPC);
            }
            exchange.reset(code);
        });

        int stream = call("/");
        if (afterHead) {
            client.next(H2Frame.HEADERS, stream);
        }

        H2Frame end = client.nextOf(stream);
        assertThat(end.type()).isEqualTo(H2Frame.RST_STREAM);
        assertThat(end.errorCode()).isEqualTo(arrives);
        assertThat(failuresOfTheEndpoint()).isEqualTo(failures);
    }

    @Test
    void aServerThatDiesDuringACallIsUnavailable() throws Exception {
        start(exchange -> exchange.headers(false, ":status: 200", GRPC));
        int stream = call("/");
        client.fields(client.next(H2Frame.HEADERS, stream));

        endpoint.closeConnections();

        H2Frame end = client.next(H2Frame.HEADERS, stream);
        assertThat(end.endsStream()).isTrue();
        assertThat(client.fields(end)).contains("grpc-status: 14");
    }

    @Test
    void anErrorOfTheProxyIsAStatusAndNoPage() throws Exception {
        proxy.start(SpecBuilder.webToHttp2(proxy.with(RefusingAddress.open()).address()));
        client = proxy.with(H2Client.connect(proxy.web()));

        H2Frame head = client.next(H2Frame.HEADERS, call("/"));

        assertThat(head.endsStream()).isTrue();
        assertThat(client.fields(head))
                .contains(GRPC, "grpc-status: 14", "grpc-message: load balancer: connect-failed");
    }

    @Test
    @Tag(Part.SLOW)
    void cancelledStreamsThatWereAnsweredLookLikeAnAttackNeitherToTheProxyNorToTheServer() throws Exception {
        start(exchange -> exchange.headers(false, ":status: 200", GRPC));

        for (int i = 0; i < 600; i++) {
            int stream = call("/");
            client.next(H2Frame.HEADERS, stream);
            client.send(H2Frame.reset(stream, H2Frame.CANCEL));
        }

        client.stillServes();
        assertThat(endpoint.connections()).as("fewer than 200 resets on each").isGreaterThan(3);
    }

    @Test
    void callsThatMissTheirDeadlinesDoNotEndTheConnection() throws Exception {
        start(exchange -> {});
        client.stillServes();

        for (int round = 0; round < 4; round++) {
            H2Frame[] cancels = new H2Frame[120];
            for (int i = 0; i < cancels.length; i++) {
                cancels[i] = H2Frame.reset(call("/"), H2Frame.CANCEL);
            }
            client.stillServes();
            proxy.passTime(Duration.ofMillis(300));
            assertThat(client.silentFor(MOMENT)).isTrue();
            client.send(cancels);
        }

        client.stillServes();
    }

    @Test
    @Tag(Part.SLOW)
    void aGatewayThatRestartsWithManyQuietCallsIsServedAgainAtOnce() throws Exception {
        start(exchange -> {
            if (exchange.path().equals("/")) {
                exchange.send(200, "served");
            }
        });
        List<H2Client> gateway = new ArrayList<>();
        for (int i = 0; i < 16; i++) {
            client = proxy.with(H2Client.connect(proxy.web()));
            for (int j = 0; j < 100; j++) {
                call("/quiet");
            }
            gateway.add(client.stillServes());
        }
        proxy.passTime(Duration.ofMillis(1_200));
        assertThat(client.silentFor(MOMENT)).isTrue();

        for (H2Client connection : gateway) {
            connection.close();
        }
        proxy.awaitNothingInFlight();

        assertThat(proxy.with(H2Client.connect(proxy.web()))
                        .fetch("a.test", "/")
                        .text())
                .isEqualTo("served");
    }

    @Test
    void aClientMayOpenItsWindowsAfterEachSmallMessage() throws Exception {
        start(exchange -> {
            exchange.headers(false, ":status: 200", GRPC);
            while (exchange.body().read() >= 0) {
                exchange.data("y", false);
            }
        });
        int stream = client.keepingWindows().begin("POST", "a.test", "/", GRPC);

        for (int i = 0; i < 1000; i++) {
            client.send(H2Frame.data(stream, false, "x")).next(H2Frame.DATA, stream);
            client.send(H2Frame.windowUpdate(0, 1), H2Frame.windowUpdate(stream, 1));
        }

        client.stillServes();
    }

    @Test
    @Tag(Part.TIMING)
    void aSilentConnectionKeepsItsCallsButGetsNoNewOnesAndNoPing() throws Exception {
        proxy.inRealTime();
        start(exchange -> {
            if (exchange.number() == 1) {
                exchange.send(200, "first");
            } else if (exchange.path().equals("/quiet")) {
                await().forever().until(() -> endpoint.connections() > 1 || endpoint.open() == 0);
                exchange.send(200, "late");
            }
        });
        // A connection counts as silent after the connect timeout.
        proxy.swap(SpecBuilder.webToHttp2(endpoint.address()).connect(Duration.ofSeconds(5)));
        client.fetch("a.test", "/");
        int quiet = client.get("a.test", "/quiet");

        await().pollInterval(Duration.ofMillis(250))
                .atMost(Duration.ofSeconds(18))
                .until(() -> {
                    client.get("a.test", "/");
                    return endpoint.connections() > 1;
                });

        assertThat(client.response(quiet).text()).isEqualTo("late");
        assertThat(endpoint.pings()).isZero();
    }
}
