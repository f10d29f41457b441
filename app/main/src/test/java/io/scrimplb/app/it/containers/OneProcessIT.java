package io.scrimplb.app.it.containers;

import static io.scrimplb.app.hosting.containers.ScriptedEngine.container;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A load balancer that watches a scripted container engine itself. */
class OneProcessIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Site site;
    private ScriptedEngine engine;
    private Path apps;
    private int listenPort;
    private int port;

    @BeforeEach
    void startEngine() throws IOException {
        site = new Site(rig, directory);
        apps = Files.createDirectory(directory.resolve("apps.d"));
        listenPort = Ports.listen();
        port = RefusingAddress.portForLater();
        for (String host : List.of("127.0.0.1", "127.0.0.2")) {
            rig.closing(TestEndpoint.at(
                    new InetSocketAddress(host, port), (request, in, out) -> TestEndpoint.reply(out, host)));
        }
        engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
    }

    @Test
    void aContainerIsServedDirectlyFromTheFirstRequestAndTheEngineIsOnlyRead() throws Exception {
        engine.run(labelled("web", "web.test"));

        Site.Balancer balancer = balancer("load-balancer-config");
        balancer.process().awaitLog("load balancer ready");

        assertThat(get("web.test")).isEqualTo("127.0.0.2");
        assertThat(balancer.admin().endpoints("web")).containsExactly("127.0.0.2:" + port);
        assertThat(engine.requests()).allMatch(request -> request.startsWith("GET "));
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aContainerWhoseImageWasDroppedIsServedAfterAFailedAndASuccessfulReplacement() throws Exception {
        engine.runFromImage(labelled("web", "web.test"), "scrimp.paths=/of-the-image");
        Site.Balancer balancer = balancer("load-balancer-config");
        Scrimp running = balancer.process();
        running.awaitLog("load balancer ready");
        assertThat(get("web.test")).isEqualTo("127.0.0.2");

        engine.rebuild("web");
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            ObjectNode wrong = (ObjectNode) Site.read(balancer.file());
            wrong.put("admin-address", "127.0.0.1:" + taken.getLocalPort());
            String file = site.write("wrong.json", wrong).toString();
            assertThat(rig.scrimp("lb", "--replace", "-c", file).start().awaitExit())
                    .isNotZero();
        }
        running.awaitLog("can be replaced again");
        assertThat(get("web.test")).isEqualTo("127.0.0.2");

        rig.scrimp("lb", "--replace", "-c", balancer.file().toString()).start();
        assertThat(running.awaitExit()).isZero();
        assertThat(get("web.test")).isEqualTo("127.0.0.2");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aRemovedContainerIsNoProblemButAStoppedOneIs() throws Exception {
        engine.run(labelled("preview", "preview.test"));
        engine.run(
                container("shop", "127.0.0.1", port, "scrimp.domains=shop.test", "scrimp.listen-port=" + listenPort));
        Site.Balancer balancer = balancer("load-balancer-config");
        balancer.process().awaitLog("load balancer ready");

        engine.kill("preview", 15);
        engine.state("preview", "exited", "die");
        engine.destroy("preview");
        engine.state("shop", "exited", "die");

        Waiting.until(
                "shop is down",
                () -> balancer.admin().status().path("problems").toString().contains("container shop"));
        assertThat(balancer.admin().status().path("problems").toString())
                .contains("is down")
                .doesNotContain("preview");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void theKeyOfABackendGivesALoadBalancerNoAccessToTheEngine() throws Exception {
        balancer("backend-config").process().awaitLog("load balancer ready");

        assertThat(engine.requests()).isEmpty();
    }

    @Test
    @Tag(Part.SCENARIOS)
    void anotherLoadBalancerReachesTheContainersThroughATunnel() throws Exception {
        engine.run(labelled("web", "web.test"));
        Site.Balancer first = balancer("load-balancer-config", "on");
        Site.Balancer second = site.balancer(config -> config.put("cluster-secret", Site.SECRET)
                .putObject("load-balancer-config")
                .put("state-dir", directory.resolve("second").toString()));

        Waiting.until(
                "it knows the container", () -> !second.admin().endpoints("web").isEmpty());
        assertThat(second.admin().endpoints("web")).singleElement().asString().startsWith("[100:");
        assertThat(first.admin().endpoints("web")).containsExactly("127.0.0.2:" + port);
    }

    @Test
    @Tag(Part.SCENARIOS)
    void anOpenContainerTakesNoNameAndNoRouteFromAFile() throws Exception {
        writeApplication("zoo", "port: " + port);
        engine.run(labelled("aaa", "zoo.test"));
        engine.run(labelled("zoo", "other.test"));

        Site.Balancer balancer = balancer("load-balancer-config");
        balancer.process().awaitLog("load balancer ready");

        assertThat(get("zoo.test")).isEqualTo("127.0.0.1");
        assertThat(balancer.admin().endpoints("zoo")).containsExactly("127.0.0.1:" + port);
        assertThat(get("other.test")).doesNotContain("127.0.0.2");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aFileWinsUnlessOnlyTheContainerIsProtectedAndARestartChangesNothing() throws Exception {
        String protection = "scrimp.filters=[{allow: 127.0.0.0/8}]";
        engine.run(labelled("first", "open.test,kept.test"));
        engine.run(labelled("second", "guarded.test", protection));
        engine.run(labelled("third", "both.test", protection));
        engine.run(labelled("fourth", "offline.test", protection));
        Site.Balancer balancer = balancer("load-balancer-config");
        balancer.process().awaitLog("load balancer ready");
        assertThat(add(balancer, "open=" + port + ",open.test@" + listenPort)).isOne();
        assertThat(get("open.test")).isEqualTo("127.0.0.2");

        writeApplication("guarded", "port: " + port);
        writeApplication("open", "port: " + port);
        writeApplication("both", "port: " + port + ", filters: [{allow: 127.0.0.1}]");
        Waiting.until(
                "the files are read", () -> !balancer.admin().endpoints("both").isEmpty());
        Files.writeString(
                apps.resolve("surplus.yaml"),
                "{domains: open.test, listen-port: " + listenPort + ", port: " + port + "}");
        awaitApplication(balancer, "surplus");

        assertWinners(balancer);
        assertThat(get("offline.test")).isEqualTo("127.0.0.2");
        balancer.process().term();
        balancer.process().awaitExit();
        writeApplication("offline", "port: " + port);
        Site.Balancer restarted = balancer("load-balancer-config");
        restarted.process().awaitLog("load balancer ready");
        assertWinners(restarted);
        assertThat(get("offline.test")).isEqualTo("127.0.0.2");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aProtectedContainerKeepsItsRouteWhileItSleeps() throws Exception {
        ObjectNode container = labelled(
                "first",
                "web.test",
                "scrimp.name=sleeper",
                "scrimp.sleep-after=1h",
                "scrimp.filters=[{allow: 192.0.2.1}]");
        container.withObject("/State").put("Running", false).put("Status", "exited");
        engine.run(container);
        Site.Balancer balancer = balancer("load-balancer-config");
        awaitApplication(balancer, "sleeper");
        assertThat(HttpClientConnection.get(listenPort, "web.test", "/").status())
                .isEqualTo(403);

        writeApplication("web", "port: " + port);
        awaitApplication(balancer, "web");

        assertThat(HttpClientConnection.get(listenPort, "web.test", "/").status())
                .isEqualTo(403);
        assertThat(engine.requests()).allMatch(request -> request.startsWith("GET "));
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aProtectedContainerKeepsItsTcpPortBeforeAndAfterARestart() throws Exception {
        ObjectNode container = labelled("first", "", "scrimp.protocol=tcp", "scrimp.filters=[{allow: 127.0.0.1}]");
        container.withObject("/Config/Labels").remove("scrimp.domains");
        engine.run(container);
        Site.Balancer balancer = balancer("load-balancer-config");
        balancer.process().awaitLog("load balancer ready");
        String tcp = "{protocol: tcp, listen-port: " + listenPort + ", port: ";
        assertThat(get("any.test")).isEqualTo("127.0.0.2");
        Files.writeString(apps.resolve("open.yaml"), tcp + port + "}");
        awaitApplication(balancer, "open");
        assertThat(get("any.test")).isEqualTo("127.0.0.2");

        balancer.process().term();
        balancer.process().awaitExit();
        balancer("load-balancer-config").process().awaitLog("load balancer ready");

        assertThat(get("any.test")).isEqualTo("127.0.0.2");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void neitherARestartNorAReplacementChangesWhoHasAContestedPort() throws Exception {
        engine.run(labelled("web", "web.test"));
        writeApplication("zoo", "port: " + port);
        Site.Balancer balancer = balancer("load-balancer-config");
        balancer.process().awaitLog("load balancer ready");
        Files.writeString(
                apps.resolve("a-raw.yaml"), "{protocol: tcp, listen-port: " + listenPort + ", port: " + port + "}");
        awaitApplication(balancer, "a-raw");
        assertThat(get("web.test")).isEqualTo("127.0.0.2");

        balancer.process().term();
        balancer.process().awaitExit();
        Site.Balancer restarted = balancer("load-balancer-config");
        restarted.process().awaitLog("load balancer ready");
        assertThat(List.of(get("web.test"), get("zoo.test"))).containsExactly("127.0.0.2", "127.0.0.1");

        Waiting.until("it can be replaced", () -> Files.exists(directory.resolve("state/handover/running")));
        rig.scrimp("lb", "--replace", "-c", restarted.file().toString()).start();
        assertThat(restarted.process().awaitExit()).isZero();
        assertThat(List.of(get("web.test"), get("zoo.test"))).containsExactly("127.0.0.2", "127.0.0.1");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void anInvitationIsPrintedAsJsonForTheScriptOfTheLocalBackend() throws Exception {
        Site.Balancer balancer = balancer("load-balancer-config");
        balancer.process().awaitLog("load balancer ready");

        var invite = rig.scrimp(
                        "invite",
                        "local",
                        "--json",
                        "--host",
                        "127.0.0.1",
                        "-c",
                        balancer.file().toString())
                .run();

        assertThat(invite.stdout())
                .as(invite.report())
                .anyMatch(line -> line.matches(".*\"invitation\" *: *\"[\\w-]+\".*"));
    }

    private static void awaitApplication(Site.Balancer balancer, String name) throws Exception {
        Waiting.until(
                name + " is served or its conflict is reported",
                () -> !balancer.admin().endpoints(name).isEmpty()
                        || balancer.admin().status().path("problems").toString().contains("application " + name));
    }

    private void assertWinners(Site.Balancer balancer) throws Exception {
        assertThat(List.of(get("open.test"), get("both.test"))).containsOnly("127.0.0.1");
        assertThat(List.of(get("kept.test"), get("guarded.test"))).containsOnly("127.0.0.2");
        assertThat(add(balancer, "surplus=" + port))
                .as("add for a file that is not served")
                .isOne();
        assertThat(add(
                        balancer,
                        "open",
                        "--header=Process: " + balancer.process().pid()))
                .isZero();
    }

    private int add(Site.Balancer balancer, String... arguments) throws Exception {
        List<String> line = new ArrayList<>(List.of("add", "-c", balancer.file().toString()));
        line.addAll(List.of(arguments));
        return rig.scrimp(line.toArray(String[]::new)).start().awaitExit();
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aContainerInTheNetworkOfTheHostCannotNameThePortsOfTheLoadBalancer() throws Exception {
        Path files = Files.createDirectory(directory.resolve("files"));
        Files.writeString(files.resolve("index.html"), "private");
        writeApplication("files", "files: " + files);
        // A directory has a listening port only if tunnels are off.
        Site.Balancer balancer = balancer("load-balancer-config", "off");
        Waiting.until(
                "the files are served",
                () -> !balancer.admin().endpoints("files").isEmpty());
        String ofFiles = balancer.admin().endpoints("files").get(0).replaceFirst(".*:", "");

        engine.run(inHostNetwork("admin", balancer.admin().port()));
        engine.run(inHostNetwork("thief", Integer.parseInt(ofFiles)));
        engine.run(inHostNetwork("honest", port));

        Waiting.until("both are refused", () -> {
            String problems = balancer.admin().status().path("problems").toString();
            return problems.contains("admin address") && problems.contains("thief is skipped");
        });
        Waiting.until("an ordinary port is served", () -> get("honest.test").equals("127.0.0.1"));
        assertThat(balancer.admin().endpoints("admin")).isEmpty();
        assertThat(get("thief.test")).doesNotContain("private");
        assertThat(get("files.test")).isEqualTo("private");
    }

    private Site.Balancer balancer(String sectionWithDocker) throws IOException {
        return balancer(sectionWithDocker, "auto");
    }

    private Site.Balancer balancer(String sectionWithDocker, String tunnel) throws IOException {
        return site.balancer(config -> {
            config.put("cluster-secret", Site.SECRET);
            config.putObject("load-balancer-config")
                    .put("state-dir", directory.resolve("state").toString());
            config.putObject("backend-config")
                    .put("tunnel", tunnel)
                    .put("application-config-dir", apps.toString())
                    .putArray("allowed-dirs")
                    .add(directory.toString());
            config.withObject("/" + sectionWithDocker + "/docker").put("socket", "unix:" + engine.socket());
        });
    }

    private void writeApplication(String name, String keys) throws IOException {
        Files.writeString(
                apps.resolve(name + ".scrimp.yaml"),
                "{name: " + name + ", domains: " + name + ".test, listen-port: " + listenPort + ", " + keys + "}");
    }

    private ObjectNode labelled(String name, String domain, String... labels) {
        ObjectNode container = container(name, "127.0.0.2", port, labels);
        container.withObject("/Config/Labels").put("scrimp.domains", domain).put("scrimp.listen-port", "" + listenPort);
        return container;
    }

    private ObjectNode inHostNetwork(String name, int hostPort) {
        ObjectNode container = labelled(name, name + ".test", "scrimp.port=" + hostPort);
        container.putObject("HostConfig").put("NetworkMode", "host");
        container.remove("NetworkSettings");
        return container;
    }

    private String get(String domain) throws IOException {
        return HttpClientConnection.get(listenPort, domain, "/").body();
    }
}
