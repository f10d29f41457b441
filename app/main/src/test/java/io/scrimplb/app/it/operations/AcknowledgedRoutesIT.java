package io.scrimplb.app.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.platform.admin.Operator;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The proxy is updated at most ten times a second, so changes in quick succession show an early acknowledgement. */
@Tag(Part.SCENARIOS)
class AcknowledgedRoutesIT {
    private static final int ROUNDS = 5;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Site site;
    private LoadBalancer balancer;
    private int port;
    private int application;

    @BeforeEach
    void start() throws Exception {
        site = new Site(rig, directory);
        port = Ports.listen();
        application = rig.closing(TestEndpoint.named("web")).port();
        ObjectNode config = member("lb");
        config.putObject("load-balancer-config")
                .put("state-dir", directory.resolve("state").toString());
        balancer = rig.closing(LoadBalancer.start(
                Site.load(site.write("lb.json", config), Role.LOAD_BALANCER),
                new ListenDefaults(InetAddress.getLoopbackAddress(), port, Ports.listen())));
        Waiting.until("it can be found", () -> Files.exists(site.seedFile()));
        add(balancer.adminAddress().orElseThrow(), "other");
    }

    @Test
    void aRemovalAtTheLoadBalancerHasEndedTheRoute() throws Exception {
        assertRemovedAtOnce(balancer.adminAddress().orElseThrow());
    }

    @Test
    void aRemovalAtABackendHasEndedTheRoute() throws Exception {
        assertRemovedAtOnce(startBackend(member("backend")));
    }

    @Test
    void aReloadAtABackendHasChangedTheRoutes() throws Exception {
        ObjectNode config = member("backend");
        InetSocketAddress admin = startBackend(config);

        for (int i = 1; i <= ROUNDS; i++) {
            config.withObject("/backend-config")
                    .putArray("applications")
                    .addObject()
                    .put("name", "web")
                    .put("application-port", application)
                    .put("domains", "web" + i + ".test");
            site.write("backend.json", config);
            send(admin, "POST", "reload", "");

            assertThat(status("web" + i)).isEqualTo(200);
            assertThat(status("web" + (i - 1))).isEqualTo(404);
        }
    }

    private void assertRemovedAtOnce(InetSocketAddress admin) throws Exception {
        for (int i = 0; i < ROUNDS; i++) {
            add(admin, "web" + i);
        }
        for (int i = 0; i < ROUNDS; i++) {
            send(admin, "DELETE", "local-applications/web" + i, "");
            assertThat(status("web" + i)).isEqualTo(404);
        }
    }

    private ObjectNode member(String name) throws IOException {
        ObjectNode config = site.member(0);
        config.putObject("backend-config")
                .put(
                        "application-config-dir",
                        Files.createDirectory(directory.resolve(name + ".d")).toString());
        return config;
    }

    private InetSocketAddress startBackend(ObjectNode config) throws Exception {
        Backend backend = rig.closing(Backend.start(
                Site.load(site.write("backend.json", config), Role.BACKEND),
                Optional.of(directory.resolve("backend-state"))));
        InetSocketAddress admin = backend.adminAddress().orElseThrow();
        add(admin, "first");
        return admin;
    }

    private void add(InetSocketAddress admin, String name) throws Exception {
        String flag = name + "=" + application + "," + name + ".test";
        send(admin, "POST", "local-applications", "{\"application\": \"" + flag + "\"}");
    }

    private int status(String name) throws IOException {
        return HttpClientConnection.get(port, name + ".test", "/").status();
    }

    private static void send(InetSocketAddress admin, String method, String path, String body) throws Exception {
        HttpResponse<String> response = Operator.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + admin.getPort() + "/api/v1/" + path))
                        .header("Content-Type", "application/json")
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    }
}
