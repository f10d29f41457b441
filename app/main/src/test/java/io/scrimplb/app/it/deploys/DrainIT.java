package io.scrimplb.app.it.deploys;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** How a load balancer ends, and what it tells about itself while it runs. */
class DrainIT {
    private static final List<String> ACCESS_LOG_FIELDS = List.of(
            "ts",
            "app",
            "host",
            "method",
            "path",
            "proto",
            "status",
            "bytes_in",
            "bytes_out",
            "client_ip",
            "backend",
            "t_connect",
            "t_first_byte",
            "t_total",
            "retries",
            "error",
            "request_id",
            "user_agent");
    private static final List<String> METRICS = List.of(
            "scrimp_requests_total{app=\"web\",code_class=\"2xx\"",
            "scrimp_request_duration_seconds_count{app=\"web\"",
            "scrimp_backend_requests_total{app=\"web\",backend=",
            "scrimp_backend_inflight{app=\"web\"",
            "scrimp_errors_total{",
            "scrimp_connections{listener=",
            "scrimp_bytes_total{",
            "scrimp_members{role=",
            "scrimp_member_changes_total{",
            "scrimp_routes ",
            "scrimp_routing_swaps_total ",
            "scrimp_seed_push_total{",
            "process_",
            "jvm_");

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final CountDownLatch asked = new CountDownLatch(1);
    private final CountDownLatch released = new CountDownLatch(1);
    private final CountDownLatch posted = new CountDownLatch(1);
    private final CountDownLatch processed = new CountDownLatch(1);
    private int port;
    private Path accessLog;
    private Site.Balancer balancer;

    @BeforeEach
    void start() throws Exception {
        rig.closing(released::countDown);
        rig.closing(processed::countDown);
        TestEndpoint origin = rig.closing(TestEndpoint.of((request, in, out) -> {
            if (request.target().equals("/events")) {
                out.write("HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n"
                        .getBytes(StandardCharsets.US_ASCII));
                out.flush();
                in.readAllBytes();
                return;
            }
            if (request.target().equals("/order")) {
                posted.countDown();
                processed.await();
            }
            if (request.target().equals("/slow")) {
                asked.countDown();
                released.await();
            }
            TestEndpoint.reply(out, "done");
        }));
        port = Ports.listen();
        accessLog = directory.resolve("access.log");
        Site site = new Site(rig, directory);
        balancer = site.balancer(config -> {
            ObjectNode own = config.putObject("load-balancer-config");
            String never = NEVER.toSeconds() + "s";
            own.putObject("timeouts")
                    .put("drain", never)
                    .put("first-byte", never)
                    .put("client-idle", never);
            own.putObject("access-log").put("format", "json").put("target", accessLog.toString());
        });
        site.embeddedBackend("web", origin.port(), "web.test", port);
        Waiting.routed(port, "web.test", "done");
    }

