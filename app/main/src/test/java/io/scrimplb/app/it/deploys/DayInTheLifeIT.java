package io.scrimplb.app.it.deploys;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.SessionHost;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Planned changes on three hosts during steady traffic: none of them fails a request. Two hosts have a load balancer, two have
 * applications. Clients come from a fourth one.
 */
@Tag(Part.NETWORK)
class DayInTheLifeIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final List<String> BALANCERS = List.of("one", "two");
    private static final Map<String, Integer> HOSTS = Map.of("one", 1, "two", 2, "three", 3, "client", 9);
    private static final String SHOP = "shop.test";
    /** Sessions that stay use up this time. */
    private static final String DRAIN = "500ms";
    /** What ends WebSockets and TCP sessions: the end of a process that carries them. */
    private static final boolean ENDS_SESSIONS = true;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final Map<String, Scrimp> members = new HashMap<>();
    private final List<String> failed = new ArrayList<>();
    private final Map<String, Duration> wrongClocks = new HashMap<>();
    private Fabric fabric;
    private Scrimp visitors;

    private interface Change {
        void make() throws Exception;
    }

    @BeforeEach
    void beginTheDay() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        for (Map.Entry<String, Integer> host : HOSTS.entrySet()) {
            fabric.host(host.getKey(), host.getValue());
        }
    }

    @Test
    void plannedChangesFailNoRequest() throws Exception {
        Scrimp[] first = {sessions("two", "v1=8081", "tcp=5432")};
        announce("two", "shop", 8081, http(SHOP));
        announce("two", "db", 5432, "\"protocol\": \"tcp\", \"listen-port\": 8500");
        for (String host : BALANCERS) {
            startBalancer(host);
        }
        for (String host : List.of("two", "three")) {
            startBackend(host);
        }
        awaitEndpoints("shop", "two:8081");
        awaitEndpoints("db", "two:5432");
        visitors = rig.visitors(fabric, address("one"), address("two"));

        step("add an application", !ENDS_SESSIONS, () -> {
            sessions("three", "blog=8082");
            announce("three", "blog", 8082, http("blog.test"));
            awaitEndpoints("blog", "three:8082");
        });
        step("remove an application", !ENDS_SESSIONS, () -> {
            withdraw("three", "blog");
            awaitEndpoints("blog");
        });
        Scrimp[] second = new Scrimp[1];
        step("offer applications on a second host", !ENDS_SESSIONS, () -> {
            second[0] = sessions("three", "v1=8081", "tcp=5432");
            announce("three", "shop", 8081, http(SHOP));
            announce("three", "db", 5432, "\"protocol\": \"tcp\", \"listen-port\": 8500");
            awaitEndpoints("shop", "three:8081", "two:8081");
            awaitEndpoints("db", "three:5432", "two:5432");
        });
        step("restart everything on the first host but the load balancer", ENDS_SESSIONS, () -> {
            end("backend two");
            first[0].term();
            first[0].awaitExit();
            first[0] = sessions("two", "v1=8081", "tcp=5432");
            startBackend("two");
            awaitEndpoints("shop", "three:8081", "two:8081");
            awaitEndpoints("db", "three:5432", "two:5432");
        });
        step("withdraw applications from the first host", ENDS_SESSIONS, () -> {
            withdraw("two", "shop");
            withdraw("two", "db");
            awaitEndpoints("shop", "three:8081");
            awaitEndpoints("db", "three:5432");
            first[0].term();
            first[0].awaitExit();
        });
        step("update applications", ENDS_SESSIONS, () -> {
            sessions("three", "v2=8083", "tcp=5433");
            announce("three", "shop", 8083, http(SHOP));
            announce("three", "db", 5433, "\"protocol\": \"tcp\", \"listen-port\": 8500");
            awaitEndpoints("shop", "three:8083");
            awaitEndpoints("db", "three:5433");
            second[0].term();
            second[0].awaitExit();
        });
        step("upgrade a load balancer", ENDS_SESSIONS, () -> {
            Scrimp old = members.get("lb one");
            startBalancer("one", "--replace");
            assertThat(old.awaitExit()).isZero();
        });
        // From here on, no two hosts agree on the time.
        wrongClocks.putAll(Map.of("three", Duration.ofDays(-2), "two", Duration.ofHours(5)));
        step("restart the only backend of an application", !ENDS_SESSIONS, () -> {
            end("backend three");
            assertClock("three", startBackend("three").awaitLog("joined the cluster"));
            awaitEndpoints("shop", "three:8083");
        });
        for (String host : BALANCERS) {
            step("restart load balancer " + host, ENDS_SESSIONS, () -> {
                end("lb " + host);
                assertClock(host, startBalancer(host).awaitLog("load balancer ready"));
                Waiting.until("it is ready", () -> isReady(host));
            });
        }
        step("add and remove an application while the clocks are wrong", !ENDS_SESSIONS, () -> {
            announce("three", "blog", 8082, http("blog.test"));
            awaitEndpoints(BALANCERS, Waiting.BEFORE_A_REPETITION, "blog", "three:8082");
            withdraw("three", "blog");
            awaitEndpoints(BALANCERS, Waiting.BEFORE_A_REPETITION, "blog");
        });

        assertThat(failed).isEmpty();

        visitors.kill();
        comeBackAfterAPowerCut();
    }

    /** All start at the same time, so the machine decides the order. */
    private void comeBackAfterAPowerCut() throws Exception {
        for (Scrimp member : members.values()) {
            member.kill();
            member.awaitExit();
        }
        // No load balancer has this one on its disk.
        announce("three", "news", 8082, http("news.test"));
        startBackend("three");
        for (String host : BALANCERS) {
            startBalancer(host);
        }
        awaitEndpoints("news", "three:8082");
        awaitEndpoints("shop", "three:8083");
    }

    @Test
    void loadBalancersAndBackendsThatStartBeforeTheNetworkFindEachOtherOnceItIsThere() throws Exception {
        List<String> hosts = List.of("one", "three");
        for (String host : hosts) {
            fabric.output(host, "ip", "addr", "flush", "dev", "eth0");
        }
        sessions("three", "shop=8081");
        announce("three", "shop", 8081, http(SHOP));
        startBalancer("one").awaitLog("this machine has no private address");
        startBackend("three").awaitLog("waiting for a network address");

        for (String host : hosts) {
            fabric.output(host, "ip", "addr", "add", address(host) + "/24", "dev", "eth0");
        }

        awaitEndpoints(List.of("one"), PATIENCE, "shop", "three:8081");
    }

    private Scrimp sessions(String host, String... applications) throws IOException {
        return rig.applications(SessionHost.class, fabric, host, applications);
    }

    private void step(String name, boolean endsSessions, Change change) throws Exception {
        change.make();
        visitors.say(name);
        String happened = visitors.awaitStdout(line -> line.startsWith(name + ":"), "what happened");
        Figures.tell(name, happened.substring(name.length() + 2));
        if (!happened.contains("served=")
                || happened.contains("FAILED")
                || (!endsSessions && happened.contains("ended"))) {
            failed.add(happened);
        }
    }

    private Scrimp startBalancer(String host, String... more) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("lb", "--join", address("one"), "--join", address("two")));
        arguments.addAll(List.of(more));
        Scrimp balancer = launch(host, arguments.toArray(String[]::new))
                .environment("SCRIMP_OPEN_CLUSTER", "true")
                .environment("SCRIMP_TIMEOUTS_DRAIN", DRAIN)
                .start();
        members.put("lb " + host, balancer);
        return balancer;
    }

    private Scrimp startBackend(String host) throws IOException {
        Scrimp backend = launch(host, "backend", "--join", address("one"), "--join", address("two"))
                .environment("SCRIMP_TIMEOUTS_DRAIN", DRAIN)
                .environment("SCRIMP_APPLICATION_CONFIG_DIR", applications(host).toString())
                .start();
        members.put("backend " + host, backend);
        return backend;
    }

    /** @param line of the host's log, which begins with the time */
    private void assertClock(String host, String line) {
        Instant logged =
                OffsetDateTime.parse(line.substring(0, line.indexOf(' '))).toInstant();
        assertThat(logged)
                .isCloseTo(
                        Instant.now().plus(wrongClocks.getOrDefault(host, Duration.ZERO)),
                        within(10, ChronoUnit.MINUTES));
    }

    private Rig.Launch launch(String host, String... arguments) {
        Rig.Launch launch = rig.scrimp(arguments);
        return (wrongClocks.containsKey(host) ? launch.clockAhead(wrongClocks.get(host)) : launch)
                .environment(
                        "STATE_DIRECTORY",
                        directory.resolve(arguments[0] + "-" + host).toString())
                .under(fabric.on(host))
                .in(directory);
    }

    private void end(String member) throws InterruptedException {
        Scrimp process = members.remove(member);
        process.term();
        assertThat(process.awaitExit()).isZero();
    }

    private String address(String host) {
        return fabric.address(HOSTS.get(host));
    }

    private static String http(String domain) {
        return "\"domains\": [\"" + domain + "\"], \"listen-port\": 8080";
    }

    private Path applications(String host) throws IOException {
        return Files.createDirectories(directory.resolve("applications-" + host));
    }

    private void announce(String host, String name, int port, String more) throws IOException {
        Site.replace(
                applications(host).resolve(name + ".scrimp.json"),
                "{\"name\": \"" + name + "\", \"application-port\": " + port + ", " + more + "}");
    }

    private void withdraw(String host, String name) throws IOException {
        Files.delete(applications(host).resolve(name + ".scrimp.json"));
    }

    /** Until both load balancers use exactly these. @param endpoints {@code HOST:PORT} in alphabetical order */
    private void awaitEndpoints(String application, String... endpoints) {
        awaitEndpoints(BALANCERS, PATIENCE, application, endpoints);
    }

    private void awaitEndpoints(List<String> balancers, Duration limit, String application, String... endpoints) {
        List<String> expected = new ArrayList<>();
        for (String endpoint : endpoints) {
            String host = endpoint.substring(0, endpoint.indexOf(':'));
            expected.add(endpoint.replace(host, address(host)));
        }
        for (String balancer : balancers) {
            Waiting.until(application + " at " + expected + " for " + balancer, limit, () -> {
                List<String> used = Admin.endpoints(status(balancer), application, true);
                return used.size() == expected.size() && used.containsAll(expected);
            });
        }
    }

    private boolean isReady(String host) throws Exception {
        return ask(host, "/readyz", "-o", "/dev/null", "-w", "%{http_code}").equals("200");
    }

    private JsonNode status(String host) throws Exception {
        return JSON.readTree(fabric.api(host, "/api/v1/status"));
    }

    private String ask(String host, String path, String... more) throws Exception {
        List<String> command = new ArrayList<>(List.of("curl", "-s", "-m", "10", "http://127.0.0.1:9494" + path));
        command.addAll(List.of(more));
        return fabric.output(host, command.toArray(String[]::new));
    }
}
