package io.scrimplb.app.it.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Load;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A child's processes change while clients use its parent. The parameter is the child's {@code parents.tunnel}. */
@Tag(Part.SCENARIOS)
class TreeReplaceIT {
    private static final int ROUNDS = Integer.getInteger("scrimp.replace.rounds", 2);
    private static final String HOST = "web.test";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final String secret = ClusterSecret.generate().reveal();
    private Site top;
    private Site leaf;
    private int port;
    private int application;
    private int children;

    @BeforeEach
    void startTheParent() throws Exception {
        application = rig.closing(TestEndpoint.named("web")).port();
        top = new Site(rig, Files.createDirectories(directory.resolve("top")));
        leaf = new Site(rig, Files.createDirectories(directory.resolve("leaf")));
        port = Ports.listen();
        ObjectNode config = top.member(0).put("cluster-name", "top").put("cluster-secret", secret);
        config.putObject("load-balancer-config")
                .put("state-dir", directory.resolve("parent").toString());
        rig.closing(LoadBalancer.start(
                Site.load(top.write("lb.json", config), Role.LOAD_BALANCER),
                new ListenDefaults(InetAddress.getLoopbackAddress(), port, Ports.listen())));
        Waiting.until("it can be found", () -> Files.exists(top.seedFile()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"off", "on"})
    void aReplacementLosesNoRequest(String tunnel) throws Exception {
        Path file = childFile(tunnel);
        Scrimp running = start(file);
        startBackend();
        Load load = startLoad();

        for (int i = 0; i < ROUNDS; i++) {
            Scrimp next = replace(file);
            Scrimp old = running;
            Waiting.until("one of them has ended", () -> !old.isAlive() || !next.isAlive());
            assertThat(next.isAlive()).as(next::report).isTrue();
            running = next;
        }

        assertNothingLost(load, ROUNDS + " replacements, tunnel " + tunnel);
    }

    @ParameterizedTest
    @ValueSource(strings = {"off", "on"})
    void aNewProcessWithoutApplicationsDoesNotWithdrawThoseOfTheRunningOne(String tunnel) throws Exception {
        Path empty = childFile(tunnel);
        ObjectNode config = (ObjectNode) Site.read(empty);
        ObjectNode own = config.withObject("/load-balancer-config")
                .putArray("static-backends")
                .addObject();
        own.put("name", "web").putArray("domains").add(HOST);
        own.putArray("address").add("127.0.0.1:" + application);
        Scrimp running = start(leaf.write("complete.json", config));
        Load load = startLoad();

        Scrimp refused = replace(empty);
        assertThat(refused.awaitExit()).as(refused::report).isEqualTo(1);
        running.awaitLog("can be replaced again");

        assertNothingLost(load, "a failed replacement, tunnel " + tunnel);
    }

    @Test
    void aNewProcessThatCannotFindTheParentsDoesNotTakeOver() throws Exception {
        Path file = childFile("on");
        Scrimp running = start(file);
        startBackend();
        Waiting.routed(port, HOST, "web");
        ObjectNode config = (ObjectNode) Site.read(file);
        config.withObject("/load-balancer-config/parents").put("cluster-name", "typo");

        Scrimp refused = replace(leaf.write("typo.json", config));

        Waiting.until("one of them has ended", () -> !running.isAlive() || !refused.isAlive());
        assertThat(running.isAlive()).as(refused::report).isTrue();
        refused.awaitLog("no parent load balancer");
        running.awaitLog("can be replaced again");
        Waiting.routed(port, HOST, "web");
    }

    @ParameterizedTest
    @ValueSource(strings = {"off", "on"})
    void aRestartOfOneOfTwoLosesNoRequest(String tunnel) throws Exception {
        start(childFile(tunnel));
        Waiting.until("it can be found", () -> Files.exists(leaf.seedFile()));
        startBackend();
        Path file = childFile(tunnel);
        Scrimp running = start(file);
        Load load = startLoad();

        for (int i = 0; i < ROUNDS; i++) {
            awaitUse(file);
            running.term();
            assertThat(running.awaitExit()).isZero();
            running = start(file);
        }
        awaitUse(file);

        assertNothingLost(load, ROUNDS + " restarts, tunnel " + tunnel);
    }

    private void awaitUse(Path file) throws IOException {
        String address = Site.read(file).path("admin-address").asText();
        Admin admin = new Admin(URI.create("http://" + address).getPort());
        Waiting.until(
                "it has served requests of the parent",
                () -> admin.get("/metrics")
                        .body()
                        .lines()
                        .anyMatch(line -> line.matches("scrimp_requests_total.*\"web\".* [1-9].*")));
    }

    private Load startLoad() {
        Waiting.routed(port, HOST, "web");
        return rig.closing(new Load(port, HOST, "/", 200, true));
    }

    private static void assertNothingLost(Load load, String during) throws InterruptedException {
        long before = load.answered();
        Waiting.until("the load goes on", () -> load.answered() > before + 100);
        load.close();
        Figures.tell("requests lost in " + during, load.failures().size() + " of " + load.answered());
        assertThat(load.failures()).isEmpty();
    }

    private void startBackend() throws Exception {
        leaf.embeddedBackend(leaf.backendFile(config -> config.putObject("backend-config")
                .putArray("applications")
                .addObject()
                .put("name", "web")
                .put("application-port", application)
                .put("domains", HOST)));
    }

    private Scrimp start(Path file) throws IOException {
        return rig.scrimp("lb", "-c", file.toString()).start();
    }

    private Scrimp replace(Path file) throws IOException {
        return rig.scrimp("lb", "--replace", "-c", file.toString()).start();
    }

    private Path childFile(String tunnel) throws IOException {
        children++;
        ObjectNode config = leaf.member(Ports.any()).put("port", Ports.any());
        config.putObject("load-balancer-config")
                .put("state-dir", directory.resolve("child" + children).toString())
                .putObject("parents")
                .put("provider", "file")
                .put("cluster-name", "top")
                .put("cluster-secret", secret)
                .put("tunnel", tunnel)
                .put("bind-address", "127.0.0.1")
                .put("port", 0)
                .put("ports", (20_000 + 1_000 * children) + "-" + (20_999 + 1_000 * children))
                .putObject("provider-config")
                .put("path", top.seedFile().toString());
        return leaf.write("child" + children + ".json", config);
    }
}
