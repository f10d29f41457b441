package io.scrimplb.app.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Fabric;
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
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** What the holder of a join token cannot do: a load balancer, a backend with the secret and one with a token, a host each. */
@Tag(Part.NETWORK)
class JoinTokenIT {
    private static final int LISTEN = 8080;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;
    private final ClusterSecret secret = ClusterSecret.generate();
    private final String token = JoinToken.create(
                    secret,
                    Role.BACKEND,
                    new Claims(List.of("*.example.com"), List.of(PortRange.of(LISTEN))),
                    Instant.now().plusSeconds(3_600))
            .reveal();
    private Scrimp lb;

    @BeforeEach
    void start() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip(Fabric.PUBLIC));
        fabric.host("lb1", 1);
        fabric.host("owner", 11);
        fabric.host("guest", 12);
        for (String host : List.of("lb1", "owner", "guest")) {
            fabric.output(host, "ip", "route", "add", "default", "dev", "eth0");
            fabric.output(host, "ip", "link", "set", "lo", "up");
        }
        lb = rig.scrimp("lb")
                .environment("SCRIMP_CLUSTER_SECRET", secret.reveal())
                // A request for an application without an endpoint would wait for one, and so would the test.
                .environment("SCRIMP_QUEUE_TIMEOUT", "500ms")
                .under(fabric.on("lb1"))
                .start();
        lb.awaitLog("load balancer ready");
    }

    @Test
    void whatListensOnTheLoadBalancersOwnHostStaysPrivate() throws Exception {
        rig.applications(fabric, "lb1", "private=6000");
        rig.applications(fabric, "guest", "guest=6000");
        for (String lie : List.of("127.0.0.1", fabric.address(1), "::1", Fabric.address6(1), fabric.address(11))) {
            Scrimp guest = guest(lie, "evil=6000,evil.example.com@" + LISTEN);
            Set<String> answers = new HashSet<>();
            Waiting.until("an answer of the private application, or the refusal", () -> {
                boolean refused = guest.stderr().stream().anyMatch(line -> line.contains("left out"));
                answers.add(answer("evil.example.com", "/"));
                return refused || answers.contains("private");
            });
            assertThat(answers).as("what the public gets by %s", lie).doesNotContain("private");
            assertThat(guest.awaitLog("left out")).containsPattern("The instance on .* is left out\\.");
            guest.term();
            guest.awaitExit();
        }
        Scrimp honest = guest(null, "good=6000,good.example.com@" + LISTEN);
        honest.awaitLog("joined the cluster");
        Waiting.until(
                "its own address is served",
                () -> answer("good.example.com", "/").equals("guest"));
    }

    /** 440 applications, 100 domains and 20 paths each, once ended a load balancer with four times that heap. */
    @Test
    void anAnnouncementThatIsAsBigAsCanBeEndsNothing() throws Exception {
        rig.applications(fabric, "owner", "shop=8081");
        Scrimp owner = rig.scrimp(
                        "backend", "--join", fabric.address(1), "--app", "shop=8081,shop.example.com@" + LISTEN)
                .environment("SCRIMP_CLUSTER_SECRET", secret.reveal())
                .under(fabric.on("owner"))
                .start();
        owner.awaitLog("joined the cluster");
        Waiting.until("served", () -> answer("shop.example.com", "/").equals("shop"));
        Path file = directory.resolve("scrimp.json");
        Files.writeString(file, biggest());
        String unknown = answer("d0.a0.test", "/p0");

        // With the secret, since a token allows far less.
        Scrimp guest = rig.scrimp("backend", "-c", file.toString(), "--join", fabric.address(1))
                .environment("SCRIMP_CLUSTER_SECRET", secret.reveal())
                .under(fabric.on("guest"))
                .start();
        guest.awaitLog("joined the cluster");
        Set<String> answers = new HashSet<>();
        Waiting.until("it is taken in, or the load balancer fails", () -> {
            answers.add(answer("shop.example.com", "/"));
            return answers.size() > 1 || !answer("d0.a0.test", "/p0").equals(unknown);
        });
        for (int i = 0; i < 20; i++) {
            answers.add(answer("shop.example.com", "/"));
        }

        assertThat(answers).as("what clients of another application get").containsExactly("shop");
        assertThat(fabric.output("lb1", "curl", "-s", "-m", "5", "http://127.0.0.1:9494/healthz"))
                .isNotEmpty();
        assertThat(lb.report()).doesNotContain("OutOfMemoryError");
    }

    private static String biggest() {
        List<String> applications = new ArrayList<>();
        String paths = IntStream.range(0, 20).mapToObj(i -> "\"/p" + i + "\"").collect(Collectors.joining(","));
        for (int app = 0; app < 440; app++) {
            String suffix = ".a" + app + ".test\"";
            String domains =
                    IntStream.range(0, 100).mapToObj(i -> "\"d" + i + suffix).collect(Collectors.joining(","));
            applications.add("{\"name\":\"a" + app + "\",\"application-port\":9,\"listen-port\":" + LISTEN
                    + ",\"domains\":[" + domains + "],\"paths\":[" + paths + "]}");
        }
        return "{\"backend-config\":{\"applications\":[" + String.join(",", applications) + "]}}";
    }

    private Scrimp guest(String advertised, String application) throws IOException {
        Path file = directory.resolve("guest.json");
        Files.writeString(file, advertised == null ? "{}" : "{\"advertise-address\": \"" + advertised + "\"}");
        return rig.scrimp(
                        "backend",
                        "-c",
                        file.toString(),
                        "--join",
                        fabric.address(1),
                        "--tunnel=off",
                        "--app",
                        application)
                .environment("SCRIMP_JOIN_TOKEN", token)
                .under(fabric.on("guest"))
                .start();
    }

    private String answer(String domain, String path) throws Exception {
        String curl = "curl -s -m 15 -H 'Host: " + domain + "' http://127.0.0.1:" + LISTEN + path;
        return fabric.output("lb1", "sh", "-c", curl + " || echo none");
    }
}
