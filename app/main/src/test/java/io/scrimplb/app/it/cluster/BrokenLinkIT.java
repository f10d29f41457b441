package io.scrimplb.app.it.cluster;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.CpuWait;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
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
    private static final Duration HEALED = Duration.ofSeconds(30);

    /** Longer than it takes to remove a member. */
    private static final Duration STEADY = Duration.ofSeconds(8);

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
        Waiting.until("the second one has joined the first", this::startSecond);
        second.awaitLog("load balancer ready");
    }

    /** On a busy machine, it may give up its search and found a cluster. After the merge, either could coordinate. */
    private boolean startSecond() throws Exception {
        second = loadBalancer("lb2", 2);
        boolean joined = second.awaitLog("the cluster 'scrimp' as").contains("joined");
        if (!joined) {
            second.term();
            second.awaitExit();
        }
        return joined;
    }

    @Test
    void aBrokenLinkIsReportedAndTheLoadBalancersKeepServing() throws Exception {
        // One test, because the start of the processes takes longest.
        backendThatCannotReachTheCoordinatorSaysSo();
        backendThatOneLoadBalancerCannotReachIsServedByTheOther("lb2", "lb1");
        backendThatOneLoadBalancerCannotReachIsServedByTheOther("lb1", "lb2");
        loadBalancersThatCannotHearEachOtherBothServe();
        backendThatWasCutOffComesBack();
    }

    private void backendThatCannotReachTheCoordinatorSaysSo() throws Exception {
        fabric.dropFrom("lb1", 11);

        startBackend().awaitLog("which admits new members, cannot be reached at 10.77.0.1:9999");

        assertHealsSoon("lb1");
    }

    private void backendThatOneLoadBalancerCannotReachIsServedByTheOther(String cut, String other) throws Exception {
        fabric.dropFrom(cut, 11);

        Waiting.until(cut + " reports the backend", () -> problems(cut, "backend-") == 1);
        assertKeepServing(other);

        assertHealsSoon(cut);
    }

    private void loadBalancersThatCannotHearEachOtherBothServe() throws Exception {
        // One direction is enough to stop TCP.
        fabric.dropFrom("lb1", 2);

        Waiting.until(
                "each reports the other", () -> problems("lb1", "balancer-") == 1 && problems("lb2", "balancer-") == 1);
        assertKeepServing("lb1", "lb2");

        assertHealsSoon("lb1");
    }

    private void assertKeepServing(String... balancers) {
        Awaitility.await()
                .pollInterval(Duration.ofMillis(500))
                .during(STEADY)
                .atMost(PATIENCE)
                .failFast(() -> {
                    for (String balancer : balancers) {
                        assertThat(answer(balancer)).as(balancer).isEqualTo("a");
                        assertThat(fabric.output(balancer, "curl", "-si", "-m", "10", "http://127.0.0.1:9494/readyz"))
                                .as(balancer)
                                .startsWith("HTTP/1.1 200");
                    }
                })
                .until(() -> true);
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
                () -> together() && answer("lb1").equals("a") && answer("lb2").equals("a"));
        Figures.tell("healed link to direct connections of all members", healed);
        assertThat(ofBalancers.subtractedFrom(healed)).isLessThan(HEALED);
    }

    private Scrimp loadBalancer(String host, int number) throws IOException {
        return member(host, number, "lb")
                .environment("SCRIMP_CLUSTER_SECRET", secret.reveal())
                .start();
    }

    private Scrimp startBackend() throws IOException {
        JoinToken token = JoinToken.create(
                secret, Role.BACKEND, Claims.UNLIMITED, Instant.now().plus(NEVER));
        return member("web", 11, "backend", "--tunnel", "--app", "shop=8081,shop.test@8080")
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

    /** Returns the number of problems whose code has this prefix. */
    private long problems(String balancer, String prefix) throws Exception {
        return status(balancer).path("problems").findValuesAsText("code").stream()
                .filter(code -> code.startsWith(prefix))
                .count();
    }

    private String answer(String balancer) throws Exception {
        return fabric.output(balancer, "curl", "-s", "-m", "10", "-H", "Host: shop.test", "http://127.0.0.1:8080/");
    }

    private JsonNode status(String balancer) throws Exception {
        return JSON.readTree(fabric.api(balancer, "/api/v1/status"));
    }
}
