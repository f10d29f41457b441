package io.scrimplb.app.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The second load balancer as its page describes it: the same command on two hosts, with no file anywhere. */
@Tag(Part.NETWORK)
class SecondBalancerIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    /** Each asked for anew, by both applications. */
    private static final int REQUESTS = 20;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path empty;

    private Fabric fabric;

    @Test
    void ofTwoLoadBalancersOneServesWhileTheOtherIsGone() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        fabric.host("one", 1);
        fabric.host("two", 2);
        fabric.host("blog", 11);
        rig.applications(fabric, "blog", "hello=8081", "rows=8082");
        Scrimp first = balancer("one");
        Scrimp second = balancer("two");
        first.awaitLog("load balancer ready");
        second.awaitLog("load balancer ready");
        backend("blog");
        Waiting.until("both serve both applications", () -> serves("one") && serves("two"));
        Waiting.until("they are one cluster", () -> balancersSeenBy("two").equals(addresses()));

        first.kill();
        for (int i = 0; i < REQUESTS; i++) {
            assertThat(serves("two"))
                    .as("request %s after the other was killed", i)
                    .isTrue();
        }

        balancer("one").awaitLog("load balancer ready");
        Waiting.until("the first serves again", () -> serves("one"));
        Waiting.until("they are one cluster again", () -> balancersSeenBy("one").equals(addresses()));
    }

    @Test
    void aNewLoadBalancerThatCannotReachTheOtherIsNotReadyUntilItHasFoundIt() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        fabric.host("one", 1);
        fabric.host("two", 2);
        rig.applications(fabric, "one", "hello=8081", "rows=8082");
        fabric.isolate("two");
        balancer("one");
        backend("one");
        Scrimp second = balancer("two");
        second.awaitLog("not ready for clients yet");
        second.awaitLog("load balancer ready");

        Waiting.until(
                "it names the seed", () -> readiness("two").contains("not found at the seed " + fabric.address(1)));
        Waiting.until(
                "its status lists that",
                () -> problems("two")
                        .contains(
                                "is not connected to any other load balancer, and no backend has announced an application"));
        assertThat(get(
                        "two",
                        "-w",
                        "%{http_code}",
                        "--unix-socket",
                        fabric.adminSocket("two"),
                        "-X",
                        "PUT",
                        "-d",
                        "{}",
                        "http://127.0.0.1:9494/api/v1/config/members/x"))
                .contains("provisional", "a load balancer at a seed")
                .endsWith("202");
        Waiting.until("the one with a backend is ready", () -> readiness("one").endsWith("200"));

        fabric.reconnect("two");
        Waiting.until("the new one is ready", () -> readiness("two").endsWith("200"));
        assertThat(balancersSeenBy("two")).isEqualTo(addresses());
        assertThat(problems("two")).doesNotContain("is not connected to any other load balancer");
        // A merge may leave the backend out at first.
        Waiting.until("it serves", () -> serves("two"));
    }

    @Test
    void aStaticApplicationMakesALoadBalancerReadyAloneOnlyIfItKnowsThatThereIsNoOther() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        fabric.host("one", 1);
        fabric.host("two", 2);
        rig.applications(fabric, "two", "hello=8081");
        Files.writeString(empty.resolve("scrimp.json"), """
                {"load-balancer-config": {"static-backends": [
                  {"name": "blog", "domains": ["blog.example.com"], "address": ["127.0.0.1:8081"]}]}}""");

        // A machine that refuses the connection would show that no load balancer runs there.
        fabric.isolate("two");
        Scrimp second = balancer("two");
        Waiting.until("it names the seed", () -> readiness("two").contains("not found at the seed"));
        assertThat(get("two", "-H", "Host: blog.example.com", "http://127.0.0.1/"))
                .isEqualTo("hello");

        fabric.reconnect("two");
        Scrimp first = balancer("one");
        Waiting.until("they are one cluster", () -> balancersSeenBy("two").equals(addresses()));
        Waiting.until("it is ready", () -> readiness("two").endsWith("200"));
        first.kill();
        second.term();
        second.awaitExit();

        fabric.isolate("two");
        balancer("two");
        Waiting.promptly("it is ready alone", () -> readiness("two").endsWith("200"));
    }

    /** The body, then the status. */
    private String readiness(String host) throws Exception {
        return get(host, "-w", "%{http_code}", "--unix-socket", fabric.adminSocket(host), "http://localhost/readyz");
    }

    private String problems(String host) throws Exception {
        return status(host).path("problems").toString();
    }

    private JsonNode status(String host) throws Exception {
        return JSON.readTree(fabric.api(host, "/api/v1/status"));
    }

    private void backend(String host) throws IOException {
        rig.scrimp(
                        "backend",
                        "--join",
                        fabric.address(1),
                        "--join",
                        fabric.address(2),
                        "--app",
                        "blog=8081,blog.example.com",
                        "--app",
                        "db=8082/tcp@8500")
                .under(fabric.on(host))
                .in(empty)
                .start();
    }

    private Scrimp balancer(String host) throws IOException {
        return rig.scrimp("lb", "--join", fabric.address(1), "--join", fabric.address(2))
                .environment("SCRIMP_OPEN_CLUSTER", "true")
                .environment("STATE_DIRECTORY", empty.resolve(host).toString())
                .under(fabric.on(host))
                .in(empty)
                .start();
    }

    private Set<String> addresses() {
        return Set.of(fabric.address(1) + ":9999", fabric.address(2) + ":9999");
    }

    private boolean serves(String host) throws Exception {
        return get(host, "-H", "Host: blog.example.com", "http://127.0.0.1/").equals("hello")
                && get(host, "http://127.0.0.1:8500/").equals("rows");
    }

    private Set<String> balancersSeenBy(String host) throws Exception {
        Set<String> balancers = new TreeSet<>();
        status(host).path("members").forEach(member -> {
            if (member.path("role").asText().equals("load-balancer")) {
                balancers.add(member.path("address").asText());
            }
        });
        return balancers;
    }

    private String get(String host, String... request) throws Exception {
        String[] command = new String[request.length + 4];
        System.arraycopy(new String[] {"curl", "-s", "-m", "10"}, 0, command, 0, 4);
        System.arraycopy(request, 0, command, 4, request.length);
        return fabric.output(host, command);
    }
}