    @Test
    void termEndsReadinessAtOnceAndTheResponseInFlightAsItShould() throws Exception {
        HttpClientConnection.Reply before = balancer.admin().get("/readyz");
        if (before.status() != 200) {
            // Both default listen ports are taken on this machine; that is told as such.
            assertThat(before.body()).contains("is not bound").doesNotContain("draining");
        }
        try (HttpClientConnection slow = new HttpClientConnection(port);
                HttpClientConnection events = new HttpClientConnection(port)) {
            // The stream never ends, and must not delay the exit.
            events.send("web.test", "/events");
            slow.send("web.test", "/slow");
            assertThat(asked.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();

            balancer.process().term();
            Duration unready = Waiting.until("not ready", () -> {
                HttpClientConnection.Reply reply = balancer.admin().get("/readyz");
                return reply.status() == 503 && reply.body().contains("draining");
            });
            assertThat(HttpClientConnection.get(port, "web.test", "/").body())
                    .as("no other load balancer could take this client")
                    .isEqualTo("done");
            assertThat(balancer.process().isAlive()).isTrue();

            long start = System.nanoTime();
            released.countDown();
            HttpClientConnection.Reply reply = slow.receive();
            assertThat(reply.status()).isEqualTo(200);
            assertThat(reply.body()).isEqualTo("done");
            assertThat(balancer.process().awaitExit()).isZero();
            Figures.tell("TERM of a load balancer to not ready", unready);
            Figures.tell("end of the last response to the exit of the load balancer", Figures.since(start));
        }
        // The last response is in the log, too.
        assertThat(Files.readString(accessLog)).contains("\"/slow\"");
    }

    @Test
    @Tag(Part.TIMING)
    void aPostThatBeginsAfterTermMayUseTheRestOfTheDrainTime() throws Exception {
        try (HttpClientConnection slow = new HttpClientConnection(port);
                Socket late = new Socket(InetAddress.getLoopbackAddress(), port);
                HttpClientConnection events = new HttpClientConnection(port)) {
            slow.send("web.test", "/slow");
            assertThat(asked.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
            balancer.process().term();
            Waiting.until(
                    "draining", () -> balancer.admin().get("/readyz").body().contains("draining"));
            events.send("web.test", "/events");
            late.getOutputStream()
                    .write("POST /order HTTP/1.1\r\nHost: web.test\r\nContent-Length: 0\r\n\r\n"
                            .getBytes(StandardCharsets.US_ASCII));
            assertThat(posted.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
            released.countDown();

            late.setSoTimeout(4_000);
            assertThatThrownBy(late.getInputStream()::read).isInstanceOf(SocketTimeoutException.class);
            processed.countDown();

            late.setSoTimeout(PATIENCE_MILLIS);
            assertThat(HttpClientConnection.receive(late.getInputStream()).body())
                    .isEqualTo("done");
            assertThat(balancer.process().awaitExit()).isZero();
        }
    }

    @Test
    @Tag(Part.TIMING)
    void aSecondTermEndsItAtOnce() throws Exception {
        try (HttpClientConnection slow = new HttpClientConnection(port)) {
            slow.send("web.test", "/slow");
            assertThat(asked.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
            balancer.process().term();
            balancer.process().awaitLog("draining");
            long start = System.nanoTime();
            balancer.process().term();
            assertThat(balancer.process().awaitExit(Duration.ofSeconds(10))).isNotZero();
            Figures.tell("second TERM to the exit", Figures.since(start));
        } finally {
            released.countDown();
        }
    }

    @Test
    @Tag(Part.SLOW)
    void accessLogAndMetricsSpeakTheWordsOfTheContract() throws Exception {
        assertThat(HttpClientConnection.get(port, "web.test", "/a?b=\"c\"").status())
                .isIn(200, 400);
        assertThat(HttpClientConnection.get(port, "nobody.test", "/x").status()).isEqualTo(404);

        Waiting.until("the lines are written", () -> {
            String text = String.join("\n", logged());
            return text.contains("nobody.test") && text.contains("\"status\":200");
        });
        ObjectMapper json = new ObjectMapper();
        for (String line : logged()) {
            JsonNode entry = json.readTree(line);
            assertThat(entry.fieldNames()).toIterable().containsExactlyElementsOf(ACCESS_LOG_FIELDS);
        }
        JsonNode first = json.readTree(logged().stream()
                .filter(line -> line.contains("\"status\":200"))
                .findFirst()
                .orElseThrow());
        assertThat(first.path("app").asText()).isEqualTo("web");
        assertThat(first.path("host").asText()).startsWith("web.test");
        assertThat(first.path("client_ip").asText()).isEqualTo("127.0.0.1");
        assertThat(first.path("t_total").isNumber()).isTrue();

        String metrics = balancer.admin().get("/metrics").body();
        assertThat(metrics).contains(METRICS);
        assertThat(metrics).as("host names are no labels").doesNotContain("web.test", "nobody.test");
    }

    private List<String> logged() throws IOException {
        return Files.readAllLines(accessLog);
    }
}
