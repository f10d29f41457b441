package io.scrimplb.app.it.cluster;

import static io.scrimplb.app.main.BuiltModules.FLEET;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Backends and children that are told nothing about tunnels, on public addresses. Their applications listen on 127.0.0.1. */
@Tag(Part.NETWORK)
class AnywhereIT {
    private static final String CLIENT = "127.0.0.77";
    private static final int CLUSTER_PORT = 9999;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final ClusterSecret secret = ClusterSecret.generate();
    private final String token = JoinToken.create(
                    secret,
                    Role.BACKEND,
                    new Claims(List.of(), List.of(new PortRange(1, 65_535))),
                    Instant.now().plusSeconds(3_600))
            .reveal();
    private Fabric fabric;

    @BeforeEach
    void lay() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip(Fabric.PUBLIC));
        Rig.find("nft", "nftables");
        fabric.server("lb1", 1);
        fabric.firewall("lb1", CLUSTER_PORT);
    }

    private Rig.Launch on(String host, String... arguments) {
        return rig.scrimp(arguments)
                .environment(
                        "STATE_DIRECTORY",
                        directory.resolve(host + "-" + arguments[0]).toString())
                .under(fabric.on(host));
    }

    private Scrimp loadBalancer(String host, String... flags) throws IOException {
        return on(host, Stream.concat(Stream.of("lb"), Stream.of(flags)).toArray(String[]::new))
                .environment("SCRIMP_CLUSTER_SECRET", secret.reveal())
                .start();
    }

    /** Offers the port 8081 under the name of its host, with a health check. */
    private Scrimp backend(String host) throws IOException {
        Path file = Files.writeString(directory.resolve(host + ".json"), """
                {"backend-config": {"applications": [{"name": "%s", "domains": ["%<s.test"], "application-port": 8081,
                  "listen-port": 8080, "health": {"path": "/", "interval": "1s"}}]}}""".formatted(host));
        return on(host, "backend", "-c", file.toString(), "--join", fabric.address(1))
                .environment("SCRIMP_JOIN_TOKEN", token)
                .start();
    }

    /** The client is on the host of the load balancer, so that its own requests are not on the wire. */
    private String page(String loadBalancer, String name) throws Exception {
        return fabric.output(
                loadBalancer,
                "sh",
                "-c",
                "curl -s -m 1 --interface " + CLIENT + " -H 'Host: " + name + ".test' 127.0.0.1:8080; true");
    }

    private Duration served(String loadBalancer, String... names) {
        return Waiting.until(List.of(names) + " answer at " + loadBalancer, () -> {
            for (String name : names) {
                if (!page(loadBalancer, name).equals("hello " + CLIENT)) {
                    return false;
                }
            }
            return true;
        });
    }

    private JsonNode status(String host, int port) throws Exception {
        return new ObjectMapper().readTree(fabric.api(host, port, "/api/v1/status"));
    }

    /** Returns for each application whether the load balancer reaches it through a tunnel. */
    private Map<String, Boolean> tunnelled(String loadBalancer) throws Exception {
        return status(loadBalancer, 9494)
                .path("applications")
                .valueStream()
                .collect(Collectors.toMap(
                        application -> application.path("name").asText(),
                        application -> application.toString().contains("[100:")));
    }

    private void awaitCalm(int members, List<String> loadBalancers, List<String> backends) {
        Waiting.until("all are there, and nobody lists a problem", () -> {
            List<JsonNode> all = new ArrayList<>();
            for (String host :
                    Stream.concat(loadBalancers.stream(), backends.stream()).toList()) {
                all.add(status(host, loadBalancers.contains(host) ? 9494 : 9495));
            }
            return all.stream()
                    .allMatch(status -> status.path("problems").isEmpty()
                            && status.path("members").size() == members);
        });
    }

    @Test
    void backendsNeedOnePortOfEachLoadBalancerAndNothingTravelsInClearText() throws Exception {
        fabric.server("lb2", 2);
        fabric.firewall("lb2", CLUSTER_PORT);
        // Both homes have the same address, and the same host name.
        fabric.host("router1", 8);
        fabric.behindNat("home1", "router1");
        fabric.host("router2", 9);
        fabric.behindNat("home2", "router2");
        // Only its cluster port is closed, so the direct way would work.
        fabric.server("vps", 11);
        fabric.firewall("vps", 8081);
        String[] names = {"home1", "home2", "vps"};
        PacketCapture capture = PacketCapture.start(rig, fabric, directory, "");
        Scrimp first = loadBalancer("lb1");
        List<Scrimp> backends = new ArrayList<>();
        for (String host : names) {
            rig.applications(HomeServer.class, fabric, host, host.equals("vps") ? "0.0.0.0" : "127.0.0.1", "8081");
            backends.add(backend(host));
        }
        served("lb1", names);

        first.kill();
        first.awaitExit();
        first = loadBalancer("lb1");
        first.awaitLog("listening on *:8080");
        Figures.tell("served again after the only load balancer was killed", served("lb1", names));

        Scrimp second = loadBalancer("lb2", "--join", fabric.address(1));
        second.awaitLog("listening on *:8080");
        Figures.tell("served at a second load balancer", served("lb2", names));

        first.term();
        first.awaitExit();
        first = loadBalancer("lb1", "--join", fabric.address(2));
        first.awaitLog("listening on *:8080");
        Figures.tell("served again after the restart of one of two", served("lb1", names));
        served("lb2", names);
        awaitCalm(5, List.of("lb1", "lb2"), List.of(names));
        assertThat(status("lb1", 9494).path("problems")).isEmpty();

        // The application stays, and the load balancers remember it.
        backends.get(2).kill();
        Waiting.until("it is missed", () -> status("lb2", 9494).toString().contains("\"away\""));
        assertThat(page("lb2", "vps")).doesNotContain("hello");

        assertThat(capture.stop().lines().filter(line -> line.contains("HTTP/1.") || line.contains("hello ")))
                .isEmpty();
        for (Scrimp process :
                Stream.concat(backends.stream(), Stream.of(first, second)).toList()) {
            assertThat(process.report()).doesNotContain("does not answer at", "does not respond at", "is broken");
        }
        assertThat(fabric.api("home1", 9495, "/api/v1/doctor")).contains("Connections are accepted by home1");
    }

    @Test
    void backendsBesideTheLoadBalancerNeedNoSettings() throws Exception {
        rig.applications(HomeServer.class, fabric, "lb1", "127.0.0.1", "8081");
        Scrimp lb = loadBalancer("lb1");
        Scrimp trusted = on("lb1", "backend", "--join", "localhost", "--app", "blog=8081,blog.test@8080")
                .environment("SCRIMP_CLUSTER_SECRET", secret.reveal())
                .start();
        on("lb1", "backend", "--join", fabric.address(1), "--admin-address", "off", "--app", "shop=8081,shop.test@8080")
                .environment("SCRIMP_JOIN_TOKEN", token)
                .start();

        served("lb1", "blog", "shop");
        // The backend with the token might be behind a relay on this machine, so its address proves nothing.
        Waiting.until(
                "only the backend with the secret is reached without a tunnel",
                () -> tunnelled("lb1").equals(Map.of("blog", false, "shop", true)));
        assertThat(trusted.report() + lb.report()).doesNotContain("does not answer at", "does not respond at");

        trusted.kill();
        trusted.awaitExit();
        served("lb1", "blog");
    }

    @Test
    void aChildBehindNatServesItsParentAndBelievesNoLocalUser() throws Exception {
        assumeModules(FLEET);
        fabric.host("router", 9);
        fabric.behindNat("child", "router");
        rig.applications(HomeServer.class, fabric, "child", "127.0.0.1", "8081");
        String file = Files.writeString(directory.resolve("child.json"), """
                {"load-balancer-config": {
                  "parents": {"provider": "manual", "provider-config": {"ip": "%s"}, "join-token": "%s"},
                  "static-backends": [{"name": "shop", "domains": ["shop.test"], "listen-port": 8080, "address": ["127.0.0.1:8081"]}]}}
                """.formatted(fabric.address(1), token))
                .toString();
        PacketCapture capture = PacketCapture.start(rig, fabric, directory, "");
        loadBalancer("lb1");
        Scrimp child = on("child", "lb", "-c", file).start();
        served("lb1", "shop");

        String port = child.awaitLog("listening on *:2").replaceAll(".*\\*:(\\d+).*", "$1");
        String forged =
                "curl -s -m 30 -H 'Host: shop.test' -H 'X-Forwarded-For: 10.1.1.1' 127.0.0.1:" + port + "; true";
        assertThat(fabric.output("child", "sh", "-c", forged)).isEmpty();

        Scrimp visitors = rig.main(HomeServer.SteadyVisitor.class, fabric, "lb1", "8080", "shop.test");
        visitors.awaitStdout(line -> true, "a status");
        on("child", "lb", "-c", file, "--replace").start();
        assertThat(child.awaitExit()).isZero();
        served("lb1", "shop");
        visitors.say("stop");
        assertThat(visitors.awaitExit()).isZero();
        assertThat(visitors.stdout()).containsOnly("200");

        assertThat(capture.stop().lines().filter(line -> line.contains("HTTP/1.") || line.contains("hello ")))
                .isEmpty();
    }
}
