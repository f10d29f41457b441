package io.scrimplb.app.it.deploys;

import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Load;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.platform.admin.Operator;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Patience;
import io.scrimplb.testing.RefusingAddress;
import io.scrimplb.testing.TestSize;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** New versions of applications come while requests flow. */
@Tag(Part.SCENARIOS)
class RolloutIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int STORY_REQUESTS = TestSize.of(1_000, 10_000);
    private static final int STORY_RATE = TestSize.of(150, 1_000);
    private static final int CANARY_REQUESTS = TestSize.of(20_000, 100_000);
    private static final int CLIENTS = 10_000;

    /** Requests that are sent before the first answer is read. */
    private static final int BATCH = 50;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    /** Two machines run both applications, and are updated one after the other. */
    @Test
    void aCompatibleVersionServesBesideTheOldOneAndAnIncompatibleOneWaitsUntilThatHasStopped() throws Exception {
        Site site = new Site(rig, directory);
        Site.Balancer balancer = site.balancer(config -> config.withObject("/load-balancer-config")
                .put("balance", "round-robin")
                .put("max-ejected", "0%"));
        int admin = balancer.admin().port();
        int port = Ports.listen();
        Machine first = machine(site, port, "1.0.1", "2.4.2");
        Machine second = machine(site, port, "1.0.1", "2.4.2");
        Waiting.until(
                "both machines serve",
                () -> balancer.admin().usedEndpoints("orders").size() == 2);
        Load catalog = rig.closing(new Load(port, "catalog.test", STORY_RATE));
        Load orders = rig.closing(new Load(port, "orders.test", STORY_RATE));

        first.stop();
        Machine updated = machine(site, port, "1.0.2", "2.5.1");
        awaitVersions(admin, "orders", "2.4.2 serving, 2.5.1 waiting");
        long before = second.catalog().requests();
        Waiting.until(
                "both versions of the catalog serve",
                () -> updated.catalog().requests() > 100 && second.catalog().requests() > before + 100);
        Waiting.until(
                "most requests are answered", () -> Math.min(catalog.answered(), orders.answered()) > STORY_REQUESTS);
        assertThat(updated.orders().requests())
                .as("requests to the waiting version")
                .isZero();
        balancer.process().awaitLog("version 2.5.1 waits, because it is not compatible with 2.4.2");

        second.stop();
        Waiting.until("the new version takes over", () -> updated.orders().requests() > 100);
        awaitVersions(admin, "orders", "2.5.1 serving");
        catalog.close();
        orders.close();

        Figures.tell("requests to catalog and orders", catalog.answered() + " and " + orders.answered());
        assertThat(catalog.failures()).isEmpty();
        assertThat(orders.failures()).isEmpty();
    }

    @Test
    void theOldVersionGoesOnWhileItsBackendRestartsOrIsDeadAlsoAtALoadBalancerThatJoins() throws Exception {
        Site site = new Site(rig, directory);
        Embedded a = balancer(site, "a");
        TestEndpoint old = rig.closing(TestEndpoint.named("1"));
        TestEndpoint next = rig.closing(TestEndpoint.named("2"));
        Scrimp first = backend(site, "1.0.0", old);
        awaitVersions(a.admin(), "catalog", "1.0.0 serving");
        backend(site, "2.0.0", next);
        awaitVersions(a.admin(), "catalog", "1.0.0 serving, 2.0.0 waiting");
        Load load = rig.closing(new Load(a.port(), "catalog.test", STORY_RATE));

        first.term();
        assertThat(first.awaitExit()).isZero();
        Scrimp second = backend(site, "1.0.0", old);
        Waiting.until("the backend is back", () -> backends(a) == 2);
        load.close();
        assertThat(load.failures()).isEmpty();
        assertThat(next.requests()).as("requests to the waiting version").isZero();

        second.kill();
        Waiting.until("the backend is gone", () -> backends(a) == 1);
        Embedded b = balancer(site, "b");
        Waiting.until("it is ready", () -> b.balancer().notReady().isEmpty());
        awaitVersions(b.admin(), "catalog", "1.0.0 serving, 2.0.0 waiting");
        assertThat(answers(b, BATCH, "")).matches("1+");
    }

    @Test
    void aStopOfTheOldVersionLosesNoRequestWhileALoadBalancerWithoutClientsIsAsked() throws Exception {
        Site site = new Site(rig, directory);
        Embedded busy = balancer(site, "a");
        Embedded idle = balancer(site, "b");
        TestEndpoint old = rig.closing(TestEndpoint.named("1"));
        TestEndpoint next = rig.closing(TestEndpoint.named("2"));
        announce(busy, "1.0.0", old, "{}");
        awaitVersions(idle.admin(), "catalog", "1.0.0 serving");
        send(
                "PUT",
                busy.admin(),
                "announcements/catalog-2.0.0?lease=10m",
                "{\"application-port\": " + next.port() + ", \"health\": {\"down\": 100}}");
        awaitVersions(idle.admin(), "catalog", "1.0.0 serving, 2.0.0 waiting");
        Load load = rig.closing(new Load(busy.port(), "catalog.test", STORY_RATE));
        Waiting.until("the old version serves", () -> load.answered() > 100);

        old.close();

        long stopped = System.nanoTime();
        long before = load.answered();
        Waiting.until("the new version serves", () -> load.answered() > before + 10 && next.requests() > 10);
        Figures.tell("a switch of versions with two load balancers", Figures.since(stopped));
        load.close();
        assertThat(load.failures()).isEmpty();
    }

    private Scrimp backend(Site site, String version, TestEndpoint endpoint) throws IOException {
        return rig.scrimp(
                        "backend",
                        "-c",
                        site.backendFile().toString(),
                        "--app",
                        "catalog-" + version + "=" + endpoint.port() + ",catalog.test")
                .start();
    }

    private static long backends(Embedded at) {
        return at.balancer().status().registry().members().stream()
                .filter(member -> member.condition() == MemberStatus.Condition.CONFIRMED)
                .count();
    }

    @Test
    void twoLoadBalancersGiveACanaryTheSameClientsAndADecisionReachesBothAndSurvivesARestart() throws Exception {
        Site site = new Site(rig, directory);
        Embedded a = balancer(site, "a");
        Embedded b = balancer(site, "b");
        String rollout = "{\"canary\": \"5%\", \"pin\": \"header:X-Version\"}";
        announce(a, "1.0.1", rig.closing(TestEndpoint.named("1")), rollout);
        announce(a, "1.0.2", rig.closing(TestEndpoint.named("2")), rollout);
        awaitVersions(b.admin(), "catalog", "1.0.1 serving, 1.0.2 canary");

        String sides = answers(a, CLIENTS, "");
        for (int round = 1; round < CANARY_REQUESTS / CLIENTS; round++) {
            assertThat(answers(round % 2 == 0 ? a : b, CLIENTS, "").equals(sides))
                    .as("the same sides in round " + round)
                    .isTrue();
        }
        double share = 100.0 * sides.chars().filter(side -> side == '2').count() / CLIENTS;
        Figures.tell("share of a canary of 5 % in " + CANARY_REQUESTS + " requests", share + " %");
        assertThat(share).isBetween(4.3, 5.7);
        assertThat(answers(b, BATCH, "X-Version: 1.0.2\r\n")).matches("2+");

        assertThat(send("POST", b.admin(), "applications/catalog/promote?version=1.0.2", ""))
                .contains("saved on 2 of 2", "1.0.1 gets no requests");
        assertThat(answers(b, BATCH, "")).matches("2+");
        awaitVersions(a.admin(), "catalog", "1.0.2 serving, 1.0.1 replaced");
        assertThat(answers(a, BATCH, "")).matches("2+");

        a.balancer().close();
        b.balancer().close();
        Embedded restarted = balancer(site, "a");
        assertThat(answers(restarted, BATCH, "")).as("from its file").matches("2+");
        awaitVersions(balancer(site, "c").admin(), "catalog", "1.0.2 serving, 1.0.1 replaced");
    }

    @Test
    void aVersionThatFailsIsRolledBackAndAGoodOneIsPromoted() throws Exception {
        Embedded balancer = balancer(new Site(rig, directory), "a");
        // No machine is so slow that the step ends before the failures are seen.
        String patient = "{\"automatic\": {\"step-time\": \"1h\"}}";
        AtomicLong requests = new AtomicLong();
        TestEndpoint failing = rig.closing(TestEndpoint.of((request, in, out) -> out.write(
                ("HTTP/1.1 " + (requests.incrementAndGet() % 10 == 0 ? 500 : 200) + " X\r\nContent-Length: 1\r\n\r\n2")
                        .getBytes(StandardCharsets.US_ASCII))));
        TestEndpoint slow = rig.closing(TestEndpoint.of((request, in, out) -> {
            // Ten times this is more than a busy machine adds to the median of the other versions.
            LockSupport.parkNanos(1_500_000);
            TestEndpoint.reply(out, "1");
        }));
        announce(balancer, "1.0.1", slow, patient);
        announce(balancer, "1.0.2", failing, patient);
        assertThat(send("GET", balancer.admin(), "applications/catalog", ""))
                .contains("too few requests for a comparison");

        Waiting.until("it is rolled back", () -> !answers(balancer, 500, "").contains("2"));

        awaitVersions(balancer.admin(), "catalog", "1.0.1 serving, 1.0.2 rolled-back");
        assertThat(send("GET", balancer.admin(), "applications/catalog", ""))
                .contains("gets no requests, because it failed");
        assertThat(send("DELETE", balancer.admin(), "announcements/catalog-1.0.2", ""))
                .startsWith("removed")
                .doesNotContain(",");

        announce(
                balancer,
                "1.0.3",
                rig.closing(TestEndpoint.named("3")),
                "{\"automatic\": {\"step-time\": \"1s\", \"max-extra-latency\": \"999%\", \"steps\": [\"25%\", \"50%\"]}}");
        Waiting.until("it is promoted", () -> answers(balancer, 500, "").matches("3+"));
        awaitVersions(balancer.admin(), "catalog", "1.0.3 serving, 1.0.1 replaced");
    }

    @Test
    void aShortCrashLetsNoIncompatibleVersionInAndATakeoverIsFinal() throws Exception {
        Site site = new Site(rig, directory);
        Embedded a = balancer(site, "a", "5s");
        InetSocketAddress address = new InetSocketAddress("127.0.0.1", RefusingAddress.portForLater());
        TestEndpoint old = rig.closing(TestEndpoint.at(address, (request, in, out) -> TestEndpoint.reply(out, "1")));
        TestEndpoint next = rig.closing(TestEndpoint.named("2"));
        backend(site, "2.4.1", old);
        awaitVersions(a.admin(), "catalog", "2.4.1 serving");
        backend(site, "2.6.0", next);
        awaitVersions(a.admin(), "catalog", "2.4.1 serving, 2.6.0 waiting");
        Load load = rig.closing(new Load(a.port(), "catalog.test", STORY_RATE));
        Waiting.until("the old version serves", () -> load.answered() > 20);

        old.close();
        Waiting.until("requests are held", () -> next.requests() > 0 || waiting(a) > 0);
        TestEndpoint again = rig.closing(TestEndpoint.at(address, (request, in, out) -> TestEndpoint.reply(out, "1")));
        Waiting.until("the old version serves again", () -> again.requests() > 20);
        assertThat(next.requests()).as("requests to the waiting version").isZero();

        again.close();
        Waiting.until("the new version takes over", () -> next.requests() > 20);
        rig.closing(TestEndpoint.at(address, (request, in, out) -> TestEndpoint.reply(out, "1")));
        awaitVersions(a.admin(), "catalog", "2.6.0 serving, 2.4.1 replaced");
        load.close();
        assertThat(load.failures()).isEmpty();
        assertThat(answers(a, BATCH, "")).matches("2+");
    }

    @Test
    void aTakeoverAfterADrainOutlastsTheDrain() throws Exception {
        Site site = new Site(rig, directory);
        Embedded a = balancer(site, "a");
        Embedded b = balancer(site, "b");
        int admin = Ports.any();
        TestEndpoint old = rig.closing(TestEndpoint.named("1"));
        Path file = site.backendFile(config -> config.put("admin-address", "127.0.0.1:" + admin));
        rig.scrimp("backend", "-c", file.toString(), "--app", "catalog-2.4.1=" + old.port() + ",catalog.test")
                .start();
        awaitVersions(a.admin(), "catalog", "2.4.1 serving");
        backend(site, "2.6.0", rig.closing(TestEndpoint.named("2")));
        awaitVersions(a.admin(), "catalog", "2.4.1 serving, 2.6.0 waiting");

        assertThat(rig.scrimp("drain", "-c", file.toString(), "catalog").start().awaitExit())
                .isZero();
        long drained = System.nanoTime();
        assertThat(answers(a, BATCH, "")).matches("2+");
        assertThat(Figures.since(drained)).isLessThan(Duration.ofMillis(Patience.onQuietMachine(3_000)));
        assertThat(rig.scrimp("drain", "-c", file.toString(), "catalog", "--undo")
                        .start()
                        .awaitExit())
                .isZero();

        for (Embedded balancer : List.of(a, b)) {
            awaitVersions(balancer.admin(), "catalog", "2.6.0 serving, 2.4.1 replaced");
            assertThat(answers(balancer, BATCH, "")).matches("2+");
        }
    }

    @Test
    void aVersionWithOtherRoutesTakesOverToo() throws Exception {
        Embedded a = balancer(new Site(rig, directory), "a");
        String body = "{\"port\": %d, \"domains\": \"%s\"}";
        TestEndpoint old = rig.closing(TestEndpoint.named("1"));
        int next = rig.closing(TestEndpoint.named("2")).port();
        send("PUT", a.admin(), "announcements/catalog-1.0.0?lease=10m", body.formatted(old.port(), "old.test"));
        send("PUT", a.admin(), "announcements/catalog-2.0.0?lease=10m", body.formatted(next, "catalog.test"));
        awaitVersions(a.admin(), "catalog", "1.0.0 serving, 2.0.0 waiting");

        old.close();

        Waiting.routed(a.port(), "catalog.test", "2");
    }

    @Test
    void everyLoadBalancerSendsJobsToTheLeasedServerWhoseShapeFits() throws Exception {
        Site site = new Site(rig, directory);
        Embedded a = balancer(site, "a");
        Embedded b = balancer(site, "b");
        String body = """
                {"port": %d, "cpu": %d, "memory": "%s", "balance": {"policy": "drf", "costs": [
                  {"header": "X-Render", "cpu": 1, "memory": "1m"}, {"header": "X-Report", "cpu": 0.01, "memory": "1g"}]}}
                """;
        int cores = rig.closing(TestEndpoint.named("1")).port();
        int memory = rig.closing(TestEndpoint.named("2")).port();

        send("PUT", a.admin(), "announcements/jobs?lease=10m", body.formatted(cores, 8, "2g"));
        send("PUT", a.admin(), "announcements/jobs?lease=10m", body.formatted(memory, 2, "8g"));

        for (Embedded balancer : List.of(a, b)) {
            Waiting.until(
                    "CPU", () -> answers(balancer, BATCH, "X-Render: 1\r\n").matches("1+"));
            Waiting.until(
                    "memory", () -> answers(balancer, BATCH, "X-Report: 1\r\n").matches("2+"));
        }
    }

    private int waiting(Embedded balancer) throws Exception {
        return JSON.readTree(send("GET", balancer.admin(), "applications/catalog", ""))
                .path("waiting")
                .asInt();
    }

    private record Machine(Scrimp backend, TestEndpoint catalog, TestEndpoint orders) {
        void stop() throws Exception {
            backend.term();
            assertThat(backend.awaitExit()).isZero();
            catalog.close();
            orders.close();
        }
    }

    private Machine machine(Site site, int port, String catalogVersion, String ordersVersion) throws IOException {
        TestEndpoint catalog = rig.closing(TestEndpoint.named(catalogVersion));
        TestEndpoint orders = rig.closing(TestEndpoint.named(ordersVersion));
        Scrimp backend = rig.scrimp(
                        "backend",
                        "-c",
                        site.backendFile().toString(),
                        "--app",
                        "catalog-" + catalogVersion + "=" + catalog.port() + ",catalog.test@" + port,
                        "--app",
                        "orders-" + ordersVersion + "=" + orders.port() + ",orders.test@" + port)
                .start();
        return new Machine(backend, catalog, orders);
    }

    /** A load balancer in this process, because only so can each one on a machine have its own default port. */
    private record Embedded(LoadBalancer balancer, int port, int admin) {}

    private Embedded balancer(Site site, String name) throws Exception {
        return balancer(site, name, "1m");
    }

    private Embedded balancer(Site site, String name, String queueTimeout) throws Exception {
        ObjectNode config = site.member(0);
        config.putObject("load-balancer-config")
                .put("state-dir", directory.resolve(name).toString())
                .put("queue-timeout", queueTimeout)
                .putArray("trusted-proxies")
                .add("127.0.0.1/32");
        int port = Ports.listen();
        LoadBalancer balancer = rig.closing(LoadBalancer.start(
                Site.load(site.write(name + ".json", config), Role.LOAD_BALANCER),
                new ListenDefaults(InetAddress.getLoopbackAddress(), port, ListenerTlsPolicy.HTTPS_PORT)));
        return new Embedded(
                balancer, port, balancer.adminAddress().orElseThrow().getPort());
    }

    /** The checks of a busy machine must not take an endpoint out of use, since its clients would change sides. */
    private void announce(Embedded at, String version, TestEndpoint endpoint, String rollout) throws Exception {
        String body = "{\"application-port\": " + endpoint.port()
                + ", \"health\": {\"down\": 100}, \"max-ejected\": \"0%\", \"rollout\": " + rollout + "}";
        assertThat(send("PUT", at.admin(), "announcements/catalog-" + version + "?lease=10m", body))
                .contains("served at");
    }

    private String send(String method, int admin, String path, String body) throws Exception {
        return Operator.send(HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + admin + "/api/v1/" + path))
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build())
                .body();
    }

    private void awaitVersions(int admin, String application, String expected) {
        await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> {
            List<String> shown = new ArrayList<>();
            for (JsonNode version : JSON.readTree(send("GET", admin, "applications/" + application, ""))
                    .path("versions")) {
                shown.add(version.path("version").asText() + " "
                        + version.path("state").asText());
            }
            assertThat(String.join(", ", shown)).isEqualTo(expected);
        });
    }

    /** The answer that each of so many clients gets, one character each. */
    private static String answers(Embedded balancer, int clients, String header) throws IOException {
        StringBuilder answers = new StringBuilder();
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), balancer.port())) {
            socket.setSoTimeout(PATIENCE_MILLIS);
            InputStream in = new BufferedInputStream(socket.getInputStream());
            for (int first = 0; first < clients; first += BATCH) {
                StringBuilder requests = new StringBuilder();
                for (int client = first; client < first + BATCH; client++) {
                    requests.append("GET / HTTP/1.1\r\nHost: catalog.test\r\nX-Forwarded-For: 198.18." + client / 256
                            + "." + client % 256 + "\r\n" + header + "\r\n");
                }
                socket.getOutputStream().write(requests.toString().getBytes(StandardCharsets.US_ASCII));
                for (int i = 0; i < BATCH; i++) {
                    HttpClientConnection.line(in);
                    int length =
                            Integer.parseInt(HttpClientConnection.headers(in).get("content-length"));
                    answers.append(new String(in.readNBytes(length), StandardCharsets.US_ASCII));
                }
            }
        }
        return answers.toString();
    }
}
