package io.scrimplb.app.it.containers;

import static io.scrimplb.app.hosting.containers.ScriptedEngine.container;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Containers with a {@code HEALTHCHECK}. By default, Docker first runs it 30 seconds after the start. */
@Tag(Part.SCENARIOS)
class ContainerHealthIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Site.Balancer balancer;
    private ScriptedEngine engine;
    private int listenPort;
    private int port;

    @BeforeEach
    void start() throws Exception {
        Site site = new Site(rig, directory);
        balancer = site.balancer();
        listenPort = Ports.listen();
        port = RefusingAddress.portForLater();
        engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
        site.embeddedBackend(site.backendFile(config ->
                config.putObject("backend-config").putObject("docker").put("socket", "unix:" + engine.socket())));
    }

    @Test
    void theOnlyContainerServesBeforeItsFirstCheckAndWhileItsCheckFails() throws Exception {
        run("old", 2, "healthy", "1");
        Waiting.routed(listenPort, "a.test", "old");

        engine.state("old", "exited", "die");
        engine.destroy("old");
        run("new", 3, "starting", "2");

        Waiting.routed(listenPort, "a.test", "new");
        awaitWarning("has not passed its health check yet");
        engine.health("new", "unhealthy");
        awaitWarning("fails its health check");
        assertThat(answers()).containsOnly("new");
    }

    @Test
    void anUnhealthyContainerServesOnlyWhileNoHealthyOneAnswers() throws Exception {
        TestEndpoint healthy = run("healthy", 2, "healthy", "1");
        run("sick", 3, "unhealthy", "1");
        Waiting.until("both are known", () -> balancer.admin().endpoints("web").size() == 2);
        assertThat(answers()).containsOnly("healthy");

        healthy.close();

        assertThat(answers()).containsOnly("sick");
    }

    /** Its labels may be the very mistake that makes it unhealthy. */
    @Test
    void anUnhealthyContainerDoesNotDisplaceAHealthyOneWithItsNewerLabels() throws Exception {
        run("healthy", 2, "healthy", "1");
        Waiting.routed(listenPort, "a.test", "healthy");

        run("sick", 3, "unhealthy", "1", "scrimp.domains=b.test");

        Waiting.until("it is known", () -> balancer.admin().status().toString().contains("sick"));
        assertThat(answers()).containsOnly("healthy");
    }

    private TestEndpoint run(String name, int host, String health, String version, String... labels)
            throws IOException {
        String address = "127.0.0." + host;
        TestEndpoint endpoint = rig.closing(TestEndpoint.at(
                new InetSocketAddress(address, port), (request, in, out) -> TestEndpoint.reply(out, name)));
        List<String> all = new ArrayList<>(List.of(
                "scrimp.name=web",
                "com.docker.compose.project=site",
                "com.docker.compose.service=web",
                "scrimp.domains=a.test",
                "scrimp.listen-port=" + listenPort,
                "scrimp.version=" + version));
        all.addAll(List.of(labels));
        ObjectNode container = container(name, address, port, all.toArray(String[]::new));
        container.withObject("/State/Health").put("Status", health);
        engine.run(container);
        return endpoint;
    }

    private void awaitWarning(String text) {
        Waiting.until("the status warns that it " + text, () -> {
            JsonNode problems = balancer.admin().status().path("problems");
            return problems.toString().contains(text)
                    && !problems.findValuesAsText("severity").contains("error");
        });
    }

    private List<String> answers() throws IOException {
        List<String> answers = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            answers.add(HttpClientConnection.get(listenPort, "a.test", "/").body());
        }
        return answers;
    }
}
