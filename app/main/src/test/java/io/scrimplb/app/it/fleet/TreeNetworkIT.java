package io.scrimplb.app.it.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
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
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Trees of load balancers on hosts of their own. Each level has its own secret. Children join with tokens, or with that secret. */
@Tag(Part.NETWORK)
class TreeNetworkIT {

    private static final int ROUND = 400;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;
    private int commands;

    /** The load balancers of one level. */
    private record Cluster(ClusterSecret secret, List<Integer> hosts) {

        Cluster(Integer... hosts) {
            this(ClusterSecret.generate(), List.of(hosts));
        }
    }

    @BeforeEach
    void lay() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        for (int host = 1; host <= 4; host++) {
            fabric.host("h" + host, host);
        }
    }

    @Test
    void aServiceAtTheLeafAnswersAtTheRootAlsoAfterAMiddleDiesAndALoopIsRefused() throws Exception {
        Cluster roots = new Cluster(1);
        Cluster middles = new Cluster(2, 3);
        Cluster leaves = new Cluster(4);
        // The mistake: the root has the leaf as its parent.
        Scrimp root = balancer(1, roots, leaves, config -> {});
        Scrimp middle = balancer(2, middles, roots, config -> {});
        balancer(3, middles, roots, config -> {});
        Scrimp leaf = balancer(4, leaves, middles, config -> {});
        Path applications = Files.createDirectory(directory.resolve("apps"));
        ObjectNode config = member(leaves).put("port", 10_050);
        config.putObject("backend-config").put("application-config-dir", applications.toString());
        start("backend", 4, config);
        rig.applications(fabric, "h4", "shop=8081");
        Scrimp visitors = rig.main(TreeVisitors.class, fabric, "h1", "shop.test");
        Site.replace(applications.resolve("first.scrimp.json"), application("first"));
        Waiting.until("the tree stands", () -> endpoints(1, "first") == 2);

        String command = tell(visitors, "await");
        long start = System.nanoTime();
        Site.replace(applications.resolve("shop.scrimp.json"), application("shop"));
        answers(visitors, command);
        Duration announced = Figures.since(start);
        Figures.tell("a service's file at the leaf to its first answer at the root", announced);
        assertThat(announced).isLessThan(Waiting.BEFORE_A_REPETITION);

        assertThat(leaf.awaitLog("would travel between load balancers in a loop"))
                .contains("Remove the 'parents' setting from one of these load balancers");
        root.awaitLog("would travel between load balancers in a loop");
        Waiting.until("the leaf has only its own endpoint", () -> endpoints(4, "shop") == 1);

        aStrangerIsRefusedAndNamed(middle);

        Waiting.until("both middles serve", () -> endpoints(1, "shop") == 2);
        assertThat(answers(visitors, tell(visitors, "40"))).containsEntry("shop", 40);
        command = tell(visitors, "" + ROUND);
        middle.kill();
        Map<String, Integer> answers = answers(visitors, command);
        Figures.tell("requests while a middle is killed", answers.toString());
        assertThat(failed(answers, "GET")).as("%s", answers).isZero();
        assertThat(failed(answers, "POST"))
                .as("at most those in flight: %s", answers)
                .isLessThanOrEqualTo(TreeVisitors.CLIENTS / 2);
    }

    private static int failed(Map<String, Integer> answers, String method) {
        return answers.entrySet().stream()
                .filter(answer -> answer.getKey().startsWith("failed-" + method))
                .mapToInt(Map.Entry::getValue)
                .sum();
    }

    /** The leaf is a member of the middle's cluster, but not its parent. */
    private void aStrangerIsRefusedAndNamed(Scrimp middle) throws Exception {
        String port = middle.awaitLog("listening on *:2").replaceAll(".*\\*:(\\d+).*", "$1");
        String request = "curl -s -m 30 -H 'Host: first.test' http://" + fabric.address(2) + ":" + port + "/; true";
        assertThat(fabric.output("h4", "sh", "-c", request)).isEmpty();
        assertThat(middle.awaitLog("refused a connection from " + fabric.address(4) + " on"))
                .contains("parents.source-addresses");
    }

    @Test
    void eachRegionServesItsOwnClientsUntilItsEndpointsDie() throws Exception {
        fabric.farSwitch(rig, 20, "h3", "h4");
        Cluster tops = new Cluster(1, 3);
        Scrimp westApplication = rig.applications(fabric, "h2", "west=8081");
        rig.applications(fabric, "h4", "east=8081");
        for (int top : tops.hosts()) {
            balancer(top, tops, null, settings -> {});
            balancer(top + 1, new Cluster(top + 1), tops, settings -> {
                // Members with tokens wait for some seconds after a start.
                withSecret(settings, tops);
                ObjectNode shop = settings.putArray("static-backends")
                        .addObject()
                        .put("name", "shop")
                        .put("balance", "latency");
                shop.putArray("domains").add("shop.test");
                shop.putArray("address").add("127.0.0.1:8081");
            });
        }
        Scrimp west = rig.main(TreeVisitors.class, fabric, "h1", "shop.test");
        Scrimp east = rig.main(TreeVisitors.class, fabric, "h3", "shop.test");
        Waiting.until("both tops know both regions", () -> endpoints(1, "shop") == 2 && endpoints(3, "shop") == 2);

        staysNear(west, "west");
        staysNear(east, "east");

        westApplication.kill();
        westApplication.awaitExit();
        Map<String, Integer> answers = answers(west, tell(west, "100"));
        Figures.tell("requests in the west after its endpoint died", answers.toString());
        assertThat(answers).containsEntry("east", 100);
        assertThat(answers.get("p50-ms")).as("the way to the east").isGreaterThanOrEqualTo(40);

        fabric.readdress("h4", 4, 14);
        Figures.tell("an answer after the child has got a new address", Waiting.until("served", this::servedInTheEast));
    }

    /**
     * A JVM that has just started, or a busy machine, can be slower than the way to the other region. Then that one is right. So the
     * share is a figure, and only has to be clearly more than the half that chance gives.
     */
    private void staysNear(Scrimp visitors, String region) {
        Waiting.until("clients in the " + region + " stay there", () -> {
            Map<String, Integer> answers = answers(visitors, tell(visitors, "" + ROUND));
            Figures.tell("requests in the " + region + ", 40 ms from the other region", answers.toString());
            return answers.getOrDefault(region, 0) >= ROUND * 0.7;
        });
    }

    private Scrimp balancer(int host, Cluster own, @Nullable Cluster parents, Consumer<ObjectNode> change)
            throws IOException {
        ObjectNode config = member(own);
        ObjectNode settings = config.putObject("load-balancer-config");
        if (parents != null) {
            Claims claims = new Claims(List.of("shop.test", "first.test"), List.of(PortRange.of(80)));
            settings.set(
                    "parents",
                    seeds(parents)
                            .put(
                                    "join-token",
                                    JoinToken.create(
                                                    parents.secret(),
                                                    Role.BACKEND,
                                                    claims,
                                                    Instant.now().plusSeconds(3_600))
                                            .reveal()));
        }
        change.accept(settings);
        Scrimp process = start("lb", host, config);
        process.awaitLog("load balancer ready");
        return process;
    }

    private static void withSecret(ObjectNode settings, Cluster parents) {
        settings.withObjectProperty("parents")
                .put("cluster-secret", parents.secret().reveal())
                .remove("join-token");
    }

    private ObjectNode member(Cluster cluster) {
        return seeds(cluster).put("cluster-secret", cluster.secret().reveal());
    }

    /** The seeds are IPv4 addresses, and the members call themselves by their IPv6 addresses. */
    private ObjectNode seeds(Cluster cluster) {
        ObjectNode config = Site.object().put("provider", "manual");
        cluster.hosts().stream()
                .map(fabric::address)
                .forEach(config.putObject("provider-config").putArray("addresses")::add);
        return config;
    }

    private Scrimp start(String role, int host, ObjectNode config) throws IOException {
        Path file = new Site(rig, directory).write(role + host + ".json", config);
        return rig.scrimp(role, "-c", file.toString())
                .environment("HOSTNAME", "h" + host)
                .under(fabric.on("h" + host))
                .start();
    }

    private static String application(String name) {
        return "{\"name\": \"%s\", \"application-port\": 8081, \"domains\": [\"%1$s.test\"], \"balance\": \"round-robin\"}"
                .formatted(name);
    }

    private boolean servedInTheEast() throws Exception {
        return fabric.output("h3", "curl", "-s", "-m", "2", "-H", "Host: shop.test", "http://127.0.0.1/")
                .equals("east");
    }

    private int endpoints(int host, String application) throws Exception {
        String status = fabric.api("h" + host, "/api/v1/status");
        return Admin.endpoints(new ObjectMapper().readTree(status), application, true)
                .size();
    }

    /** Returns the name of the command when it has begun. */
    private String tell(Scrimp visitors, String what) throws IOException {
        String name = "c" + ++commands;
        visitors.say(name + " " + what);
        visitors.awaitStdout((name + " begun")::equals, "that it has begun");
        return name;
    }

    private static Map<String, Integer> answers(Scrimp visitors, String command) {
        return Stream.of(visitors.awaitStdout(line -> line.startsWith(command + " done"), "the answers")
                        .split(" "))
                .skip(2)
                .map(pair -> pair.split("=", 2))
                .collect(Collectors.toMap(
                        pair -> pair[0], pair -> Integer.parseInt(pair[1]), Integer::sum, TreeMap::new));
    }
}
