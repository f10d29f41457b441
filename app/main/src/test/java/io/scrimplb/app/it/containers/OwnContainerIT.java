package io.scrimplb.app.it.containers;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The advice of a load balancer that runs in a container with a network of its own. */
@Tag(Part.SLOW)
class OwnContainerIT {
    private static final String TOKEN = "correct-horse-battery-staple";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final HttpClient client = HttpClient.newHttpClient();
    private ScriptedEngine engine;
    private Site.Balancer balancer;

    @BeforeEach
    void start() throws IOException {
        engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
        Path applications = Files.createDirectory(directory.resolve("apps.d"));
        balancer = new Site(rig, directory)
                .balancer(
                        config -> {
                            config.put("admin-token", TOKEN).put("application-config-dir", applications.toString());
                            config.withObject("/load-balancer-config")
                                    .put("state-dir", directory.resolve("state").toString())
                                    .withObject("/docker")
                                    .put("socket", "unix:" + engine.socket());
                        },
                        Rig.smallJvmWith("-Dscrimp.bridged=true"));
        balancer.process().awaitLog("load balancer ready");
    }

    @Test
    void aLoopbackTargetGetsTheSameAdviceHoweverItIsEntered() throws Exception {
        int port = Ports.any();
        int inside = listen(0);
        String advice = "host.docker.internal:" + port;
        assertThat(send("POST", "local-applications", """
                {"application": "old=%d,old.test"}""".formatted(inside))).contains("old.yaml");

        for (String host : List.of("localhost", "127.0.0.1", "[::1]", "0.0.0.0", "http://localhost")) {
            String target = host + ":" + port;
            assertThat(send("POST", "local-applications", """
                    {"application": "new=%s,new.test"}""".formatted(target)))
                    .contains(advice);
            assertThat(send("POST", "local-applications", """
                    {"application": "new", "settings": {"address": ["%s"]}}""".formatted(target)))
                    .contains(advice);
            assertThat(send("PUT", "local-applications/old", """
                    {"text": "address: ['127.0.0.1:%d', '%s']\\ndomains: old.test"}""".formatted(inside, target)))
                    .contains(advice);
            assertThat(send("PUT", "config/static-backends/new?strict=true", """
                    {"address": "%s"}""".formatted(target)))
                    .contains(advice);
        }

        Files.writeString(directory.resolve("apps.d/by-hand.yaml"), "port: " + port + "\ndomains: by-hand.test\n");
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(problems()).contains(advice).doesNotContain("Start the application"));

        assertThat(send("POST", "local-applications", """
                {"application": "new=%d,new.test"}""".formatted(listen(port))))
                .contains("new.yaml");
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(problems()).doesNotContain(advice));
    }

    /** Opens a port inside the container, and returns its number. */
    private int listen(int port) throws IOException {
        return rig.closing(new ServerSocket(port, 50, InetAddress.getLoopbackAddress()))
                .getLocalPort();
    }

    @Test
    void aPublicPortIsReportedWhileTheContainerDoesNotPublishIt() throws Exception {
        // Nothing connects to this address. It only makes the process recognise its container.
        Optional<InetAddress> own = NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(address -> address instanceof Inet4Address)
                .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
                .findFirst();
        assumeTrue(own.isPresent(), "this machine has only loopback addresses");
        int web = Ports.any();
        int tcp = Ports.any();
        int udp = Ports.any();
        int http = Ports.any();
        define("web", "http", web);
        define("db", "tcp", tcp);
        define("vpn", "udp", udp);
        define("admin", "http", http);
        assertThat(problems()).as("the container is not known").doesNotContain("port-not-published");

        ObjectNode container = ScriptedEngine.container("lb", own.get().getHostAddress(), web);
        engine.run(publish(container, web + "/tcp", udp + "/tcp"));
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(problems())
                        .contains("port-not-published", tcp + ":" + tcp, udp + ":" + udp + "/udp", http + ":" + http)
                        .doesNotContain(web + ":" + web));

        engine.run(publish(container, tcp + "/tcp", udp + "/udp"));
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(problems())
                        .contains(http + ":" + http)
                        .doesNotContain(tcp + ":" + tcp, udp + ":" + udp));

        // Clients reach such a container in another way, for example through a tunnel in the same network.
        container.withObject("/NetworkSettings/Ports").removeAll();
        engine.run(publish(container, "9494/tcp"));
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(problems()).doesNotContain("port-not-published"));
    }

    @Test
    void aListFileIsRefusedUntilTheProcessCanReadIt() throws Exception {
        Path list = Files.createDirectory(directory.resolve("lists")).resolve("office.txt");
        String[] add = {
            "add", "-c", balancer.file().toString(), "wiki=" + listen(0) + ",wiki.test", "--allow", "file:" + list
        };

        Scrimp refused = rig.scrimp(add).run();
        assertThat(refused.awaitExit()).as(refused.report()).isNotZero();
        assertThat(refused.report()).contains(list + " is not a file that the running process can read");

        Files.writeString(list, "192.0.2.0/24\n");
        Scrimp added = rig.scrimp(add).run();
        assertThat(added.awaitExit()).as(added.report()).isZero();
    }

    private void define(String name, String protocol, int listenPort) throws Exception {
        assertThat(send("PUT", "config/static-backends/" + name, """
                {"address": "127.0.0.1:1", "protocol": "%s", "listen-port": %d}""".formatted(protocol, listenPort)))
                .contains("saved");
    }

    private static ObjectNode publish(ObjectNode container, String... ports) {
        for (String port : ports) {
            container
                    .withObject("/NetworkSettings/Ports")
                    .putArray(port)
                    .addObject()
                    .put("HostPort", "10000");
        }
        return container.deepCopy();
    }

    private String problems() throws Exception {
        return send("GET", "problems", "");
    }

    private String send(String method, String path, String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + balancer.admin().port() + "/api/v1/" + path))
                .timeout(PATIENCE)
                .header("Authorization", "Bearer " + TOKEN)
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        return client.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }
}
