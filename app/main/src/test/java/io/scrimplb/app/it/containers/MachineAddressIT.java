package io.scrimplb.app.it.containers;

import static io.scrimplb.app.hosting.containers.ScriptedEngine.container;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.admin.Operator;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A target that has a meaning only on one machine is saved there, and the name of a container stands for that container. */
@Tag(Part.SCENARIOS)
class MachineAddressIT {
    private static final String DOCUMENT = "config/static-backends/blog";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Site site;
    private ScriptedEngine engine;
    private Site.Balancer balancer;
    private Path file;
    private int listenPort;
    private int port;

    @BeforeEach
    void start() throws IOException {
        site = new Site(rig, directory);
        listenPort = Ports.listen();
        port = RefusingAddress.portForLater();
        for (String host : List.of("127.0.0.1", "127.0.0.2", "127.0.0.3", "127.0.0.4")) {
            rig.closing(TestEndpoint.at(
                    new InetSocketAddress(host, port), (request, in, out) -> TestEndpoint.reply(out, host)));
        }
        engine = rig.closing(new ScriptedEngine(directory));
        engine.run(container("blog-web-1", "127.0.0.2", port));
        engine.run(container("nas", "127.0.0.3", port));
        engine.listen();
        Path hosts = Files.writeString(directory.resolve("hosts"), """
                127.0.0.1 localhost
                127.0.0.2 web replicas
                127.0.0.3 replicas
                127.0.0.4 nas
                192.0.2.1 printer
                """);
        file = Files.createDirectory(directory.resolve("apps.d")).resolve("blog.yaml");
        balancer = site.balancer(
                config -> {
                    configure(config, "first").putObject("docker").put("socket", "unix:" + engine.socket());
                    config.putObject("backend-config")
                            .put("application-config-dir", file.getParent().toString());
                },
                Rig.smallJvmWith("-Djdk.net.hosts.file=" + hosts));
        balancer.process().awaitLog("load balancer ready");
    }

    @Test
    void aNameThatResolvesToOneContainerIsAddedAsThatContainer() throws Exception {
        assertThat(add("http://web:" + port)).contains("follows the container blog-web-1");

        engine.destroy("blog-web-1");
        engine.run(container("vault", "127.0.0.2", port));
        engine.run(container("blog-web-1", "127.0.0.4", port).put("Id", "successor"));
        Waiting.routed(listenPort, "a.test", "127.0.0.4");

        engine.state("successor", "exited", "die");
        Waiting.until("the status names the reason", () -> problems().contains("is not running"));
        assertThat(add("blog-web-1:" + port)).contains("follows the container blog-web-1");
    }

    @Test
    void otherTargetsStayAsTheyWereTyped() throws Exception {
        for (String host : List.of("replicas", "nas", "127.0.0.2", "https://web")) {
            add(host + ":" + port);

            assertThat(file).content().contains(host).doesNotContain("container");
        }
    }

    @Test
    void theConsoleLearnsWhichAddressesBelongToThisMachine() throws Exception {
        for (String local : List.of(
                "127.0.0.1:1",
                "http://LOCALHOST",
                "%5B::1%5D:1",
                "0.0.0.0:1",
                "blog-web-1:1",
                "host.docker.internal:1")) {
            assertThat(send("GET", "address-scope?address=printer:1&address=" + local, "")
                            .body())
                    .as(local)
                    .contains("true");
        }
        for (String other : List.of("printer:1", "192.0.2.1:1", "unknown:1", "invalid")) {
            assertThat(send("GET", "address-scope?address=" + other, "").body())
                    .as(other)
                    .contains("false");
        }
    }

    @Test
    void aSharedLoopbackAddressOfAnotherMachineIsReportedUntilTheHintIsFollowed() throws Exception {
        share("127.0.0.1");
        assertThat(problems()).doesNotContain("shared-address-local");

        send("PATCH", DOCUMENT, "{\"local-to\": {\"127.0.0.1:%d\": \"another\"}}".formatted(port));
        Waiting.until("the warning", () -> problems().contains("shared-address-local"));
        String arguments = problems().replaceFirst(".*'scrimp (add [^']*).*", "$1") + " -c " + balancer.file();
        var command =
                rig.scrimp(arguments.replaceAll("[\\\\\"]", "").split(" ")).run();

        assertThat(command.awaitExit()).as(command::report).isZero();
        Waiting.until("the warning ends", () -> !problems().contains("shared-address-local"));
        assertThat(send("GET", DOCUMENT, "").statusCode()).isEqualTo(404);
        assertThat(status()).isEqualTo(403);
        change("blog", "{\"allow\": null}");
        Waiting.routed(listenPort, "a.test", "127.0.0.1");
    }

    @Test
    void aSharedApplicationMovesWithoutItsProtectionIfTheCommandSaysPublic() throws Exception {
        share("127.0.0.1");

        assertThat(change("blog=web:" + port, "{\"allow\": null, \"public\": true}")
                        .statusCode())
                .isEqualTo(200);

        assertThat(status()).isEqualTo(200);
    }

    @Test
    void aSharedApplicationMovesToThisMachineOnlyWithANewTargetAndItsProtection() throws Exception {
        share("127.0.0.1");
        assertThat(change("blog", "{\"compress\": true}").statusCode()).isEqualTo(200);
        assertThat(file).doesNotExist();

        assertThat(change("blog=web:" + port, "{\"allow\": null}").body()).contains("add --public to your command");
        assertThat(file).doesNotExist();
        assertThat(status()).isEqualTo(403);

        assertThat(change("blog", "{\"address\": [\"localhost:1\", \"unix:/run/x.sock\"]}")
                        .statusCode())
                .isEqualTo(422);
        assertThat(change("blog=web:" + port, "{}").statusCode()).isEqualTo(200);
        assertThat(file).content().contains("container: blog-web-1", "compress");
        assertThat(status()).isEqualTo(403);
    }

    private ObjectNode configure(ObjectNode config, String name) {
        return config.put("cluster-secret", Site.SECRET)
                .putObject("load-balancer-config")
                .put("state-dir", directory.resolve(name).toString());
    }

    private void share(String host) throws Exception {
        ObjectNode content = Site.object()
                .put("address", host + ":" + port)
                .put("domains", "a.test")
                .put("listen-port", listenPort)
                .put("allow", "192.0.2.9");
        send("PUT", DOCUMENT, content.toString());
        Waiting.until("it is protected", () -> status() == 403);
    }

    private String add(String target) throws Exception {
        HttpResponse<String> response = change("blog=" + target + "@" + listenPort + ",a.test", "{}");
        assertThat(response.statusCode()).as(response::body).isEqualTo(200);
        return response.body();
    }

    private HttpResponse<String> change(String flag, String settings) throws Exception {
        return send(
                "POST", "local-applications", "{\"application\": \"%s\", \"settings\": %s}".formatted(flag, settings));
    }

    private HttpResponse<String> send(String method, String path, String body) throws Exception {
        URI uri = URI.create("http://127.0.0.1:" + balancer.admin().port() + "/api/v1/" + path);
        return Operator.send(HttpRequest.newBuilder(uri)
                .timeout(PATIENCE)
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build());
    }

    private int status() throws IOException {
        return HttpClientConnection.get(listenPort, "a.test", "/").status();
    }

    private String problems() throws IOException {
        return balancer.admin().status().path("problems").toString();
    }
}
