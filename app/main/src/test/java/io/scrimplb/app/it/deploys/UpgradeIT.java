package io.scrimplb.app.it.deploys;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.FreshConnections;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.SessionHost;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.process.state.StateFormat;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Processes meet a state directory of another format. */
class UpgradeIT {
    private static final String HOST = "web.test";
    private static final int CONFIGURATION = 3;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"lb, format", "lb --replace, format", "backend, backend-format"})
    @Tag(Part.SLOW)
    void aDirectoryFromTheFutureIsRefusedUntouched(String command, String name) throws Exception {
        Path file = Files.writeString(directory.resolve(name), "999\n");

        Scrimp refused = rig.scrimp(command.split(" "))
                .environment("STATE_DIRECTORY", directory.toString())
                .start();

        assertThat(refused.awaitExit()).as(refused::report).isEqualTo(CONFIGURATION);
        assertThat(refused.report()).contains("has format 999", "Run the newer release again");
        assertThat(directory.toFile().list()).containsExactly(name);
        assertThat(file).hasContent("999");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aReplacementUpgradesTheStateOnlyIfItSucceedsAndLosesNoRequest() throws Exception {
        int port = Ports.listen();
        Path format = directory.resolve("state/format");
        TestEndpoint application =
                rig.closing(TestEndpoint.of((request, in, out) -> SessionHost.answer("web", request, in, out)));
        Site site = new Site(rig, directory);
        Site.Balancer balancer = site.balancer(config -> config.put("port", Ports.any())
                .putObject("load-balancer-config")
                .put("state-dir", format.getParent().toString()));
        site.embeddedBackend("web", application.port(), HOST, port);
        Waiting.routed(port, HOST, "web");
        // The running process stands for a release that wrote no number.
        Files.delete(format);
        FreshConnections load = rig.closing(new FreshConnections(HOST, 50, () -> new HttpClientConnection(port)));

        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            ObjectNode wrong = (ObjectNode) Site.read(balancer.file());
            wrong.put("admin-address", "127.0.0.1:" + taken.getLocalPort());
            Scrimp refused = replacement(site.write("wrong.json", wrong));
            assertThat(refused.awaitExit()).isNotZero();
            refused.awaitLog("upgraded the state");
        }
        assertThat(format).hasContent("1");
        ReplaceIT.awaitReplaceable(balancer.process(), 1);

        replacement(balancer.file());
        assertThat(balancer.process().awaitExit()).isZero();
        Waiting.until("the upgrade is final", () -> Files.readString(format).equals(StateFormat.CURRENT + "\n"));
        load.close();
        assertThat(load.failures()).isEmpty();
    }

    private Scrimp replacement(Path file) throws IOException {
        return rig.scrimp("lb", "--replace", "-c", file.toString()).start();
    }
}
