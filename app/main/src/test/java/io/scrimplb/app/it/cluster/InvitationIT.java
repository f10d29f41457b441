package io.scrimplb.app.it.cluster;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The life of a cluster that begins with {@code scrimp lb}, on public addresses. All applications listen on 127.0.0.1. */
@Tag(Part.NETWORK)
class InvitationIT {
    private static final int CLUSTER_PORT = 9999;
    private static final String ALLOW_RULE = "{\"filters\": [{\"allow\": [\"10.0.0.0/8\"]}]}";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final Map<String, Scrimp> running = new LinkedHashMap<>();
    private Fabric fabric;
    private Duration clocks = Duration.ZERO;

    @BeforeEach
    void lay() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip(Fabric.PUBLIC));
        Rig.find("nft", "nftables");
        fabric.server("lb1", 1);
        fabric.firewall("lb1", CLUSTER_PORT);
    }

    @Test
    void invitedMachinesAreServedReturnAfterFortyDaysAndFollowANewSecretUntilTheyAreRevoked() throws Exception {
        fabric.host("router", 8);
        fabric.behindNat("home", "router");
        fabric.server("vps", 11);
        fabric.server("stranger", 66);
        PacketCapture capture = PacketCapture.start(rig, fabric, directory, "");
        for (String host : List.of("lb1", "home", "vps")) {
            rig.applications(HomeServer.class, fabric, host, "127.0.0.1", "8081");
        }
        start("lb1", "lb").awaitLog("load balancer ready");
        backend("lb1");
        String forHome = invite("lb1", "home");
        backend("home", "--join", forHome);
        backend("vps", "--join", invite("lb1", "vps"));
        served("lb1", "lb1", "home", "vps");

        assertThat(refusal("stranger", "backend", "--join", forHome))
                .contains("was already used by home", "scrimp invite");
        Scrimp stranger = on("stranger", "backend", "--join", fabric.address(1), "--app", "evil=8081,evil.test@8080")
                .start();
        assertThat(stranger.awaitLog("has a cluster-secret")).contains("scrimp invite");
        stranger.kill();
        assertThat(command("lb1", "members"))
                .contains("home", "vps", "invitation")
                .hasLineCount(5);

        for (Scrimp process : running.values()) {
            process.kill();
            process.awaitExit();
        }
        clocks = Duration.ofDays(40);
        start("lb1", "lb");
        backend("lb1");
        backend("home", "--join", forHome);
        backend("vps");
        served("lb1", "lb1", "home", "vps");

        List<Scrimp> visitors = new ArrayList<>();
        for (String site : List.of("lb1.test", "home.test")) {
            visitors.add(rig.main(HomeServer.SteadyVisitor.class, fabric, "lb1", "8080", site));
            visitors.get(visitors.size() - 1).awaitStdout(line -> true, "a status");
        }
        assertThat(command("lb1", "revoke", "vps")).contains("Revoked vps");
        Figures.tell(
                "from the answer of revoke to the end of its route",
                Waiting.promptly("vps is out", () -> !isServed("lb1", "vps")));
        running.get("vps backend").awaitLog("was revoked");

        assertThat(command("lb1", "config", "secret", "rotate"))
                .contains("These members use it", "home")
                .doesNotContain("stay disconnected", "are offline");
        // The connections of a member that had not changed would end by then.
        Waiting.promptly("the time for a change is over", since(Duration.ofSeconds(12)));
        for (Scrimp visitor : visitors) {
            visitor.say("stop");
            assertThat(visitor.awaitExit()).isZero();
            assertThat(visitor.stdout()).containsOnly("200");
        }

        stop("lb1 lb");
        start("lb1", "lb");
        served("lb1", "lb1", "home");
        assertThat(isServed("lb1", "vps")).isFalse();
        assertThat(command("lb1", "members")).doesNotContain("vps");
        assertThat(capture.stop().lines().filter(line -> line.contains("HTTP/1.") || line.contains("hello ")))
                .isEmpty();
    }

    @Test
    void aLoadBalancerThatWasAwayGetsTheNewSecretAndTheRevocationsUnlessItIsRevokedItself() throws Exception {
        fabric.server("lb2", 2);
        start("lb1", "lb").awaitLog("load balancer ready");
        start("lb2", "lb", "--join", invite("lb1", "lb2", "--role", "lb")).awaitLog("load balancer ready");
        for (String host : List.of("web", "guest")) {
            fabric.server(host, 10 + host.length());
            rig.applications(HomeServer.class, fabric, host, "127.0.0.1", "8081");
            backend(host, "--join", invite("lb2", host, "--domains", host + ".test"));
        }
        served("lb1", "web", "guest");
        served("lb2", "web", "guest");

        stop("lb1 lb");
        stop("web backend");
        command("lb2", "revoke", "guest");
        assertThat(command("lb2", "config", "secret", "rotate"))
                .containsPattern("offline and will get the new secret.*web");
        start("lb1", "lb");
        backend("web");
        served("lb1", "web");
        served("lb2", "web");
        Waiting.promptly("the limited backend is out there too", () -> !isServed("lb1", "guest"));

        assertThat(command("lb1", "revoke", "lb2")).contains("Revoked lb2", "has a new secret");
        assertThat(isServed("lb1", "web", PATIENCE)).isTrue();
        Waiting.promptly("its tunnel is closed", () -> !isServed("lb2", "web"));
        stop("lb2 lb");
        start("lb2", "lb").awaitLog("was revoked");
        assertThat(isServed("lb1", "web", PATIENCE)).isTrue();
    }

    @Test
    void aLimitedBackendDoesNotEndTheMaintenanceOfAnotherApplication() throws Exception {
        fabric.server("guest", 11);
        rig.applications(HomeServer.class, fabric, "guest", "127.0.0.1", "8081");
        start("lb1", "lb").awaitLog("load balancer ready");
        backend("guest", "--join", invite("lb1", "guest", "--domains", "guest.test"));
        served("lb1", "guest");
        fabric.output(
                "lb1",
                "curl",
                "-sf",
                "-X",
                "PUT",
                "-H",
                "Content-Type: application/json",
                "-d",
                "{\"maintenance\": {}}",
                "--unix-socket",
                fabric.adminSocket("lb1", 9494),
                "localhost/api/v1/config/applications/shop");

        assertThat(command("guest", "remove", "shop")).contains("on a load balancer", "scrimp remove shop");
        assertThat(fabric.api("lb1", "/api/v1/config/applications/shop")).contains("maintenance");

        command("lb1", "remove", "shop");
        assertThat(fabric.api("lb1", "/api/v1/config/applications/shop")).doesNotContain("maintenance");
    }

    @Test
    void aRevokedMachineStaysOutAfterARestoreOnTheSameDisk() throws Exception {
        fabric.server("vps", 11);
        rig.applications(HomeServer.class, fabric, "vps", "127.0.0.1", "8081");
        start("lb1", "lb").awaitLog("load balancer ready");
        backend("vps", "--join", invite("lb1", "vps"));
        served("lb1", "vps");
        command("lb1", "backup", "scrimp.zip");
        command("lb1", "revoke", "vps");
        stop("vps backend");
        stop("lb1 lb");

        command("lb1", "restore", "scrimp.zip");
        start("lb1", "lb").awaitLog("load balancer ready");

        assertThat(command("lb1", "members")).doesNotContain("vps");
        backend("vps");
        running.get("vps backend").awaitLog("was revoked");
        assertThat(isServed("lb1", "vps")).isFalse();
    }

    /** The router stands for the host of a container, and its relay for Docker's. A relay beside the load balancer stands for ssh -L. */
    @ParameterizedTest
    @CsvSource({
        "router, 192.168.1.1, 192.168.1.10, vps.test",
        "router, fd00::1, [fd00::10], *",
        "inside, 127.0.0.1, 127.0.0.1, vps.test",
        "inside, 192.168.1.10, 192.168.1.10, *"
    })
    void aBackendBehindARelayGetsNoPortOfTheRelaysHost(String relay, String source, String target, String domains)
            throws Exception {
        Rig.find("socat", "socat");
        fabric.server("router", 8);
        fabric.behindNat("inside", "router");
        fabric.output("router", "ip", "address", "add", "fd00::1/64", "dev", "lan", "nodad");
        fabric.output("inside", "ip", "address", "add", "fd00::10/64", "dev", "eth0", "nodad");
        fabric.output("inside", "ip", "route", "add", "default", "via", "fd00::1");
        fabric.server("vps", 11);
        fabric.output("vps", "ip", "address", "replace", source, "dev", "lo");
        rig.applications(fabric, relay, "database=8081");
        rig.applications(HomeServer.class, fabric, "vps", "0.0.0.0", "8081");
        if (relay.equals("inside")) {
            relay("router", 7000, "192.168.1.10:7000");
        }
        relay(relay, 7000, target + ":" + CLUSTER_PORT);
        start("inside", "lb").awaitLog("load balancer ready");
        String invitation = invite("inside", "vps", "--domains", domains, "--host", fabric.address(8) + ":7000");

        for (String tunnel : List.of("off", "auto")) {
            Scrimp backend = on("vps", "backend", "--app", "vps=8081,vps.test@8080", "--join", invitation)
                    .environment("SCRIMP_TUNNEL", tunnel)
                    .environment("SCRIMP_ADVERTISE_ADDRESS", source)
                    .start();
            if (tunnel.equals("off")) {
                Waiting.until(
                        "it has announced",
                        () -> fabric.api("inside", "/api/v1/status").matches("(?s).*\"name\" ?: ?\"vps\".*"));
                assertThat(page("inside", "vps", Duration.ofSeconds(2))).doesNotContain("database");
                assertThat(fabric.api("inside", "/api/v1/status")).contains("may have been relayed");
            } else {
                served("inside", "vps");
                // A direct path would be in use within half a second.
                Callable<Boolean> probed = since(Duration.ofSeconds(2));
                while (!probed.call()) {
                    assertThat(page("inside", "vps", PATIENCE)).startsWith("hello");
                }
            }
            backend.term();
            backend.awaitExit();
        }
    }

    private void relay(String host, int port, String target) throws IOException {
        List<String> command = new ArrayList<>(fabric.on(host));
        command.addAll(List.of("socat", "TCP-LISTEN:" + port + ",fork", "TCP:" + target));
        rig.program(Path.of(command.remove(0)), command.toArray(String[]::new));
    }

    @Test
    void aLoadBalancerLeavesItsSharedConfigurationBehindOnlyWhenItJoinsAnotherCluster() throws Exception {
        fabric.server("lb2", 2);
        start("lb1", "lb").awaitLog("load balancer ready");
        start("lb2", "lb").awaitLog("load balancer ready");
        saveDocument("lb1", "applications/present", ALLOW_RULE);
        saveDocument("lb2", "applications/former", "{}");

        for (String name : List.of("moved", "invited-again")) {
            stop("lb2 lb");
            start("lb2", "lb", "--join", invite("lb1", name, "--role", "lb")).awaitLog("load balancer ready");
            Path documents = directory.resolve("lb2/shared-configuration/documents.jsonl");
            Waiting.until(
                    "it has caught up",
                    () -> Files.exists(documents) && Files.readString(documents).contains("applications/present"));

            assertThat(documents).content().doesNotContain("applications/former");
            try (Stream<Path> files = Files.list(directory.resolve("lb2"))) {
                assertThat(files.filter(file -> file.toString().contains("shared-configuration.before-")))
                        .singleElement()
                        .satisfies(kept -> assertThat(kept.resolve("documents.jsonl"))
                                .content()
                                .contains("applications/former"));
            }
        }
    }

    @Test
    void aLoadBalancerDoesNotDropAccessRulesByJoiningAnotherCluster() throws Exception {
        fabric.server("lb2", 2);
        start("lb1", "lb").awaitLog("load balancer ready");
        start("lb2", "lb").awaitLog("load balancer ready");
        saveDocument("lb2", "applications/private", ALLOW_RULE);
        saveDocument("lb2", "defaults/applications", ALLOW_RULE);
        stop("lb2 lb");
        String invitation = invite("lb1", "moved", "--role", "lb");

        assertThat(refusal("lb2", "lb", "--join", invitation))
                .contains("access rules in applications/private, defaults/applications");

        Files.move(directory.resolve("lb2/shared-configuration"), directory.resolve("renamed"));
        start("lb2", "lb", "--join", invitation).awaitLog("load balancer ready");
    }

    private void saveDocument(String host, String key, String content) throws Exception {
        String socket = directory.resolve(host).resolve("admin-lb/socket").toString();
        String url = "localhost/api/v1/config/" + key;
        fabric.output(host, "curl", "-fsS", "--unix-socket", socket, "-X", "PUT", "--json", content, url);
    }

    @Test
    void aBackendOnTheMachineOfOneLoadBalancerIsServedByTheOtherWithAPlainInvitation() throws Exception {
        fabric.server("lb2", 2);
        rig.applications(HomeServer.class, fabric, "lb1", "127.0.0.1", "8081");
        start("lb1", "lb").awaitLog("load balancer ready");
        start("lb2", "lb", "--join", invite("lb1", "lb2", "--role", "lb")).awaitLog("load balancer ready");

        backend("lb1", "--join", invite("lb1", "beside"));

        served("lb1", "lb1");
        served("lb2", "lb1");
    }

    @Test
    void aBackendRestartsAfterItsTokenHasExpiredAndGoesWithThatToken() throws Exception {
        fabric.server("web", 11);
        rig.applications(HomeServer.class, fabric, "web", "127.0.0.1", "8081");
        start("lb1", "lb").awaitLog("load balancer ready");
        String token = command("lb1", "token", "create", "--name", "scaling", "--domains", "web.test");
        Rig.Launch web = on("web", "backend", "--join", fabric.address(1), "--app", "web=8081,web.test@8080")
                .environment("SCRIMP_JOIN_TOKEN", token);
        Scrimp first = web.start();
        first.awaitLog("got a new credential");
        first.kill();
        first.awaitExit();

        stop("lb1 lb");
        clocks = Duration.ofDays(2);
        start("lb1", "lb");
        Scrimp second = web.start();
        served("lb1", "web");
        assertThat(command("lb1", "token", "list")).contains("scaling", "web.test");

        command("lb1", "revoke", "scaling");
        second.awaitLog("was revoked");
        assertThat(isServed("lb1", "web")).isFalse();
    }

    @Test
    void theClusterPortListensOnlyOnLoopbackUntilAnotherMachineIsExpected() throws Exception {
        start("lb1", "lb").awaitLog("load balancer ready");
        command("lb1", "token", "create", "--role", "viewer", "--name", "anna");
        assertThat(clusterSocket()).contains("127.0.0.1");

        command("lb1", "token", "create");
        assertThat(clusterSocket()).containsAnyOf("*:" + CLUSTER_PORT, "0.0.0.0:" + CLUSTER_PORT);

        stop("lb1 lb");
        start("lb1", "lb").awaitLog("load balancer ready");
        assertThat(clusterSocket()).containsAnyOf("*:" + CLUSTER_PORT, "0.0.0.0:" + CLUSTER_PORT);
    }

    @Test
    void aLocalBackendOpensNoClusterPortToOtherMachines() throws Exception {
        rig.applications(HomeServer.class, fabric, "lb1", "127.0.0.1", "8081");
        start("lb1", "lb").awaitLog("load balancer ready");

        backend("lb1");
        Path credentials = directory.resolve("lb1/cluster/credentials.json");
        Waiting.until(
                "the backend is on record", () -> Files.readString(credentials).contains("TOKEN_MACHINE"));

        served("lb1", "lb1");
        assertThat(clusterSocket()).contains("127.0.0.1");
        assertThat(fabric.output("lb1", "ss", "-Hltn", "sport = :10000")).contains("127.0.0.1");
    }

    @Test
    void aLocalBackendMayNameThePublicAddressOfANewLoadBalancer() throws Exception {
        rig.applications(HomeServer.class, fabric, "lb1", "127.0.0.1", "8081");
        start("lb1", "lb").awaitLog("load balancer ready");

        backend("lb1", "--join", fabric.address(1));

        served("lb1", "lb1");
    }

    private String clusterSocket() throws Exception {
        return fabric.output("lb1", "ss", "-Hltn", "sport = :" + CLUSTER_PORT);
    }

    private static Callable<Boolean> since(Duration time) {
        long start = System.nanoTime();
        return () -> Figures.since(start).compareTo(time) > 0;
    }

    private Rig.Launch on(String host, String... arguments) {
        Rig.Launch launch = rig.scrimp(arguments)
                .environment("STATE_DIRECTORY", directory.resolve(host).toString())
                .under(fabric.on(host))
                .in(directory);
        return clocks.isZero() ? launch : launch.clockAhead(clocks);
    }

    private Scrimp start(String host, String... arguments) throws IOException {
        Scrimp process = on(host, arguments).start();
        running.put(host + " " + arguments[0], process);
        return process;
    }

    private void stop(String process) throws InterruptedException {
        running.get(process).term();
        running.get(process).awaitExit();
    }

    /** Offers the port 8081 under the name of its host. */
    private void backend(String host, String... flags) throws IOException {
        start(
                host,
                Stream.concat(Stream.of("backend", "--app", host + "=8081," + host + ".test@8080"), Stream.of(flags))
                        .toArray(String[]::new));
    }

    private String command(String host, String... arguments) throws Exception {
        Scrimp command = on(host, arguments).run();
        assertThat(command.awaitExit()).as(command.report()).isZero();
        return String.join("\n", command.stdout());
    }

    private String refusal(String host, String... arguments) throws Exception {
        Scrimp command = on(host, arguments).run();
        assertThat(command.awaitExit()).isEqualTo(3);
        assertThat(command.stderr()).hasSize(1);
        return command.stderr().get(0);
    }

    /** The last word of the command that is printed. */
    private String invite(String host, String... arguments) throws Exception {
        String line = command(
                host, Stream.concat(Stream.of("invite"), Stream.of(arguments)).toArray(String[]::new));
        assertThat(line).matches("scrimp (backend|lb) --join [\\w-]{100,200}");
        return line.substring(line.lastIndexOf(' ') + 1);
    }

    /** The client is on the host of the load balancer, so that its own requests are not on the wire. */
    private String page(String loadBalancer, String name, Duration limit) throws Exception {
        String curl = "curl -s -m " + limit.toSeconds() + " -H 'Host: " + name + ".test' 127.0.0.1:8080; true";
        return fabric.output(loadBalancer, "sh", "-c", curl);
    }

    private boolean isServed(String loadBalancer, String name, Duration limit) throws Exception {
        return page(loadBalancer, name, limit).startsWith("hello");
    }

    /** Does not wait for a request that stands in the queue. */
    private boolean isServed(String loadBalancer, String name) throws Exception {
        return isServed(loadBalancer, name, Duration.ofSeconds(2));
    }

    private void served(String loadBalancer, String... names) {
        for (String name : names) {
            Waiting.until(name + " answers at " + loadBalancer, () -> isServed(loadBalancer, name));
        }
    }
}
