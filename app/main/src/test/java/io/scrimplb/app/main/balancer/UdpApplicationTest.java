package io.scrimplb.app.main.balancer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What the API says of UDP applications. The load balancer runs in this JVM. */
@EnabledOnOs(OS.LINUX)
@Tag(Part.SLOW)
final class UdpApplicationTest {
    private static final InetAddress HERE = InetAddress.getLoopbackAddress();

    @TempDir
    Path directory;

    private final int port = RefusingAddress.portForLater();
    private DatagramSocket application;
    private InProcessBalancer lb;

    @BeforeEach
    void start() throws Exception {
        application = new DatagramSocket(RefusingAddress.portForLater(), HERE);
        application.setSoTimeout(200);
        lb = new InProcessBalancer(directory).start("allowed-listen-ports: " + port);
    }

    @AfterEach
    void stop() {
        lb.close();
        application.close();
    }

    private void add() throws IOException {
        lb.admin(
                        "POST /api/v1/local-applications",
                        "{'application': 'vpn=" + application.getLocalPort() + "/udp@" + port + "'}")
                .json();
    }

    private void send() throws IOException {
        try (DatagramSocket client = new DatagramSocket()) {
            client.send(new DatagramPacket(new byte[1], 1, HERE, port));
        }
    }

    private void awaitDatagram() {
        await().ignoreException(SocketTimeoutException.class).until(() -> {
            send();
            application.receive(new DatagramPacket(new byte[1], 1));
            return true;
        });
    }

    private void awaitText(String path, String text) {
        await().untilAsserted(
                        () -> assertThat(lb.admin("GET " + path, "").body()).contains(text));
    }

    @Test
    void anAddedApplicationIsServedShownAndMissedWhenItsPortCloses() throws Exception {
        add();
        awaitDatagram();

        awaitText("/api/v1/applications/vpn", "[\"" + port + "/udp\"]");
        awaitText("/api/v1/routes", "\"" + port + "/udp\"");
        assertThat(lb.admin("GET /api/v1/explain?url=udp://127.0.0.1:" + port, "")
                        .json()
                        .path("served")
                        .asBoolean())
                .isTrue();
        assertThat(lb.admin("GET /api/v1/explain?url=tcp://127.0.0.1:" + port, "")
                        .body())
                .contains("no listener is open", "Use udp://");
        assertThat(lb.admin("GET /api/v1/doctor", "").body()).contains("No problem was found with vpn");

        application.close();
        awaitText("/api/v1/status", "port-closed");
    }

    @Test
    void anOperatorCanKeepClientsOutButCannotCheckOrDeployIt() throws Exception {
        add();
        awaitDatagram();
        String put = "PUT /api/v1/config/applications/vpn";

        assertThat(lb.admin(put, "{'health': {}}").body()).contains("health does not work with protocol udp");
        assertThat(lb.admin(put, "{'compress': true}").body()).contains("needs HTTP");
        assertThat(lb.admin("POST /api/v1/deploys/vpn", "{}").body())
                .contains("uses UDP, which 'scrimp deploy' does not support");

        lb.admin(put, "{'filters': [{'allow': '10.0.0.0/8'}]}").json();
        await().untilAsserted(() -> {
            send();
            assertThat(lb.admin("GET /metrics", "").body())
                    .contains("scrimp_datagrams_dropped_total{listener=\"" + port + "/udp\",reason=\"refused\"}");
        });
    }

    @Test
    void anApplicationOfThisMachineCannotHaveItsOwnListenPort() throws Exception {
        assertThat(lb.admin("POST /api/v1/local-applications", "{'application': 'vpn=" + port + "/udp@" + port + "'}")
                        .body())
                .contains("cannot both use port " + port + "/udp");
    }

    @Test
    void aServerWithoutABackendIsServedWithoutACheck() throws Exception {
        String body = "{'port': " + application.getLocalPort() + ", 'protocol': 'udp', 'listen-port': " + port + "}";

        await().untilAsserted(() -> assertThat(
                        lb.admin("PUT /api/v1/announcements/game", body).body())
                .contains("served at udp://*:" + port));
        awaitDatagram();
    }
}
