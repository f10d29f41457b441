package io.scrimplb.app.it.deploys;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Nothing moves traffic from a healthy target to one that is known to be broken. */
@Tag(Part.SCENARIOS)
class BrokenTargetIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int listenPort = Ports.listen();
    private final Set<String> broken = ConcurrentHashMap.newKeySet();
    private Site.Balancer balancer;

    @Test
    void anUnhealthyVersionIsNeitherPromotedNorReturnedToUntilItRecovers() throws Exception {
        TestEndpoint first = version("1");
        TestEndpoint second = version("2");
        start(applications -> define(applications, first)
                .put("version", "1")
                .putObject("health")
                .put("path", "/")
                .put("interval", "1s"));
        Waiting.routed(listenPort, "shop.test", "1");
        Site site = new Site(rig, directory);
        site.embeddedBackend(site.backendFile(
                config -> define(config.putObject("backend-config").putArray("applications"), second)
                        .put("version", "2")
                        .putObject("health")
                        .put("path", "/")
                        .put("interval", "1s")));
        Waiting.until("both are known", () -> balancer.admin().endpoints("shop").size() == 2);

        assertRefusedWhileBroken("2", "--promote");
        assertRefusedWhileBroken("1", "--rollback");
    }

    private void assertRefusedWhileBroken(String version, String decision) throws Exception {
        String serving = HttpClientConnection.get(listenPort, "shop.test", "/").body();
        broken.add(version);
        Waiting.until("the status shows it", this::hasUnhealthyEndpoint);

        Scrimp refused = deploy(decision).run();

        assertThat(refused.awaitExit()).as(refused.report()).isEqualTo(1);
        assertThat(refused.stderr()).anyMatch(line -> line.contains("version " + version + " of shop is not healthy"));
        assertThat(HttpClientConnection.get(listenPort, "shop.test", "/").body())
                .isEqualTo(serving);

        broken.clear();
        Waiting.until("it has recovered", () -> !hasUnhealthyEndpoint());
        assertThat(deploy(decision).run().awaitExit()).isZero();
        Waiting.routed(listenPort, "shop.test", version);
    }

    private boolean hasUnhealthyEndpoint() throws IOException {
        return balancer.admin().get("/api/v1/applications/shop").body().contains("\"unhealthy\"");
    }

    @Test
    void theRequestsThatWaitedForAFailedRestartAreAnsweredWhenTheDeployEnds() throws Exception {
        TestEndpoint only = version("1");
        start(applications -> define(applications, only));
        Waiting.routed(listenPort, "shop.test", "1");
        Scrimp deploy = deploy("--timeout", "3s", "--", "sh", "-c", "echo stop it now; read stopped")
                .start();
        deploy.awaitStdout("stop it now"::equals, "that the command runs");
        only.close();

        try (HttpClientConnection visitor = new HttpClientConnection(listenPort)) {
            visitor.send("shop.test", "/");
            Waiting.until("the request waits", () -> queued() == 1);
            deploy.say("");

            assertThat(deploy.awaitExit()).as(deploy.report()).isEqualTo(1);
            assertThat(queued()).isZero();
            assertThat(visitor.receive().status()).isBetween(502, 503);
        }
    }

    private int queued() throws IOException {
        return Json.parse(balancer.admin().get("/api/v1/applications/shop").body())
                .path("waiting")
                .asInt();
    }

    private void start(Consumer<ArrayNode> applications) throws IOException {
        balancer = new Site(rig, directory)
                .balancer(config ->
                        applications.accept(config.putObject("backend-config").putArray("applications")));
    }

    private ObjectNode define(ArrayNode applications, TestEndpoint endpoint) {
        return applications
                .addObject()
                .put("name", "shop")
                .put("domains", "shop.test")
                .put("listen-port", listenPort)
                .put("port", endpoint.port());
    }

    private TestEndpoint version(String name) throws IOException {
        return rig.closing(TestEndpoint.of((request, in, out) -> {
            if (broken.contains(name)) {
                out.write("HTTP/1.1 500 Broken\r\nContent-Length: 0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            } else {
                TestEndpoint.reply(out, name);
            }
        }));
    }

    private Rig.Launch deploy(String... arguments) {
        return rig.scrimp(
                Stream.concat(Stream.of("deploy", "shop", "-c", balancer.file().toString()), Stream.of(arguments))
                        .toArray(String[]::new));
    }
}
