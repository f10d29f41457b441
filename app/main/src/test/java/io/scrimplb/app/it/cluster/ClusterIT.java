package io.scrimplb.app.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.CpuWait;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Two load balancers and four backends on four hosts, each a network namespace, and a real cut between them. */
@Tag(Part.NETWORK)
class ClusterIT {
    private static final Duration AGREED = Duration.ofSeconds(10);

    /** On a busy machine a backend is suspected at times, and gets no requests until it is heard again. */
    private static final Duration LEFT_OUT = Duration.ofSeconds(15);

    private static final int LISTEN = 8080;
    private static final ObjectMapper JSON = new ObjectMapper();

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;

    @BeforeEach
    void lay() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        fabric.host("lb1", 1);
        fabric.host("lb2", 2);
        fabric.host("host1", 11);
        fabric.host("host2", 12);
        fabric.applicationWire("apps", "lb1", List.of(11, 12));
        rig.applications(fabric, "host1", "a=8081", "b=8082");
        rig.applications(fabric, "host2", "c=8083", "d=8084");
        rig.applications(fabric, "apps", "a=8081", "b=8082", "c=8083", "d=8084");
    }

    @Test
    void aLoadBalancerThatLosesItsNetworkKeepsItsTableAndAgreesAgainAfterwards() throws Exception {
        Set<String> all = Set.of("a", "b", "c", "d");
        Scrimp first = member("lb", "lb1", 1);
        Scrimp second = member("lb", "lb2", 2);
        first.awaitLog("load balancer ready");
        second.awaitLog("load balancer ready");
        List<Scrimp> backends = new ArrayList<>();
        long start = System.nanoTime();
        backends.add(member("backend", "host1", 11, "--app", "shop=8081,shop.test@" + LISTEN));
        backends.add(member("backend", "host1", 11, "--app", "shop=8082,shop.test@" + LISTEN));
        backends.add(member("backend", "host2", 12, "--app", "shop=8083,shop.test@" + LISTEN));
        backends.add(member("backend", "host2", 12, "--app", "shop=8084,shop.test@" + LISTEN));
        Waiting.until("both see all", () -> agreed(6, 4));
        Figures.tell("start of four backends to routed by both load balancers", Figures.since(start));
        assertServes("lb1", all);
        assertServes("lb2", all);

        fabric.unplug("lb1");
        long cut = System.nanoTime();
        Waiting.until("the others take lb1 as gone", () -> members("lb2").size() == 5);
        Waiting.until("lb1 sees nobody", () -> away("lb1") == 4);
        Figures.tell("cut to noticed by both sides", Figures.since(cut));
        // The one that is cut off has its last known table.
        assertServes("lb1", all);
        assertServes("lb2", all);

        // What happens meanwhile on the other side is news to be told after the healing.
        backends.get(3).term();
        assertThat(backends.get(3).awaitExit()).isZero();
        Waiting.until("lb2 routes to three", () -> endpoints("lb2").size() == 3);
        assertServes("lb2", Set.of("a", "b", "c"));
        assertServes("lb1", all);

        CpuWait ofBalancers = CpuWait.fromNowOn(first, second);
        fabric.plug("lb1");
        Duration healed = Waiting.timed("both agree again", () -> agreed(5, 3));
        Figures.tell("healed partition to agreement of both load balancers", healed);
        assertThat(ofBalancers.subtractedFrom(healed)).isLessThanOrEqualTo(AGREED);
        // The waits of several threads overlap, so on a busy machine their sum would excuse any time.
        assertThat(healed).isLessThan(Waiting.BEFORE_A_REPETITION);
        assertServes("lb1", Set.of("a", "b", "c"));
        assertServes("lb2", Set.of("a", "b", "c"));
    }

    /** All members but one, the load balancer itself, are in sight again, and the tables are the same. */
    private boolean agreed(int members, int endpoints) throws Exception {
        return away("lb1") == 0
                && members("lb1").size() == members
                && members("lb1").equals(members("lb2"))
                && endpoints("lb1").size() == endpoints
                && endpoints("lb1").equals(endpoints("lb2"));
    }

    private Scrimp member(String role, String host, int number, String... flags) throws IOException {
        ObjectNode config = Site.object();
        config.put("bind-address", fabric.address(number));
        config.put("open-cluster", true).put("provider", "file");
        config.putObject("provider-config")
                .put("path", directory.resolve("seeds.json").toString());
        if (role.equals("backend")) {
            config.put("admin-address", "off");
        } else {
            // Some requests are then enough to see every application.
            config.putObject("load-balancer-config").put("balance", "round-robin");
        }
        Path file = directory.resolve(host + "-" + role + ".json");
        JSON.writeValue(file.toFile(), config);
        List<String> arguments = new ArrayList<>(List.of(role, "-c", file.toString()));
        arguments.addAll(List.of(flags));
        return rig.scrimp(arguments.toArray(String[]::new))
                .under(fabric.on(host))
                .start();
    }

    /** These applications answer through a load balancer, no other one does, and no request fails. */
    private void assertServes(String balancer, Set<String> applications) throws Exception {
        Set<String> answers = new TreeSet<>();
        for (int i = 0; i < 8; i++) {
            answers.add(answer(balancer));
        }
        long start = System.nanoTime();
        while (applications.containsAll(answers)
                && !answers.equals(applications)
                && Figures.since(start).compareTo(LEFT_OUT) < 0) {
            answers.add(answer(balancer));
        }
        assertThat(answers).as("the answers of %s", balancer).isEqualTo(applications);
    }

    private String answer(String balancer) throws Exception {
        return fabric.output(
                balancer, "curl", "-s", "-m", "10", "-H", "Host: shop.test", "http://127.0.0.1:" + LISTEN + "/");
    }

    private JsonNode status(String balancer) throws Exception {
        return JSON.readTree(fabric.api(balancer, "/api/v1/status"));
    }

    private Set<String> members(String balancer) throws Exception {
        Set<String> members = new HashSet<>();
        status(balancer)
                .path("members")
                .forEach(member -> members.add(member.path("id").asText()));
        return members;
    }

    private Set<String> endpoints(String balancer) throws Exception {
        return new HashSet<>(Admin.endpoints(status(balancer), "shop", true));
    }

    private long away(String balancer) throws Exception {
        long away = 0;
        for (JsonNode member : status(balancer).path("members")) {
            away += member.path("state").asText().equals("away") ? 1 : 0;
        }
        return away;
    }
}
