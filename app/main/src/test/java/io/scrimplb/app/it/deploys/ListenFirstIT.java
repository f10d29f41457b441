package io.scrimplb.app.it.deploys;

import static io.scrimplb.app.hosting.containers.ScriptedEngine.container;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Machine;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.peers.Rosters;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** What clients see while a load balancer starts. Holding the engine's lock stops the start before any route is known. */
@Tag(Part.SCENARIOS)
@EnabledOnOs(OS.LINUX)
class ListenFirstIT {
    private static final String PASSWORD = "scrimp.password=anna:$apr1$rfxpN3Vi$cbVxIMrEBfobWLmHO9hAP.";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Machine machine;
    private ScriptedEngine engine;

    @BeforeEach
    void prepare() throws IOException {
        engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
        machine = new Machine(rig, directory);
        machine.config().putObject("docker").put("socket", "unix:" + engine.socket());
    }

    @Test
    void clientsThatConnectBeforeTheRoutesAreKnownGetTheAnswersOfTheirApplications() throws Exception {
        engine.run(container("open", "127.0.0.1", application("open"), "scrimp.domains=open.test"));
        engine.run(container("vault", "127.0.0.1", application("vault"), "scrimp.domains=vault.test", PASSWORD));
        Path files = Files.createDirectory(directory.resolve("apps.d"));
        Files.writeString(files.resolve("file.yaml"), "{domains: [file.test], port: " + application("file") + "}");
        int named = application("named");
        engine.run(container("unlabelled", "127.0.0.1", named));
        Files.writeString(
                files.resolve("named.yaml"), "{domains: [named.test], container: unlabelled, port: " + named + "}");
        machine.config().put("application-config-dir", files.toString());
        HttpClientConnection toOpen;
        HttpClientConnection toVault;
        HttpClientConnection toFile;
        HttpClientConnection toNamed;

        synchronized (engine) {
            startUntilItAsksTheEngine();
            toOpen = send("open.test");
            toVault = send("vault.test");
            toFile = send("file.test");
            toNamed = send("named.test");
        }

        assertThat(toOpen.receive().body()).isEqualTo("open");
        assertThat(toVault.receive().status()).isEqualTo(401);
        assertThat(toFile.receive().body()).isEqualTo("file");
        assertThat(toNamed.receive().body()).isEqualTo("named");
    }

    @Test
    void aFailedStartReleasesThePortAndItsClients() throws Exception {
        ServerSocket taken = rig.closing(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
        machine.config().put("port", taken.getLocalPort());
        Scrimp process;
        HttpClientConnection client;

        synchronized (engine) {
            process = startUntilItAsksTheEngine();
            client = send("open.test");
        }

        assertThat(process.awaitExit()).isEqualTo(4);
        assertThatThrownBy(client::receive).hasMessageContaining("reset");
        assertThatThrownBy(() -> send("open.test")).isInstanceOf(ConnectException.class);
    }

    @Test
    void aLoadBalancerThatKnowsAnotherRefusesClientsUntilItCanAnswerThem() throws Exception {
        Rosters.save(directory.resolve("state"), "STOPPED");
        engine.run(container("open", "127.0.0.1", application("open"), "scrimp.domains=open.test"));
        Scrimp process;

        synchronized (engine) {
            process = startUntilItAsksTheEngine();
            assertThatThrownBy(() -> send("open.test")).isInstanceOf(ConnectException.class);
        }

        machine.admin().awaitStarted(process);
        assertThat(send("open.test").receive().body()).isEqualTo("open");
    }

    private Scrimp startUntilItAsksTheEngine() throws IOException {
        Scrimp process = machine.start("lb");
        Waiting.until("it asks the engine", () -> engine.requests().contains("GET /events"));
        return process;
    }

    private int application(String answer) throws IOException {
        return rig.closing(TestEndpoint.of((request, in, out) -> TestEndpoint.reply(out, answer)))
                .port();
    }

    private HttpClientConnection send(String host) throws IOException {
        HttpClientConnection client = rig.closing(new HttpClientConnection(machine.defaultPort()));
        client.send(host, "/");
        return client;
    }
}
