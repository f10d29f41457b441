package io.scrimplb.app.it.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.SessionHost;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Files and host names in {@code allow} and {@code deny}, with the largest list and an operator's memory limits. */
@Tag(Part.SCENARIOS)
class AddressListIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private int http;
    private int tcp;
    private int udp;
    private DatagramSocket udpServer;

    @Test
    void theLargestListIsLoadedAndReplacedWithoutRefusingAnyone() throws Exception {
        writeList("list", "192.0.2.1");
        Site.Balancer balancer = start(192);
        assertThat(status("web.test", "/")).isEqualTo(200);
        assertThat(status("home.test", "/")).isEqualTo(200);
        assertThat(status("home.test", "/closed")).isEqualTo(503);
        assertThat(HttpClientConnection.get(tcp, "any", "/").status()).isEqualTo(200);

        writeList("other", "192.0.2.1");
        Site.replace(balancer.file(), Files.readString(balancer.file()).replace("/list", "/other"));
        balancer.process().signal("HUP");
        servesUntil(() -> balancer.process().report().contains("other (networks: 500000)"));
        rig.scrimp("lb", "--replace", "-c", balancer.file().toString())
                .jvm(jvm(192))
                .start();
        servesUntil(() -> !balancer.process().isAlive());

        DatagramSocket flow = rig.closing(new DatagramSocket());
        Waiting.until("datagrams arrive", () -> delivers(flow));
        writeList("other", "127.0.0.0/8");
        Waiting.until("the new list is in force", () -> status("web.test", "/") == 403);
        assertThatThrownBy(() -> HttpClientConnection.get(tcp, "any", "/")).isInstanceOf(IOException.class);
        Waiting.until("the open flow is refused", () -> !delivers(flow));
    }

    @Test
    void aListThatDoesNotFitIsReportedAndClosesOnlyItsApplications() throws Exception {
        writeList("list", "192.0.2.1");
        Site.Balancer balancer = start(128);

        assertThat(status("web.test", "/")).isEqualTo(503);
        assertThat(status("home.test", "/")).isEqualTo(200);
        Waiting.until(
                "the problem is listed",
                () -> balancer.admin()
                        .status()
                        .toString()
                        .contains("left for lists; shorten it, or raise limits.memory"));
    }

    @Test
    void aSlowLookupDelaysOnlyTheClientsThatDependOnIt() throws Exception {
        Files.writeString(directory.resolve("list"), "192.0.2.1\n");
        Site.Balancer balancer = start(192);
        assertThat(status("home.test", "/closed")).isEqualTo(503);
        DatagramSocket flow = rig.closing(new DatagramSocket());
        Waiting.until("datagrams arrive", () -> delivers(flow));
        Path hosts = directory.resolve("hosts");
        Files.delete(hosts);
        assertThat(new ProcessBuilder("mkfifo", hosts.toString()).start().waitFor())
                .isZero();
        var request = new FutureTask<>(() -> status("web.test", "/"));
        var connection =
                new FutureTask<>(() -> HttpClientConnection.get(tcp, "any", "/").status());

        // The lookup blocks until this pipe is closed.
        try (var answer = new RandomAccessFile(hosts.toFile(), "rw")) {
            Site.replace(
                    balancer.file(),
                    Files.readString(balancer.file())
                            .replace("file:" + directory.resolve("list"), "slow.example.com")
                            .replace("home.test", "moved.test"));
            balancer.process().signal("HUP");
            Waiting.until("the other route has changed", () -> status("moved.test", "/") == 200);
            new Thread(request).start();
            new Thread(connection).start();
            assertThat(delivers(flow)).isTrue();
            assertThat(delivers(rig.closing(new DatagramSocket()))).isFalse();
            assertThat(request).isNotDone();
            assertThat(connection).isNotDone();
            answer.writeBytes("192.0.2.1 slow.example.com\n");
        }

        assertThat(request.get()).isEqualTo(200);
        assertThat(connection.get()).isEqualTo(200);
    }

    private Site.Balancer start(long megabytes) throws Exception {
        http = Ports.listen();
        tcp = Ports.listen();
        udp = Ports.listen();
        udpServer = rig.closing(new DatagramSocket(0, InetAddress.getLoopbackAddress()));
        udpServer.setSoTimeout(500);
        TestEndpoint web =
                rig.closing(TestEndpoint.of((request, in, out) -> SessionHost.answer("web", request, in, out)));
        Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost router.example.com\n");
        var backends = new ObjectMapper().readTree("""
                [{"name": "web", "domains": "web.test", "listen-port": %1$d, "address": "127.0.0.1:%4$d", %6$s},
                 {"name": "tcp", "protocol": "tcp", "listen-port": %2$d, "address": "127.0.0.1:%4$d", %6$s},
                 {"name": "udp", "protocol": "udp", "listen-port": %3$d, "address": "127.0.0.1:%5$d", %6$s},
                 {"name": "home", "domains": "home.test", "listen-port": %1$d, "address": "127.0.0.1:%4$d",
                  "filters": [{"allow": "router.example.com"}, {"when": {"paths": "/closed"}, "deny": "gone.test"}]}]
                """.formatted(
                        http,
                        tcp,
                        udp,
                        web.port(),
                        udpServer.getLocalPort(),
                        "\"filters\": [{\"deny\": \"file:" + directory.resolve("list") + "\"}]"));
        Site.Balancer balancer = new Site(rig, directory)
                .balancer(
                        config -> config.put("port", Ports.any())
                                .putObject("load-balancer-config")
                                .put("state-dir", directory.resolve("state").toString())
                                .set("static-backends", backends),
                        jvm(megabytes));
        Waiting.until("the port is open", () -> status("unknown.test", "/") > 0);
        return balancer;
    }

    private String[] jvm(long megabytes) {
        return Stream.concat(
                        Stream.of(Rig.operatorsJvm(Role.LOAD_BALANCER, OptionalLong.of(megabytes << 20))),
                        Stream.of("-Djdk.net.hosts.file=" + directory.resolve("hosts")))
                .toArray(String[]::new);
    }

    private void writeList(String name, String first) throws IOException {
        StringBuilder text = new StringBuilder(first).append('\n');
        for (int i = 1; i < 500_000; i++) {
            text.append("2001:db8:" + i % 1000 + ":" + i / 1000 + "::/64\n");
        }
        Site.replace(directory.resolve(name), text.toString());
    }

    private void servesUntil(Supplier<Boolean> done) {
        Set<Integer> statuses = ConcurrentHashMap.newKeySet();
        Waiting.until("the change is complete", () -> {
            statuses.add(status("web.test", "/"));
            statuses.add(status("home.test", "/"));
            return done.get();
        });
        assertThat(statuses).containsExactly(200);
    }

    private int status(String host, String path) throws IOException {
        return HttpClientConnection.get(http, host, path).status();
    }

    private boolean delivers(DatagramSocket client) throws IOException {
        client.send(new DatagramPacket(new byte[1], 1, InetAddress.getLoopbackAddress(), udp));
        try {
            udpServer.receive(new DatagramPacket(new byte[1], 1));
            return true;
        } catch (SocketTimeoutException dropped) {
            return false;
        }
    }
}
