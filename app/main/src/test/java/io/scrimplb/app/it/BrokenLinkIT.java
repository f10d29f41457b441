package io.scrimplb.app.it;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Two load balancers and a backend with a join token, each in a network namespace, and one broken link at a time. */
@Tag(Part.NETWORK)
class BrokenLinkIT {
    private static final Duration HEALED = Duration.ofSeconds(5);

    /** With the time until the link is named, longer than it takes to remove a member. */
    private static final Duration STEADY = Duration.ofSeconds(3);

    private static final List<String> BALANCERS = List.of("lb1", "lb2");
    private static final ObjectMapper JSON = new ObjectMapper();

    @RegisterExtension
    final Rig rig = new Rig();

    private final ClusterSecret secret = ClusterSecret.generate();
    private Fabric fabric;
    private Scrimp first;
    private Scrimp second;

    @BeforeEach
    void startLoadBalancers() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        Rig.find("nft", "nftables");
        fabric.host("lb1", 1);
        fabric.host("lb2", 2);
        fabric.host("web", 11);
        first = loadBalancer("lb1", 1);
        rig.applications(fabric, "web", "a=8081");
        // The first one coordinates.
        first.awaitLog("load balancer ready");
        second = loadBalancer("lb2", 2);
        second.awaitLog("load balancer ready");
    }

    @Test
    void oneBrokenLinkStaysOneBrokenLink() throws Exception {
        // One test, because the start of the processes takes longest.
        backendThatTheCoordinatorCannotReachIsServedByTheOtherLoadBalancer();
        loadBalancersThatCannotHearEachOtherStayOneCluster();
        backendThatWasCutOffComesBack();
    }

    private void backendThatTheCoordinatorCannotReachIsServedByTheOtherLoadBalancer() throws Exception {
        fabric.dropFrom("lb1", 11);
        fabric.dropFrom("web", 1);

        startBackend();

        Waiting.until("lb2 serves", () -> answer("lb2").equals("a"));
        Waiting.until("lb1 names the link", () -> links("lb1").size() == 1);
        assertThat(links("lb1").get(0))
                .contains("load balancer lb1 at 10.77.0.1:9999", "backend web at 10.77.0.11:", "firewalls");
        assertThat(links("lb2")).isEmpty();
        Waiting.until(
                "lb1 is not ready",
                () -> fabric.output("lb1", "curl", "-s", "-m", "10", "http://127.0.0.1:9494/readyz")
                        .contains("no backend can be reached directly from this load balancer"));

        assertHealsSoon("lb1", "web");
        Waiting.until("lb1 serves", () -> answer("lb1").equals("a"));
    }

    private void loadBalancersThatCannotHearEachOtherStayOneCluster() throws Exception {
        // One direction is enough to stop TCP.
        fabric.dropFrom("lb1", 2);

        Waiting.until(
                "both name the link",
                () -> links("lb1").size() == 1 && links("lb2").size() == 1);
        assertThat(links("lb2").get(0)).contains("load balancer lb1 at", "load balancer lb2 at");
        Awaitility.await()
                .pollInterval(Duration.ofMillis(500))
                .during(STEADY)
                .atMost(PATIENCE)
                .until(() ->
                        together() && answer("lb1").equals("a") && answer("lb2").equals("a"));
        assertHealsSoon("lb1");
    }

    private void backendThatWasCutOffComesBack() throws Exception {
        fabric.dropFrom("web", 1);
        fabric.dropFrom("web", 2);
        Waiting.until("both miss the backend", () -> present("lb1") == 2 && present("lb2") == 2);
        assertHealsSoon("web");
    }

    private void assertHealsSoon(String... hosts) throws Exception {
        CpuWait ofBalancers = CpuWait.fromNowOn(first, second);
        for (String host : hosts) {
            fabric.dropNothing(host);
        }
        Duration healed = Waiting.timed(
                "all are connected",
                () -> together() && links("lb1").isEmpty() && links("lb2").isEmpty());
        Figures.tell("healed link to direct connections of all members", healed);
        assertThat(ofBalancers.subtractedFrom(healed)).isLessThan(HEALED);
    }

    private Scrimp loadBalancer(String host, int number) throws IOException {
        return member(host, number, "lb")
                .environment("SCRIMP_CLUSTER_SECRET", secret.reveal())
                .start();
    }

    private void startBackend() throws IOException {
        JoinToken token = JoinToken.create(
                secret, Role.BACKEND, Claims.UNLIMITED, Instant.now().plus(NEVER));
        member("web", 11, "backend", "--app", "shop=8081,shop.test@8080")
                .environment("SCRIMP_JOIN_TOKEN", token.reveal())
                .start();
    }

    private Rig.Launch member(String host, int number, String... command) {
        List<String> arguments = new ArrayList<>(List.of(command));
        arguments.addAll(List.of("--join", fabric.address(1), "--join", fabric.address(2)));
        return rig.scrimp(arguments.toArray(String[]::new))
                .environment("HOSTNAME", host)
                .environment("SCRIMP_BIND_ADDRESS", fabric.address(number))
                .under(fabric.on(host));
    }

    private boolean together() throws Exception {
        for (String balancer : BALANCERS) {
            if (present(balancer) != 3) {
                return false;
            }
        }
        return true;
    }

    private int present(String balancer) throws Exception {
        int present = 0;
        for (JsonNode member : status(balancer).path("members")) {
            present +=
                    List.of("away", "suspected").contains(member.path("state").asText()) ? 0 : 1;
        }
        return present;
    }

    private List<String> links(String balancer) throws Exception {
        List<String> links = new ArrayList<>();
        for (JsonNode problem : status(balancer).path("problems")) {
            if (problem.path("object").asText().equals("link")) {
                links.add(problem.path("message").asText() + " "
                        + problem.path("hint").asText());
            }
        }
        return links;
    }

    private String answer(String balancer) throws Exception {
        return fabric.output(balancer, "curl", "-s", "-m", "10", "-H", "Host: shop.test", "http://127.0.0.1:8080/");
    }

    private JsonNode status(String balancer) throws Exception {
        return JSON.readTree(fabric.api(balancer, "/api/v1/status"));
    }
}
