package io.scrimplb.app.it.deploys;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** HUP or USR1 reads the load balancer's file again; a mistake in it changes nothing. */
class ReloadIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void aChangedFileCountsAfterHupAndABadOneIsReportedAndChangesNothing() throws Exception {
        Site site = new Site(rig, directory);
        TestEndpoint first = rig.closing(TestEndpoint.named("first"));
        TestEndpoint second = rig.closing(TestEndpoint.named("second"));
        int port = Ports.listen();
        ObjectNode config = site.member(Ports.any());
        Path file = site.write("lb.json", pointing(config, first, port));
        Scrimp lb = rig.scrimp("lb", "-c", file.toString()).start();
        Waiting.routed(port, "old.test", "first");

        Site.replace(file, "{\n  \"load-balancer-config\": { \"static-backend\": [] }\n}\n");
        lb.signal("HUP");
        assertThat(lb.awaitLog("not reloaded"))
                .contains(file + ":2:")
                .contains("static-backend")
                .contains("did you mean");
        assertThat(HttpClientConnection.get(port, "old.test", "/").body()).isEqualTo("first");

        Site.replace(file, pointing(config, second, port).toString());
        lb.signal("HUP");
        Waiting.routed(port, "old.test", "second");
        assertThat(lb.isAlive()).isTrue();
        assertThat(lb.stderr()).filteredOn(line -> line.contains(" ERROR ")).hasSize(1);
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aProcessThatNohupStartedSaysHowToReloadItAndDoes() throws Exception {
        Site site = new Site(rig, directory);
        TestEndpoint first = rig.closing(TestEndpoint.named("first"));
        TestEndpoint second = rig.closing(TestEndpoint.named("second"));
        int port = Ports.listen();
        ObjectNode config = site.member(Ports.any());
        Path file = site.write("lb.json", pointing(config, first, port));
        Scrimp lb = rig.scrimp("lb", "-c", file.toString())
                .under(List.of("sh", "-c", "trap '' HUP; exec \"$@\"", "sh"))
                .start();
        assertThat(lb.awaitLog("HUP has no effect")).contains("kill -USR1 " + lb.pid());
        Waiting.routed(port, "old.test", "first");

        Site.replace(file, pointing(config, second, port).toString());
        lb.signal("HUP");
        lb.signal("USR1");
        Waiting.routed(port, "old.test", "second");
        lb.awaitLog("configuration reloaded");
        assertThat(lb.stderr())
                .filteredOn(line -> line.contains("configuration reloaded"))
                .hasSize(1);
    }

    @Test
    @Tag(Part.SCENARIOS)
    void quitPrintsTheThreadsAndEndsNothing() throws Exception {
        Site.Balancer balancer = new Site(rig, directory).balancer();

        balancer.process().signal("QUIT");

        balancer.process().awaitStdout(line -> line.startsWith("\"scrimp-control\""), "its threads");
        assertThat(balancer.admin().get("/healthz").status()).isEqualTo(200);
    }

    private static ObjectNode pointing(ObjectNode config, TestEndpoint origin, int port) {
        ObjectNode old = config.putObject("load-balancer-config")
                .putArray("static-backends")
                .addObject();
        old.put("name", "old").put("listen-port", port);
        old.putArray("address").add("127.0.0.1:" + origin.port());
        old.set("domains", Site.object().arrayNode().add("old.test"));
        return config;
    }
}
