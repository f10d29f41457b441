package io.scrimplb.app.it.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Dig;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.PostgresServer;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * All parts together, each on a host of its own: two name servers behind a virtual IP, three load balancers with orchestrators, PostgreSQL,
 * Prometheus and a client. The backends share a host.
 */
@Tag(Part.PROGRAMS)
class AutomaticFleetIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String ZONE = "lb.example.com";
    private static final String VIRTUAL = Fabric.PRIVATE + "100";
    private static final String TOKEN = "admin-token-of-the-whole-fleet-test";
    private static final int BACKENDS = TestSize.of(2, 5);
    private static final List<String> FIRST = List.of("lb1", "lb2", "lb3");
    private static final List<String> SPARE = List.of("new1", "new2", "new3", "new4");
    private static final List<String> HOSTS = Stream.of(FIRST, SPARE, List.of("dns1", "dns2", "data", "apps", "client"))
            .flatMap(List::stream)
            .toList();

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final Map<String, Scrimp> running = new HashMap<>();
    private final AtomicInteger reports = new AtomicInteger();
    private Fabric fabric;
    private PostgresServer database;
    private Dig dig;
    private Scrimp client;

    @Test
    void growsAndShrinksWithTheLoadAndSurvivesTheDeathOfEachPart() throws Exception {
        build();
        scale();

        String master = awaitMaster();
        // Its own term, because on a busy machine another one may have the lease by now.
        long term = status(master).path("fencing-term").asLong();
        long start = kill(master);
        String next = awaitMaster();
        Figures.tell("another master after the master is killed", Figures.since(start));
        Waiting.until(
                "it has a later term",
                () -> status(awaitMaster()).path("fencing-term").asLong() > term);
        Figures.tell("the new master has the lease", Figures.since(start));
        awaitOutOfDns(master, start);
        Waiting.until("a replacement is in DNS", () -> handedOut().size() >= 3);
        Figures.tell("a replacement is in DNS", Figures.since(start));
        assertLittleHarm("the master");

        String worker =
                orchestrators().filter(host -> !host.equals(next)).findFirst().orElseThrow();
        start = kill(worker);
        Waiting.until(
                "one has all shares",
                () -> status(next).path("workers").toString().equals("[\"" + next + "\"]"));
        Figures.tell("the share of a killed worker is taken over", Figures.since(start));
        awaitOutOfDns(worker, start);
        Waiting.until("a replacement is in DNS", () -> handedOut().size() >= 3);
        assertLittleHarm("a worker");

        String primary = fabric.has("dns1", VIRTUAL) ? "dns1" : "dns2";
        start = kill(primary);
        Waiting.until("the other name server answers", () -> !handedOut().isEmpty());
        Figures.tell("DNS answers again after its primary is killed", Figures.since(start));
        assertNoHarm("the DNS primary is killed");

        database.stop();
        start = System.nanoTime();
        Waiting.until(
                "the master holds still",
                () -> status(next).path("obstacle").asText().contains("database cannot be used"));
        Figures.tell("the master tells that the database is away", Figures.since(start));
        assertNoHarm("the database is killed");

        awaitOutOfDns(next, kill(next));
        assertLittleHarm("a load balancer");
    }

    private void scale() throws Exception {
        client.say("60");
        long start = System.nanoTime();
        try {
            Waiting.until("a fourth load balancer is in DNS", () -> handedOut().contains(address("new1")));
        } catch (ConditionTimeoutException e) {
            // A starved machine keeps the client below the rule's rate, or lets the scrapes time out. No log shows
            // that.
            tellWhatIsSeen(e);
            throw e;
        }
        Figures.tell("load rises: a new load balancer is in DNS", Figures.since(start));
        List<String> seen = new ArrayList<>();
        Waiting.until("it takes traffic", () -> {
            seen.add(report());
            return seen.get(seen.size() - 1).contains("from " + address("new1"));
        });
        Figures.tell("the client, while the load rises", seen.get(0));
        assertThat(seen).noneMatch(line -> line.contains("failed"));

        client.say("5");
        start = System.nanoTime();
        Waiting.until("it leaves DNS", () -> !handedOut().contains(address("new1")));
        Figures.tell("load falls: it is out of DNS", Figures.since(start));
        Waiting.until(
                "it is removed",
                () -> log("scrimp-lb-\\w+ is removed") && processesOn("new1").isEmpty());
        Figures.tell("load falls: it is removed", Figures.since(start));
        assertNoHarm("it is drained and removed");
        Waiting.until(
                "it no longer counts for a majority",
                () -> get(awaitMaster(), "config")
                        .at("/load-balancers/away")
                        .toString()
                        .equals("[]"));
        assertThat(log("above 12")).isTrue();
    }

    private void tellWhatIsSeen(Exception failure) {
        try {
            Figures.tell("the client, when no load balancer is added", report());
            Figures.tell(
                    "the master, when no load balancer is added",
                    status(awaitMaster()).toString());
        } catch (Exception | AssertionError e) {
            failure.addSuppressed(e);
        }
    }

    private void build() throws Exception {
        Rig.find("arping", "iputils-arping");
        Rig.find("curl", "curl");
        Path prometheus = Rig.find("prometheus", "prometheus");
        fabric = rig.closing(Fabric.createOrSkip());
        for (String host : HOSTS) {
            fabric.host(host, HOSTS.indexOf(host) + 1);
        }
        // They outlive the master that started them.
        AutoCloseable bought = () -> {
            for (String host : SPARE) {
                processesOn(host).forEach(ProcessHandle::destroyForcibly);
                Waiting.until(host + " is empty", () -> processesOn(host).isEmpty());
            }
        };
        rig.closing(bought);
        dig = new Dig(fabric.on("client"), VIRTUAL, 53);
        database = PostgresServer.create(rig, fabric.on("data"));
        Scrimp migration = rig.scrimp(
                        "config", "store", "migrate", "--owner", "scrimp_owner", "-c", config("plain", ""))
                .environment("PGPASSWORD", PostgresServer.PASSWORD)
                .under(fabric.on("data"))
                .run();
        assertThat(migration.awaitExit()).isZero();
        // However slowly the three start, none is replaced: the test has the lease until all are there.
        database.psql(
                "scrimp_owner",
                "INSERT INTO scrimp.orchestrator VALUES ('fleet', 1, 'test', now() + interval '1 hour')");
        startBalancers();
        List<Integer> ports = IntStream.range(7001, 7001 + BACKENDS).boxed().toList();
        rig.applications(
                fabric, "apps", ports.stream().map(port -> "shop=" + port).toArray(String[]::new));
        for (int port : ports) {
            String app = "shop=" + port + ",shop.test";
            rig.scrimp(
                            "backend",
                            "--join",
                            address("lb1"),
                            "--join",
                            address("dns1"),
                            "--join",
                            address("dns2"),
                            "--app",
                            app,
                            "--admin-address",
                            "off")
                    .environment("SCRIMP_CLUSTER_NAME", "fleet")
                    .under(fabric.on("apps"))
                    .start();
        }
        startPrometheus(prometheus);
        // All members start at once, as after a power cut. So several may found a cluster, and have to merge.
        running.values().forEach(balancer -> balancer.awaitLog("load balancer ready"));
        for (String host : FIRST) {
            Waiting.until(
                    host + " has all endpoints",
                    () -> Admin.endpoints(get(host, "status"), "shop", false).size() == BACKENDS);
        }
        Waiting.until("three are in DNS", () -> handedOut().size() == 3);
        Waiting.until(
                "all three work", () -> status(awaitMaster()).path("workers").size() == 3);
        client = rig.main(ResolvingClient.class, fabric, "client", VIRTUAL, ZONE);
        Waiting.until("the client gets answers", () -> report().contains("from"));
        Waiting.until(
                "it respects the lease",
                () -> status(awaitMaster()).path("obstacle").asText().contains("holds the database lease"));
        database.psql("scrimp_owner", "UPDATE scrimp.orchestrator SET expires = now()");
    }

    private void startBalancers() throws Exception {
        String names = config("dns", """
                , "dns": {"zone": "%s", "address": "0.0.0.0:53", "ttl": "1s", "hand-out": false},
                "virtual-ip": {"address": "%s/24", "interface": "eth0"}""".formatted(ZONE, VIRTUAL));
        StringBuilder script = new StringBuilder();
        for (String host : SPARE) {
            List<String> command = rig.scrimp("lb", "-c", config("plain", ""))
                    .under(fabric.on(host))
                    .command();
            script.append("mkdir '%s' 2>/dev/null && exec '%s' $JOIN\n"
                    .formatted(directory.resolve(host + ".taken"), String.join("' '", command)));
        }
        // The rules over metrics never add. But nothing is removed unless the heartbeats bring their figures from every
        // load balancer. The client's rate keeps the new machine while a busy host slows the client or the scrapes.
        String orchestrating =
                config("lb", """
                , "orchestrator": {"min": 3, "max": 4, "prometheus": "http://%s:9090",
                  "rules": [{"query": "sum(rate(scrimp_requests_total[4s]))", "above": 12, "below": 9},
                    {"query": "client_rate", "above": 999, "below": 9},
                    {"metric": "cpu", "above": 999, "below": 101}, {"metric": "memory", "above": 999, "below": 101},
                    {"metric": "bandwidth", "above": 999, "below": 99}, {"metric": "connections", "above": 999, "below": 99}],
                  "sustain": "3s", "cool-down": "1s", "drain-time": "2s",
                  "actuator": {"type": "process", "start": "exec sh %s"}}""".formatted(address("data"), Files.writeString(directory.resolve("buy"), script)));
        for (String host : List.of("dns1", "dns2", "lb1", "lb2", "lb3")) {
            Scrimp started = rig.scrimp("lb", "-c", FIRST.contains(host) ? orchestrating : names)
                    .environment("HOSTNAME", host)
                    .under(fabric.on(host))
                    .start();
            running.put(host, started);
        }
    }

    private String config(String name, String more) throws IOException {
        String text = """
                {"cluster-name": "fleet", "open-cluster": true, "admin-address": "0.0.0.0:9494", "admin-token": "%s",
                 "provider": "manual", "provider-config": {"addresses": ["%s", "%s", "%s"]},
                 "load-balancer-config": {"store": {"type": "postgresql", "password": "%s",
                   "url": "jdbc:postgresql://%s:%d/scrimp?sslmode=disable", "timeout": "30s"} %s}}
                """.formatted(
                        TOKEN,
                        address("dns1"),
                        address("dns2"),
                        address("lb1"),
                        PostgresServer.PASSWORD,
                        address("data"),
                        database.port(),
                        more);
        return Files.writeString(directory.resolve(name + ".json"), text).toString();
    }

    private void startPrometheus(Path program) throws IOException {
        Files.writeString(directory.resolve("prometheus.yml"), """
                global: {scrape_interval: 1s}
                scrape_configs:
                  - job_name: scrimp
                    authorization: {credentials: %s}
                    static_configs: [{targets: %s}]
                """.formatted(
                        TOKEN,
                        Stream.of(FIRST, SPARE, List.of("client"))
                                .flatMap(List::stream)
                                .map(host -> "'" + address(host) + ":9494'")
                                .toList()));
        List<String> arguments = new ArrayList<>(fabric.on("data").subList(1, 4));
        arguments.addAll(List.of(program.toString(), "--config.file=prometheus.yml", "--storage.tsdb.path=series"));
        rig.installed("ip", "iproute2", directory, Map.of(), arguments.toArray(String[]::new));
    }

    private long kill(String host) {
        Scrimp process = running.remove(host);
        long start = System.nanoTime();
        process.kill();
        return start;
    }

    private void awaitOutOfDns(String host, long start) {
        Waiting.until(host + " is out of DNS", () -> !handedOut().contains(address(host)));
        Figures.tell("a killed load balancer is out of DNS", Figures.since(start));
    }

    private void assertNoHarm(String when) throws Exception {
        assertThat(awaitAnswers(when)).doesNotContain("failed");
    }

    /** The client has one request under way, and may make one more connection while the process dies. */
    private void assertLittleHarm(String killed) throws Exception {
        assertThat(awaitAnswers(killed + " is killed")).doesNotContainPattern("failed=([3-9]|[0-9]{2})");
    }

    /** What the client has seen since the last call, up to a request that began after this call. */
    private String awaitAnswers(String when) throws Exception {
        long before = Long.parseLong(ask("answers"));
        Waiting.until("the client gets answers", () -> Long.parseLong(ask("answers")) >= before + 3);
        String seen = report();
        Figures.tell("the client, when " + when, seen);
        return seen;
    }

    private String report() throws IOException {
        return ask("report");
    }

    private String ask(String what) throws IOException {
        String word = what + "-" + reports.incrementAndGet();
        client.say(word);
        return client.awaitStdout(line -> line.startsWith(word + " "), word).substring(word.length() + 1);
    }

    private Stream<String> orchestrators() {
        return FIRST.stream().filter(running::containsKey);
    }

    private String awaitMaster() {
        AtomicReference<String> master = new AtomicReference<>();
        Waiting.until("there is a master", () -> {
            master.set(status(orchestrators().findFirst().orElseThrow())
                    .path("master")
                    .asText());
            return running.containsKey(master.get());
        });
        return master.get();
    }

    private boolean log(String pattern) {
        return orchestrators()
                .flatMap(host -> running.get(host).stderr().stream())
                .anyMatch(Pattern.compile(pattern).asPredicate());
    }

    private Set<String> handedOut() throws IOException {
        return dig.addresses(ZONE, "A");
    }

    private JsonNode status(String host) throws Exception {
        return get(host, "orchestrator");
    }

    private JsonNode get(String host, String path) throws Exception {
        String url = "http://" + address(host) + ":9494/api/v1/" + path;
        List<String> curl = new ArrayList<>(fabric.on("client"));
        curl.addAll(List.of("curl", "-s", "--noproxy", "*", "-m", "10", "-H", "Authorization: Bearer " + TOKEN, url));
        Process process = new ProcessBuilder(curl).start();
        return JSON.readTree(process.getInputStream().readAllBytes());
    }

    private List<ProcessHandle> processesOn(String host) throws Exception {
        return fabric.output("client", "ip", "netns", "pids", fabric.on(host).get(3))
                .lines()
                .flatMap(id -> ProcessHandle.of(Long.parseLong(id)).stream())
                .toList();
    }

    private String address(String host) {
        return fabric.address(HOSTS.indexOf(host) + 1);
    }
}
