package io.scrimplb.app.it.cluster;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.platform.admin.Operator;
import io.scrimplb.app.platform.peers.PauseDetector;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** One of two load balancers stands still, while an operator changes the configuration at the other one. */
@Tag(Part.TIMING)
class PauseIT {
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(10);

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void clientsThatComeDuringAPauseGetThePresentRoutesAlsoOnOpenConnections() throws Exception {
        Site site = new Site(rig, directory);
        Site.Balancer paused = site.balancer();
        LoadBalancer other = embedded(site);
        int port = Ports.listen();
        TestEndpoint old = rig.closing(TestEndpoint.named("old"));
        TestEndpoint next = rig.closing(TestEndpoint.named("new"));
        Waiting.until("they have met", () -> other.status().registry().members().size() == 2);
        route(other, port, old);
        Waiting.until("it is served", () -> !paused.admin().endpoints("shop").isEmpty());

        try (Socket open = request(new Socket(InetAddress.getLoopbackAddress(), port))) {
            assertThat(answer(open)).isEqualTo("old");
            paused.process().signal("STOP");
            long since = System.nanoTime();
            Waiting.until(
                    "it has left the cluster, and the pause is long enough",
                    () -> other.status().registry().members().size() == 1
                            && (System.nanoTime() - since) / 1_000_000 > PauseDetector.PAUSE_MILLIS);
            route(other, port, next);
            request(open);
            try (Socket fresh = request(new Socket(InetAddress.getLoopbackAddress(), port))) {
                long resumed = System.nanoTime();
                paused.process().signal("CONT");

                for (Socket client : List.of(open, fresh)) {
                    String answer = answer(client);
                    // On a busy machine it may not find the other one in time, and then serves what it has.
                    boolean gaveUp = System.nanoTime() - resumed >= LONGEST_WAIT.toNanos();
                    assertThat(answer).isIn(gaveUp ? List.of("old", "new") : List.of("new"));
                }
            }
        }
    }

    /** It opens no ports for clients, which the other one has on this machine. */
    private LoadBalancer embedded(Site site) throws Exception {
        var config = site.member(0);
        config.putObject("load-balancer-config")
                .put("state-dir", directory.resolve("other").toString());
        return rig.closing(LoadBalancer.start(
                Site.load(site.write("other.json", config), Role.LOAD_BALANCER),
                new ListenDefaults(
                        InetAddress.getLoopbackAddress(), Ports.listen(), ListenerTlsPolicy.HTTPS_PORT, false)));
    }

    private static void route(LoadBalancer at, int port, TestEndpoint to) throws Exception {
        String document = """
                {"address": ["127.0.0.1:%d"], "domains": ["shop.test"], "listen-port": %d}
                """.formatted(to.port(), port);
        URI uri = URI.create("http://127.0.0.1:"
                + at.adminAddress().orElseThrow().getPort() + "/api/v1/config/static-backends/shop");
        HttpResponse<String> answer = Operator.send(HttpRequest.newBuilder(uri)
                .header("Content-Type", "application/json")
                .PUT(HttpRequest.BodyPublishers.ofString(document))
                .build());
        assertThat(answer.body()).contains("saved on");
    }

    private static Socket request(Socket on) throws IOException {
        on.setSoTimeout(PATIENCE_MILLIS);
        on.getOutputStream().write("GET / HTTP/1.1\r\nHost: shop.test\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        return on;
    }

    private static String answer(Socket on) throws IOException {
        HttpClientConnection.line(on.getInputStream());
        int length = Integer.parseInt(
                HttpClientConnection.headers(on.getInputStream()).get("content-length"));
        return new String(on.getInputStream().readNBytes(length), StandardCharsets.US_ASCII);
    }
}
