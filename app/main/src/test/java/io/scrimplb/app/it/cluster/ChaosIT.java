package io.scrimplb.app.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.SessionHost;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Patience;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Faults during steady traffic. Three hosts have a load balancer, and three an application with its backend, one of them
 * behind NAT. A fault may only fail requests that were on their way through the process or link that it hit. A table
 * shows for each fault how many failed, until when, and how long it took until everything was in use again.
 *
 * <p>Each POST has a number that the applications record. No POST may arrive twice, and every successful POST must have
 * arrived. A shared document is saved during each fault, and afterwards all load balancers must have all documents,
 * members and endpoints.
 *
 * <p>{@code -Dscrimp.chaos.rounds=N} repeats all faults in random order.
 */
@Timeout(3600)
@Tag(Part.NETWORK)
class ChaosIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int ROUNDS = Integer.getInteger("scrimp.chaos.rounds", 1);
    private static final long SEED = Long.getLong("scrimp.chaos.seed", System.nanoTime());
    private static final Map<String, Integer> HOSTS =
            Map.of("lb1", 1, "lb2", 2, "lb3", 3, "web1", 4, "web2", 5, "router", 6, "client", 9);
    private static final List<String> BALANCERS = List.of("lb1", "lb2", "lb3");
    private static final List<String> BACKENDS = List.of("web1", "web2", "home");

    private static final int RESTARTS = TestSize.of(2, 3);

    /** About eight seconds of traffic, which is longer than the cluster takes to remove a silent member. */
    private static final int REQUESTS_UNTIL_REMOVAL = TestSize.of(400, 1_200);

    private static final int ENDPOINTS = 6;
    private static final String SEEDS = "seeds.json";

    /** Each visitor has one request on its way. */
    private static final int VISITORS = 4;

    /**
     * Each load balancer has two sessions, which begin again at once. A process that is killed closes its connections one by
     * one, so it may still accept such a session and then reset it.
     */
    private static final int SESSIONS = 2;

    private static final Pattern FAILURES = Pattern.compile("FAILED-[^= ]*=([0-9]+)");
    private static final Pattern POST = Pattern.compile("([0-9]+)=(true|false)");
    private static final Pattern TROUBLE = Pattern.compile("trouble-ms=([0-9]+)");
    private static final Pattern SLOWEST = Pattern.compile("slowest-ms=([0-9]+)");
    private static final Pattern SLOWEST_POST = Pattern.compile("slowest-post-ms=([0-9]+)");

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final Map<String, Scrimp> members = new HashMap<>();
    private final Map<String, Scrimp> applications = new HashMap<>();
    private final List<String> table = new ArrayList<>();
    private final List<String> tooMany = new ArrayList<>();
    private final List<String> documents = new ArrayList<>();
    private final ClusterSecret secret = ClusterSecret.generate();
    private Fabric fabric;
    private Scrimp visitors;

    private interface Step {
        void make() throws Exception;
    }

    /** @param failures how many requests may fail */
    private record Fault(String name, int failures, Step hit, Step repair) {}

    @BeforeEach
    void start() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        for (Map.Entry<String, Integer> host : HOSTS.entrySet()) {
            fabric.host(host.getKey(), host.getValue());
        }
        Rig.find("nft", "nftables");
        fabric.behindNat("home", "router");
        Files.createDirectories(directory.resolve("store"));
        for (String host : BACKENDS) {
            startApplication(host);
        }
        for (String host : BALANCERS) {
            startBalancer(host);
        }
        for (String host : BACKENDS) {
            startBackend(host);
        }
        awaitAllInUse();
        visitors = rig.visitors(fabric, address("lb1"), address("lb2"), address("lb3"));
    }

    @Test
    void aFaultFailsOnlyRequestsOnTheirWayThroughWhatItHits() throws Exception {
        run(faultsInTheRequestPath());
    }

    @Test
    void noPostIsLostWhileTheProcessesThatCarryItSurviveOrDrain() throws Exception {
        run(faultsBesideTheRequestPath());

        assertThat(checkPosts("the whole run")).as("failed POSTs").isEmpty();
    }

    private void run(List<Fault> firstRound) throws Exception {
        long begun = System.nanoTime();
        Random random = new Random(SEED);
        List<Fault> faults = new ArrayList<>(firstRound);
        for (int round = 0; round < ROUNDS; round++) {
            for (Fault fault : faults) {
                make(fault);
            }
            Collections.shuffle(faults, random);
        }

        System.out.println(
                "| Fault | Failed requests | Last failure after | Slowest GET | Slowest POST | All in use after |"
                        + "\n|---|---|---|---|---|---|");
        table.forEach(System.out::println);
        Figures.tell("all faults", Figures.since(begun));
        assertThat(tooMany).as("scrimp.chaos.seed=%s", SEED).isEmpty();
    }

    private List<Fault> faultsInTheRequestPath() {
        return List.of(
                new Fault("kill -9 of a backend and its application", VISITORS, () -> kill("web1"), () -> {
                    startApplication("web1");
                    startBackend("web1");
                }),
                new Fault(
                        "the cable of a backend is unplugged",
                        VISITORS,
                        () -> {
                            fabric.unplug("web1");
                            awaitOutOfUse();
                        },
                        () -> fabric.plug("web1")),
                new Fault(
                        "an application that is killed and restarted " + RESTARTS + " times",
                        RESTARTS * VISITORS,
                        () -> {
                            for (int i = 0; i < RESTARTS; i++) {
                                Scrimp killed = applications.remove("web1");
                                killed.kill();
                                // It holds its ports until it has ended.
                                killed.awaitExit();
                                startApplication("web1");
                            }
                        },
                        () -> {}),
                // Every member has seen the first load balancer first, so it coordinates the cluster; then the second
                // one does.
                new Fault(
                        "kill -9 of the coordinator, which comes back with an empty disk",
                        VISITORS + SESSIONS,
                        () -> members.remove("lb1").kill(),
                        () -> startBalancer("lb1")),
                new Fault(
                        "kill -9 of the next coordinator",
                        VISITORS + SESSIONS,
                        () -> members.remove("lb2").kill(),
                        () -> startBalancer("lb2")),
                new Fault(
                        "a broken link between the coordinator and the backend behind NAT",
                        VISITORS,
                        () -> {
                            fabric.dropFrom("lb3", HOSTS.get("router"));
                            awaitRequests(REQUESTS_UNTIL_REMOVAL);
                        },
                        () -> fabric.dropNothing("lb3")),
                new Fault(
                        "kill -9 of the backend behind NAT",
                        VISITORS,
                        () -> members.remove("home").kill(),
                        () -> startBackend("home")),
                new Fault(
                        "SIGSTOP of a load balancer",
                        VISITORS,
                        () -> {
                            members.get("lb3").signal("STOP");
                            Waiting.until(
                                    "it is removed",
                                    () -> api("lb2", "/metrics").contains("scrimp_members{role=\"load-balancer\"} 2"));
                            members.get("lb3").signal("CONT");
                        },
                        () -> {}),
                // Each load balancer loses its connections to the applications on the other side.
                new Fault(
                        "a partition that cuts off a load balancer and a backend",
                        BALANCERS.size() * VISITORS,
                        () -> {
                            for (String other : List.of("lb1", "lb3", "web1", "router")) {
                                fabric.dropFrom("lb2", HOSTS.get(other));
                                fabric.dropFrom("web2", HOSTS.get(other));
                            }
                            awaitRequests(REQUESTS_UNTIL_REMOVAL);
                            saveDocument("lb2");
                        },
                        () -> {
                            fabric.dropNothing("lb2");
                            fabric.dropNothing("web2");
                        }),
                new Fault(
                        "SIGSTOP of a backend and its application",
                        VISITORS,
                        () -> {
                            signal("web1", "STOP");
                            awaitOutOfUse();
                        },
                        () -> signal("web1", "CONT")));
    }

    private List<Fault> faultsBesideTheRequestPath() {
        Path store = directory.resolve("store");
        Path away = directory.resolve("away");
        return List.of(
                new Fault(
                        "kill -9 of a backend without its application",
                        0,
                        () -> members.remove("web1").kill(),
                        () -> startBackend("web1").awaitLog("joined the cluster")),
                new Fault(
                        "SIGSTOP of a backend without its application",
                        0,
                        () -> {
                            members.get("web2").signal("STOP");
                            awaitRequests(REQUESTS_UNTIL_REMOVAL);
                        },
                        () -> members.get("web2").signal("CONT")),
                new Fault(
                        "a broken link between two load balancers",
                        0,
                        () -> {
                            fabric.dropFrom("lb1", HOSTS.get("lb2"));
                            awaitRequests(REQUESTS_UNTIL_REMOVAL);
                        },
                        () -> fabric.dropNothing("lb1")),
                new Fault(
                        "a rolling restart of all members",
                        0,
                        () -> {
                            for (String host : BALANCERS) {
                                stop(host);
                                startBalancer(host);
                                awaitAllInUse();
                            }
                            for (String host : BACKENDS) {
                                stop(host);
                                startBackend(host);
                                awaitAllInUse();
                            }
                        },
                        () -> {}),
                new Fault("the store for seeds is gone", 0, () -> Files.move(store, away), () -> {
                    FileTime before = Files.getLastModifiedTime(away.resolve(SEEDS));
                    Files.move(away, store);
                    Waiting.until(
                            "the addresses are written again",
                            () -> Files.getLastModifiedTime(store.resolve(SEEDS))
                                            .compareTo(before)
                                    > 0);
                }),
                new Fault(
                        "the disk of a load balancer is full",
                        0,
                        () -> disk("lb1", "dd if=/dev/zero of=fill bs=16k 2>/dev/null; ! echo more > more"),
                        () -> {
                            String before = disk("lb1", "rm fill; wc -l < access.log");
                            Waiting.until(
                                    "the access log goes on",
                                    () -> !disk("lb1", "wc -l < access.log").equals(before));
                        }));
    }

    private void make(Fault fault) throws Exception {
        tell("before " + fault.name());
        fault.hit().make();
        // Long enough for everybody to notice, and for every visitor to come by many times.
        awaitRequests(40);
        saveDocument("lb3");
        long repaired = System.nanoTime();
        fault.repair().make();
        awaitAllInUse();
        Duration healed = Figures.since(repaired);
        awaitDocuments();
        String happened = tell(fault.name());
        int failures = FAILURES.matcher(happened)
                .results()
                .mapToInt(found -> Integer.parseInt(found.group(1)))
                .sum();
        Figures.tell("fault", happened + " healed-ms=" + healed.toMillis());
        table.add("| " + fault.name() + " | " + failures + " | " + millis(TROUBLE, happened) + " | "
                + millis(SLOWEST, happened) + " | " + millis(SLOWEST_POST, happened) + " | " + healed.toMillis()
                + " ms |");
        checkPosts(fault.name());
        if (failures > fault.failures()) {
            tooMany.add(happened);
        }
    }

    /** Compares the POSTs sent so far with the applications' records, and returns the numbers of the POSTs that failed. */
    private List<String> checkPosts(String step) throws IOException {
        String outcomes = tell("posts " + table.size() + " after " + step);
        List<String> succeeded = new ArrayList<>();
        List<String> failed = new ArrayList<>();
        POST.matcher(outcomes)
                .results()
                .forEach(post -> (Boolean.parseBoolean(post.group(2)) ? succeeded : failed).add(post.group(1)));
        List<String> received = Files.readAllLines(directory.resolve("posts"));
        Figures.tell(
                "POSTs after " + step,
                "%d succeeded, %d failed, of which an application had read %d"
                        .formatted(
                                succeeded.size(),
                                failed.size(),
                                failed.stream().filter(received::contains).count()));
        assertThat(succeeded).isNotEmpty();
        assertThat(received)
                .as("POSTs that the applications received")
                .doesNotHaveDuplicates()
                .containsAll(succeeded);
        return failed;
    }

    private void awaitRequests(int count) throws Exception {
        long mark = served();
        Waiting.until("the traffic goes on", () -> served() > mark + count);
    }

    private void stop(String member) throws InterruptedException {
        Scrimp process = members.remove(member);
        process.term();
        process.awaitExit();
    }

    private static String millis(Pattern figure, String happened) {
        Matcher found = figure.matcher(happened);
        assertThat(found.find()).as(happened).isTrue();
        return found.group(1).equals("0") ? "" : found.group(1) + " ms";
    }

    private String tell(String step) throws IOException {
        visitors.say(step);
        return visitors.awaitStdout(line -> line.startsWith(step + ":"), "what happened");
    }

    /** Requests that the load balancers have answered, as far as they live. */
    private long served() throws Exception {
        long served = 0;
        for (String host : BALANCERS) {
            if (members.containsKey(host)) {
                served += api(host, "/metrics")
                        .lines()
                        .filter(line -> line.startsWith("scrimp_requests_total") && line.contains("2xx"))
                        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                        .sum();
            }
        }
        return served;
    }

    /** Until all load balancers know that an endpoint does not work. */
    private void awaitOutOfUse() {
        for (String host : BALANCERS) {
            Waiting.until("an endpoint is out of use at " + host, () -> fit(host) < ENDPOINTS);
        }
    }

    private void kill(String host) {
        members.remove(host).kill();
        applications.remove(host).kill();
    }

    private void signal(String host, String signal) {
        members.get(host).signal(signal);
        applications.get(host).signal(signal);
    }

    private void startApplication(String host) throws IOException {
        applications.put(
                host,
                rig.applications(
                        SessionHost.class,
                        fabric,
                        host,
                        "posts=" + directory.resolve("posts"),
                        "shop=8081",
                        "tcp=5432"));
    }

    /** The first load balancer gets a small, empty disk at each start. The others keep their state. */
    private void startBalancer(String host) throws IOException {
        Path disk = Files.createDirectories(directory.resolve("disk-" + host));
        List<String> command = new ArrayList<>(fabric.on(host));
        if (host.equals("lb1")) {
            command.addAll(
                    List.of("sh", "-c", "mount -t tmpfs -o size=16m none \"$0\" && exec \"$@\"", disk.toString()));
        }
        Scrimp balancer = launch(host, "lb")
                .environment("SCRIMP_CLUSTER_SECRET", secret.reveal())
                .environment("STATE_DIRECTORY", disk.toString())
                .environment("SCRIMP_PUSH_PERIOD", "1s")
                .environment("SCRIMP_PUSH_JITTER", "0s")
                .environment("SCRIMP_ACCESS_LOG_FORMAT", "json")
                .environment(
                        "SCRIMP_ACCESS_LOG_TARGET", disk.resolve("access.log").toString())
                .under(command)
                .start();
        members.put(host, balancer);
        balancer.awaitLog("load balancer ready");
    }

    private Scrimp startBackend(String host) throws IOException {
        JoinToken token = JoinToken.create(
                secret, Role.BACKEND, Claims.UNLIMITED, Instant.now().plus(Patience.NEVER));
        Scrimp backend = launch(host, "backend", "--app", "shop=8081,shop.test@8080", "--app", "db=5432/tcp@8500")
                .environment("SCRIMP_JOIN_TOKEN", token.reveal())
                .environment("SCRIMP_TUNNEL", host.equals("home") ? "on" : "off")
                .under(fabric.on(host))
                .start();
        members.put(host, backend);
        return backend;
    }

    private Rig.Launch launch(String host, String... arguments) {
        return rig.scrimp(arguments)
                .environment("HOSTNAME", host)
                .environment("SCRIMP_BIND_ADDRESS", host.equals("home") ? "192.168.1.10" : address(host))
                .environment("SCRIMP_PROVIDER", "file")
                .environment(
                        "SCRIMP_PROVIDER_CONFIG_PATH",
                        directory.resolve("store").resolve(SEEDS).toString())
                .in(directory);
    }

    /** Runs a command on the small disk of a load balancer. */
    private String disk(String host, String command) throws Exception {
        String pid = Long.toString(members.get(host).pid());
        String disk = directory.resolve("disk-" + host).toString();
        return fabric.output(host, "nsenter", "-t", pid, "-m", "sh", "-c", "cd " + disk + " && { " + command + "; }");
    }

    private String address(String host) {
        return fabric.address(HOSTS.get(host));
    }

    /** Until all load balancers see every member, and find every endpoint fit for requests. */
    private void awaitAllInUse() {
        for (String host : BALANCERS) {
            Waiting.until(
                    "everything is in use at " + host, () -> fit(host) == ENDPOINTS && present(host) == members.size());
        }
    }

    private int present(String host) throws Exception {
        int present = 0;
        for (JsonNode member : JSON.readTree(api(host, "/api/v1/status")).path("members")) {
            present +=
                    List.of("away", "suspected").contains(member.path("state").asText()) ? 0 : 1;
        }
        return present;
    }

    private void saveDocument(String host) throws Exception {
        String path = "/api/v1/config/applications/saved-" + documents.size();
        fabric.output(
                host,
                "curl",
                "-s",
                "--fail-with-body",
                "--unix-socket",
                fabric.adminSocket(host),
                "-X",
                "PUT",
                "-d",
                "{\"max-in-flight\": 100}",
                "127.0.0.1:9494" + path);
        documents.add(path);
    }

    private void awaitDocuments() {
        for (String host : BALANCERS) {
            for (String path : documents) {
                Waiting.until(host + " has " + path, () -> api(host, path).contains("max-in-flight"));
            }
        }
    }

    private int fit(String host) throws Exception {
        int fit = 0;
        for (JsonNode application : JSON.readTree(api(host, "/api/v1/status")).path("applications")) {
            for (JsonNode endpoint : application.path("endpoints")) {
                fit += endpoint.path("conditions").isEmpty() ? 1 : 0;
            }
        }
        return fit;
    }

    /** The socket may be on a disk that only the load balancer's process has mounted. */
    private String api(String host, String path) throws Exception {
        String socket = "/proc/" + members.get(host).pid() + "/root" + fabric.adminSocket(host);
        return fabric.output(host, "curl", "-s", "-m", "30", "--unix-socket", socket, "localhost" + path);
    }
}
