package io.scrimplb.app.it.access;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** How commands reach a process, and that clients never reach an admin address. */
@EnabledOnOs(OS.LINUX)
@Tag(Part.SCENARIOS)
class AdminAddressIT {

    private static final String TOKEN = "a-token-that-nobody-guesses";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Rig.Launch scrimp(Path state, String... arguments) {
        return rig.scrimp(arguments).environment("STATE_DIRECTORY", state.toString());
    }

    @Test
    void commandsSendTheTokenOnlyToAnAddressOnTheirCommandLine() throws Exception {
        List<String> tokens = new CopyOnWriteArrayList<>();
        HttpServer other = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        other.createContext("/", exchange -> {
            tokens.addAll(exchange.getRequestHeaders().getOrDefault("Authorization", List.of()));
            exchange.sendResponseHeaders(401, -1);
            exchange.close();
        });
        other.start();
        rig.closing(() -> other.stop(0));
        Site site = new Site(rig, directory);
        int port = other.getAddress().getPort();
        String file = site.write("lb.json", site.member(port).put("admin-token", TOKEN))
                .toString();

        for (String command : List.of("status", "doctor", "healthcheck")) {
            assertThat(rig.scrimp(command, "-c", file).run().awaitExit()).isEqualTo(1);
        }
        assertThat(tokens).isEmpty();

        rig.scrimp("status", "-c", file, "--admin-address", "127.0.0.1:" + port).run();
        assertThat(tokens).containsOnly("Bearer " + TOKEN);
    }

    @Test
    void aCommandNeedsNoTokenAlsoAfterACrashAndAReplacementAndWithALongPath() throws Exception {
        Path state = directory.resolve("long".repeat(30));
        Site site = new Site(rig, directory);
        Admin admin = new Admin(Ports.any());
        ObjectNode config = site.member(admin.port()).put("admin-token", TOKEN);
        String file = site.write("lb.json", config).toString();
        Scrimp crashed = scrimp(state, "lb", "-c", file).start();
        crashed.awaitLog("load balancer ready");
        assertThat(admin.getAnonymously("/api/v1/status").status()).isEqualTo(401);
        assertThat(scrimp(state, "status").run().awaitExit()).isZero();

        crashed.kill();
        crashed.awaitExit();
        // The socket for a replacement needs a short path.
        state = Files.move(state, directory.resolve("s"));
        site.write("lb.json", config.put("admin-address", "off"));
        Scrimp replaced = scrimp(state, "lb", "-c", file).start();
        replaced.awaitLog("load balancer ready");
        Path handover = state.resolve("handover/running");
        Waiting.until("it can be replaced", () -> Files.exists(handover));
        scrimp(state, "lb", "--replace", "-c", file).start();
        assertThat(replaced.awaitExit()).isZero();

        assertThat(scrimp(state, "healthcheck").run().stdout())
                .containsExactly("ready: " + state.resolve("admin-lb/socket"));
    }

    @Test
    void withoutAStateDirectoryABackendWarnsAndItsHealthCheckWorks() throws Exception {
        Path none = Path.of("/proc/none");
        Site site = new Site(rig, directory);
        String file = site.write("backend.json", site.member(Ports.any()).put("admin-token", TOKEN))
                .toString();
        Scrimp backend =
                scrimp(none, "backend", "-c", file, "--app", "blog=8081").start();
        backend.awaitLog("cannot create the socket");
        backend.awaitLog("admin address http");

        assertThat(scrimp(none, "healthcheck", "-c", file).run().stderr())
                .singleElement()
                .asString()
                .contains("answers 503");
    }

    @Test
    void noApplicationExposesAnAdminApiOfTheMachine() throws Exception {
        Site site = new Site(rig, directory);
        String secret = ClusterSecret.generate().reveal();
        Admin admin = new Admin(Ports.any());
        int ofBackend = Ports.any();
        ObjectNode config = site.member(admin.port()).put("cluster-secret", secret);
        ArrayNode statics = config.putObject("load-balancer-config").putArray("static-backends");
        List<Integer> ports = new ArrayList<>();
        for (String protocol : List.of("http", "tcp")) {
            for (String address : List.of("127.0.0.1:" + admin.port(), "localhost:" + ofBackend)) {
                int port = Ports.listen();
                ports.add(port);
                statics.addObject()
                        .put("name", "app" + port)
                        .put("address", address)
                        .put("protocol", protocol)
                        .put("listen-port", port);
            }
        }
        int tunnelled = Ports.listen();
        ports.add(tunnelled);
        config.withObject("load-balancer-config").put("queue-timeout", "100ms");
        rig.scrimp("lb", "-c", site.write("lb.json", config).toString()).start().awaitLog("load balancer ready");
        Path file = site.write("backend.json", site.member(ofBackend).put("cluster-secret", secret));
        rig.scrimp("backend", "-c", file.toString(), "--tunnel", "--app", "inner=" + admin.port() + "/tcp@" + tunnelled)
                .start();
        Waiting.until(
                "the tunnel is open",
                () -> new Admin(ofBackend).get("/readyz").status() == 200
                        && !admin.endpoints("inner").isEmpty());

        assertThat(ports).allSatisfy(port -> assertThat(ask(port)).doesNotStartWith("HTTP/1.1 200"));
        assertThat(admin.status().path("problems"))
                .filteredOn(problem -> problem.findValuesAsText("code").contains("endpoint-is-admin-address"))
                .hasSize(2)
                .allSatisfy(problem -> {
                    assertThat(problem.path("message").asText()).contains("it is an admin address");
                    assertThat(problem.path("hint").asText()).contains("change admin-address");
                });
    }

    /** What a client gets who asks for the status, as if it were on this machine. */
    private static String ask(int port) throws IOException {
        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
            client.setSoTimeout(PATIENCE_MILLIS);
            try {
                client.getOutputStream()
                        .write("GET /api/v1/status HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n"
                                .getBytes(StandardCharsets.US_ASCII));
                return new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            } catch (SocketException reset) {
                return "";
            }
        }
    }
}
